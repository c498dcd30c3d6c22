#include "agent/http/asio_http_server.h"

#include <algorithm>
#include <utility>

#include "agent/http/asio_http_connection.h"
#include "agent/net/posix_clock.h"
#include "api/response.h"
#include "base/io/asio_sockets.h"

namespace muster::agent {
namespace {

using asio::ip::tcp;

constexpr auto kSweepGap = std::chrono::milliseconds(100);  // a sweep visits every connection
constexpr auto kAcceptRetry = std::chrono::milliseconds(100);

// Pre: the handshake has failed.
void answer_plain_http(Connection& connection) {
  if (!connection.channel->began_with_letter()) return;
  const std::string answer =
      last_answer(problem(400, "refused", "this port speaks HTTPS, but received plain HTTP",
                          "use https:// instead of http://"));
  // Nothing has been sent yet, so the kernel accepts the whole response in one write. The bytes
  // that OpenSSL has read are no longer needed.
  connection.channel.emplace(connection.socket.native_handle());
  (void)connection.channel->write(answer);
}

}  // namespace

AsioHttpServer::AsioHttpServer(HttpServerOptions options)
    : options_(std::move(options)),
      handshakes_(options_.may_use_tls ? std::make_unique<AsioHandshakes>(io_) : nullptr),
      scratch_(options_.read_bytes) {}

tl::expected<Address, asio::error_code> AsioHttpServer::listen(const tcp::endpoint& at) {
  tcp::acceptor acceptor(io_);
  if (const asio::error_code error = listen_at(acceptor, at)) return tl::unexpected(error);
  return normalized_address(acceptors_.emplace_back(std::move(acceptor)).local_endpoint());
}

void AsioHttpServer::start() {
  for (tcp::acceptor& acceptor : acceptors_) accept(acceptor);
  thread_ = std::thread([this] { io_.run(); });
}

void AsioHttpServer::stop() {
  io_.stop();
  if (thread_.joinable()) thread_.join();
  asio::error_code ignored;  // the socket is closed even on an error
  for (tcp::acceptor& acceptor : acceptors_) acceptor.close(ignored);
}

void AsioHttpServer::drain() {
  io_.restart();
  const Instant until = control_now() + kSweepGap;
  while (control_now() < until && io_.poll_one() > 0) {
  }
}

void AsioHttpServer::end_connections() {
  handshakes_.reset();
  for (const auto& connection : connections<HttpConnection>()) connection->end();
}

void AsioHttpServer::accept(tcp::acceptor& acceptor) {
  acceptor.async_accept([this, &acceptor](const asio::error_code& error, tcp::socket socket) {
    if (!acceptor.is_open()) return;
    if (error) {  // most likely out of file descriptors
      auto retry = std::make_shared<asio::steady_timer>(io_, kAcceptRetry);
      return retry->async_wait(
          [this, &acceptor, retry](const asio::error_code&) { accept(acceptor); });
    }
    options_.on_accepted(std::make_shared<Connection>(std::move(socket)));
    accept(acceptor);
  });
}

void AsioHttpServer::handshake(const ConnectionPtr& connection, identity::Ssl tls,
                               AsioHandshakes::Done done) {
  connection->channel.emplace(connection->socket.native_handle(), std::move(tls));
  handshakes_->begin(connection, [connection, done = std::move(done)](const auto& refused) {
    done(refused);
    if (!refused) return;
    answer_plain_http(*connection);
    connection->shut();
  });
}

void AsioHttpServer::serve(const std::shared_ptr<HttpConnection>& connection) {
  connections_.emplace(connection.get(), connection);
  connection->next_request();
}

void AsioHttpServer::sweep() {
  const Instant now = control_now();
  sweep_at_ = kNever;
  Instant due = options_.on_sweep ? options_.on_sweep(now) : kNever;
  for (const auto& connection : connections<HttpConnection>()) connection->check_deadline(now);
  for (const auto& [key, connection] : connections_) due = std::min(due, connection->deadline());
  sweep_by(std::max(due, now + kSweepGap));
}

void AsioHttpServer::sweep_by(Instant due) {
  if (due >= sweep_at_) return;
  sweep_at_ = due;
  sweep_timer_.expires_after(due - control_now());
  sweep_timer_.async_wait([this](const asio::error_code& error) {
    if (!error) sweep();
  });
}

}  // namespace muster::agent
