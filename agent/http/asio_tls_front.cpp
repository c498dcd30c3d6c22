#include "agent/http/asio_tls_front.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/http/asio_front_client.h"
#include "agent/http/asio_upstream.h"
#include "agent/http/plain_http.h"
#include "agent/net/asio_connection.h"
#include "agent/net/posix_clock.h"
#include "base/asio_sockets.h"
#include "base/problem.h"
#include "identity/openssl_tls.h"

namespace muster::agent {
namespace {

using asio::ip::tcp;

constexpr std::size_t kScratchBytes = std::size_t{64} << 10;
constexpr auto kSweep = std::chrono::milliseconds(100);
constexpr auto kAcceptRetry = std::chrono::milliseconds(100);
// Longer than client_patience: who reads slowly gets an end, not a reset.
constexpr auto kPeerPatience = std::chrono::seconds(30);

// An endpoint, or why there is none.
Result<tcp::endpoint> endpoint_of(const Address& address) {
  asio::error_code error;
  const auto ip = asio::ip::make_address(address.host, error);
  if (!error) return tcp::endpoint(ip, address.port);
  return fail(Code::InvalidArgument, "cannot serve HTTPS on " + address.text() +
                                         ": not a numeric address; set listen.address");
}

}  // namespace

class AsioTlsFront::Impl {
 public:
  Impl(FrontOptions options, std::shared_ptr<const identity::OpensslTls> tls, OnDropped on_dropped)
      : options_(std::move(options)),
        tls_(std::move(tls)),
        on_dropped_(std::move(on_dropped)),
        acceptor_(io_),
        also_(io_),
        sweep_timer_(io_),
        handshakes_(tls_ != nullptr ? std::make_unique<AsioHandshakes>(io_) : nullptr),
        upstream_(io_, options_.server.vacancy, options_.server.connections),
        scratch_(kScratchBytes),
        house_{options_,
               upstream_,
               scratch_,
               [this](const std::string& reason, const std::string& why, const Address& from) {
                 on_dropped_({reason, why, from});
               },
               [this](FrontClient* client) { clients_.erase(client); },
               [this](Instant due) { sweep_by(due); },
               std::make_shared<FrontClient::Inbox>(io_)} {}

  Status listen() {
    const auto at = endpoint_of(options_.listen);
    if (!at) return tl::unexpected<Error>(at.error());
    if (Status listening = listen_on(acceptor_, options_.listen); !listening) return listening;
    if (!options_.also) return {};
    const Status also = listen_on(also_, *options_.also);
    if (also) return {};
    why_not_also_ = also.error().text;
    asio::error_code ignored;
    also_.close(ignored);
    return {};
  }

  void start() {
    accept(acceptor_);
    if (also_.is_open()) accept(also_);
    thread_ = std::thread([this] { io_.run(); });
  }

  void stop() {
    io_.stop();
    if (thread_.joinable()) thread_.join();
    house_.inbox->close();
    asio::error_code ignored;
    acceptor_.close(ignored);
    also_.close(ignored);
    stopping_ = true;
    io_.restart();
    const Instant until = control_now() + kSweep;
    while (control_now() < until && io_.poll_one() > 0) {
    }
    handshakes_.reset();
    const auto clients = clients_;  // ending takes them out of it
    for (const auto& [key, client] : clients) client->compose();
    for (const auto& [key, client] : clients) client->end();
    upstream_.shut();
  }

  [[nodiscard]] Address address() const { return address_of(acceptor_); }
  [[nodiscard]] Address also() const { return also_.is_open() ? address_of(also_) : Address{}; }
  [[nodiscard]] const std::string& why_not_also() const { return why_not_also_; }

 private:
  static Address address_of(const tcp::acceptor& acceptor) {
    return plain_address(acceptor.local_endpoint());
  }

  Status listen_on(tcp::acceptor& acceptor, const Address& address) {
    const auto at = endpoint_of(address);
    if (!at) return tl::unexpected<Error>(at.error());
    const asio::error_code error = listen_at(acceptor, *at);
    if (!error) return {};
    const std::string what = tls_ != nullptr ? "cannot serve HTTPS on " : "cannot serve HTTP on ";
    return fail(Code::Unavailable, what + address.text() + ": " + error.message() +
                                       "; is another agent running there? Stop it or set another "
                                       "listen.http_port");
  }

  void accept(tcp::acceptor& acceptor) {
    acceptor.async_accept([this, &acceptor](const asio::error_code& error, tcp::socket socket) {
      if (stopping_) return;
      if (error) {  // out of descriptors, most likely
        auto retry = std::make_shared<asio::steady_timer>(io_, kAcceptRetry);
        return retry->async_wait(
            [this, &acceptor, retry](const asio::error_code&) { accept(acceptor); });
      }
      greet(std::make_shared<Connection>(std::move(socket)));
      accept(acceptor);
    });
  }

  void greet(const ConnectionPtr& connection) {
    const Address from = connection->peer();
    if (clients_.size() >= kClientsMax) {
      on_dropped_({"too_many", "as many clients are served as this agent bears", from});
      return;
    }
    set_options(connection->socket, kPeerPatience);
    if (tls_ == nullptr) {
      connection->channel.emplace(connection->socket.native_handle());
      return serve(connection, from);
    }
    connection->channel.emplace(connection->socket.native_handle(),
                                tls_->begin(identity::TlsEnd::HttpServer));
    handshakes_->begin(connection, [this, connection, from](const auto& refused) {
      if (refused) {
        on_dropped_({refused->reason, refused->why, from});
        tell_plain_http(*connection);
        return connection->shut();
      }
      serve(connection, from);
    });
  }

  void serve(const ConnectionPtr& connection, const Address& from) {
    std::vector<std::pair<std::string, std::string>> claims{
        {"X-Muster-Front", options_.server.secret}, {"X-Muster-Peer-Address", from.host}};
    const ssl_st* const session = connection->channel->tls();
    if (const auto user = session != nullptr ? identity::user_of(session) : std::nullopt) {
      if (!one_line_text(user->name) || !one_line_text(user->cluster)) {
        on_dropped_({"tls_wrong_kind", "a certificate with a name that no field can carry", from});
        return connection->shut();
      }
      // Its handshake may have begun before another authority came to be trusted.
      if (!tls_->trusts(session)) return connection->shut();
      sweep_by(control_now() + kSweep);
      claims.emplace_back("X-Muster-Peer-Name", user->name);
      claims.emplace_back("X-Muster-Peer-Role", to_text(user->role));
      claims.emplace_back("X-Muster-Peer-Serial", user->serial);
      claims.emplace_back("X-Muster-Peer-Cluster", user->cluster);
      claims.emplace_back("X-Muster-Peer-Expires",
                          std::to_string(user->expires.time_since_epoch().count()));
    }
    auto client = std::make_shared<FrontClient>(house_, connection, std::move(claims));
    clients_.emplace(client.get(), client);
    client->start();
  }

  void sweep() {
    const Instant now = control_now();
    sweep_at_ = kNever;
    upstream_.close_idle(now);
    const auto clients = clients_;  // ending takes them out of it
    const std::uint64_t generation = tls_ != nullptr ? tls_->generation() : trusted_;
    const bool other_authorities = std::exchange(trusted_, generation) != generation;
    for (const auto& [key, client] : clients) {
      if (other_authorities && !tls_->trusts(client->tls())) {
        client->end();  // a new handshake says why
      } else {
        client->end_if_late(now);
      }
    }
    tell_of_abandoned();
    Instant due = upstream_.in_use() ? now + AsioUpstream::kIdle / 2 : kNever;
    for (const auto& [key, client] : clients_)
      due = std::min(due, client->certified() ? now : client->late_at());
    sweep_by(std::max(due, now + kSweep));
  }

  void tell_of_abandoned() {
    const BehindFront& server = options_.server;
    if (!server.crowded) return;
    std::set<std::uint16_t> ports;
    if (server.crowded()) {
      for (const auto& [key, client] : clients_) {
        if (const auto port = client->note_if_gone()) ports.insert(*port);
      }
    }
    server.abandoned(std::move(ports));
  }

  void sweep_by(Instant due) {
    if (due >= sweep_at_) return;
    sweep_at_ = due;
    sweep_timer_.expires_after(due - control_now());
    sweep_timer_.async_wait([this](const asio::error_code& error) {
      if (!error) sweep();
    });
  }

  FrontOptions options_;
  std::shared_ptr<const identity::OpensslTls> tls_;
  OnDropped on_dropped_;
  asio::io_context io_{1};
  tcp::acceptor acceptor_;
  tcp::acceptor also_;
  std::string why_not_also_;
  asio::steady_timer sweep_timer_;
  Instant sweep_at_ = kNever;
  bool stopping_ = false;
  std::unique_ptr<AsioHandshakes> handshakes_;
  AsioUpstream upstream_;
  std::vector<char> scratch_;
  std::uint64_t trusted_ = 0;  // OpensslTls::generation() that the clients were let in by
  FrontClient::House house_;
  std::map<const FrontClient*, std::shared_ptr<FrontClient>> clients_;
  std::thread thread_;
};

AsioTlsFront::AsioTlsFront(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
// What join() may throw means a broken system: the end of the process is right then.
// NOLINTNEXTLINE(bugprone-exception-escape)
AsioTlsFront::~AsioTlsFront() { impl_->stop(); }

Result<std::unique_ptr<AsioTlsFront>> AsioTlsFront::open(
    FrontOptions options, std::shared_ptr<const identity::OpensslTls> tls, OnDropped on_dropped) {
  auto impl = std::make_unique<Impl>(std::move(options), std::move(tls), std::move(on_dropped));
  if (Status listening = impl->listen(); !listening) return tl::unexpected(listening.error());
  impl->start();
  return std::unique_ptr<AsioTlsFront>(new AsioTlsFront(std::move(impl)));
}

Address AsioTlsFront::address() const { return impl_->address(); }
Address AsioTlsFront::also() const { return impl_->also(); }
const std::string& AsioTlsFront::why_not_also() const { return impl_->why_not_also(); }

}  // namespace muster::agent
