#include "agent/http/asio_tls_front.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <asio/ip/tcp.hpp>

#include "agent/http/asio_front_client.h"
#include "agent/http/asio_upstream.h"
#include "agent/net/asio_connection.h"
#include "agent/net/posix_clock.h"
#include "base/io/posix_socket_user.h"
#include "base/problem.h"
#include "identity/openssl_tls.h"

namespace muster::agent {
namespace {

using asio::ip::tcp;

constexpr std::size_t kScratchBytes = std::size_t{64} << 10;
constexpr auto kSweep = std::chrono::milliseconds(100);
// Longer than client_patience: who reads slowly gets an end, not a reset.
constexpr auto kPeerTimeout = std::chrono::seconds(30);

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
        server_(
            {.may_use_tls = tls_ != nullptr,
             .read_bytes = kScratchBytes,
             .client_timeout = options_.client_patience,
             .on_accepted = [this](const ConnectionPtr& connection) { greet(connection); },
             .on_dropped =
                 [this](const std::string& reason, const std::string& why, const Address& from) {
                   on_dropped_({reason, why, from});
                 },
             .on_sweep = [this](Instant now) { return sweep(now); }}),
        upstream_(server_.io(), options_.server.reserve_thread, options_.server.connections),
        house_{options_, server_, upstream_, std::make_shared<FrontClient::Inbox>(server_.io())} {}

  Status listen() {
    const Result<Address> bound = listen_on(options_.listen);
    if (!bound) return tl::unexpected<Error>(bound.error());
    address_ = *bound;
    if (!options_.also) return {};
    const Result<Address> also = listen_on(*options_.also);
    also_ = also.value_or(Address{});
    if (!also) why_not_also_ = also.error().text;
    return {};
  }

  void start() { server_.start(); }

  void stop() {
    server_.stop();
    house_.inbox->close();
    server_.drain();
    for (const auto& client : server_.connections<FrontClient>()) client->compose();
    server_.end_connections();
    upstream_.shut();
  }

  [[nodiscard]] Address address() const { return address_; }
  [[nodiscard]] Address also() const { return also_; }
  [[nodiscard]] const std::string& why_not_also() const { return why_not_also_; }

 private:
  Result<Address> listen_on(const Address& address) {
    const auto at = endpoint_of(address);
    if (!at) return tl::unexpected<Error>(at.error());
    const auto bound = server_.listen(*at);
    if (bound) return *bound;
    const std::string what = tls_ != nullptr ? "cannot serve HTTPS on " : "cannot serve HTTP on ";
    return fail(Code::Unavailable, what + address.text() + ": " + bound.error().message() +
                                       "; is another agent running there? Stop it or set another "
                                       "listen.http_port");
  }

  void greet(const ConnectionPtr& connection) {
    const Address from = connection->peer();
    if (server_.connection_count() >= kClientsMax) {
      on_dropped_({"too_many", "as many clients are served as this agent bears", from});
      return;
    }
    set_options(connection->socket, kPeerTimeout);
    if (tls_ == nullptr) return serve(connection, from);
    server_.handshake(connection, tls_->begin(identity::TlsEnd::HttpServer),
                      [this, connection, from](const auto& refused) {
                        if (refused) return on_dropped_({refused->reason, refused->why, from});
                        serve(connection, from);
                      });
  }

  // Whether the client has shown a certificate of this very node, in its present role.
  [[nodiscard]] bool is_this_node(const ssl_st* session) const {
    const auto peer = identity::peer_of(session);
    if (!peer || !tls_->trusts(session)) return false;
    const NodeRole role = peer->master ? NodeRole::Master : NodeRole::Agent;
    return tls_->own().name == identity::CertificateName{peer->cluster, peer->name, role};
  }

  // A worker may never learn that its certificate was revoked, so a copy of its key must be useless
  // on other machines.
  static bool is_from_this_machine(const ConnectionPtr& connection, const Address& from) {
    asio::error_code unknown;
    const auto own = connection->socket.local_endpoint(unknown).address();
    if (unknown) return false;
    const auto peer = connection->socket.remote_endpoint(unknown).address();
    return !unknown && (own == peer || is_loopback(from.host));
  }

  void serve(const ConnectionPtr& connection, const Address& from) {
    std::vector<std::pair<std::string, std::string>> claims{
        {"X-Muster-Front", options_.server.secret}, {"X-Muster-Peer-Address", from.host}};
    if (const auto id = options_.names_users ? user_of_client(connection->socket.native_handle())
                                             : std::nullopt)
      claims.emplace_back("X-Muster-Peer-Uid", std::to_string(*id));
    const ssl_st* const session = tls_ != nullptr ? connection->channel->tls() : nullptr;
    if (const auto user = session != nullptr ? identity::user_of(session) : std::nullopt) {
      if (!one_line_text(user->name) || !one_line_text(user->cluster)) {
        on_dropped_({"tls_wrong_kind", "a certificate with a name that no field can carry", from});
        return connection->shut();
      }
      // Its handshake may have begun before another authority came to be trusted.
      if (!tls_->trusts(session)) return connection->shut();
      server_.sweep_by(control_now() + kSweep);
      claims.emplace_back("X-Muster-Peer-Name", user->name);
      claims.emplace_back("X-Muster-Peer-Role", to_text(user->role));
      claims.emplace_back("X-Muster-Peer-Serial", user->serial);
      claims.emplace_back("X-Muster-Peer-Cluster", user->cluster);
      claims.emplace_back("X-Muster-Peer-Expires",
                          std::to_string(user->expires.time_since_epoch().count()));
    }
    if (session != nullptr && is_this_node(session) && is_from_this_machine(connection, from))
      claims.emplace_back("X-Muster-Peer-Own-Node", "true");
    server_.serve(std::make_shared<FrontClient>(house_, connection, std::move(claims)));
  }

  Instant sweep(Instant now) {
    upstream_.close_idle(now);
    const std::uint64_t generation = tls_ != nullptr ? tls_->generation() : trusted_;
    const bool other_authorities = std::exchange(trusted_, generation) != generation;
    bool certified = false;
    for (const auto& client : server_.connections<FrontClient>()) {
      if (other_authorities && !tls_->trusts(client->tls())) {
        client->end();  // a new handshake says why
      } else {
        certified = certified || client->certified();
      }
    }
    report_abandoned();
    if (certified) return now;
    return upstream_.in_use() ? now + AsioUpstream::kIdle / 2 : kNever;
  }

  void report_abandoned() {
    const ProxyBackend& server = options_.server;
    if (!server.is_overloaded) return;
    std::set<std::uint16_t> ports;
    if (server.is_overloaded()) {
      for (const auto& client : server_.connections<FrontClient>()) {
        if (const auto port = client->note_if_gone()) ports.insert(*port);
      }
    }
    server.abandoned(std::move(ports));
  }

  FrontOptions options_;
  std::shared_ptr<const identity::OpensslTls> tls_;
  OnDropped on_dropped_;
  AsioHttpServer server_;
  Address address_;
  Address also_;
  std::string why_not_also_;
  AsioUpstream upstream_;
  std::uint64_t trusted_ = 0;  // OpensslTls::generation() that the clients were let in by
  FrontClient::House house_;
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
