// The base of all HTTP listeners: sockets, a thread, TLS handshakes and deadlines.
//
// A driver (Asio). The API's proxy, the metrics port and the Consul port each own one server, and
// derive their connections from HttpConnection. Callbacks run on the server's thread, which sleeps
// while no deadline is pending.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/asio_connection.h"
#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

class HttpConnection;

struct HttpServerOptions {
  bool may_use_tls = false;                        // adds a second thread, for handshakes
  std::size_t read_bytes = std::size_t{16} << 10;  // per read
  Duration client_timeout{};  // for a client that stalls in a request or response
  std::function<void(const ConnectionPtr&)> on_accepted{};
  // `reason` is a metric label, and `why` is a readable message. Optional.
  std::function<void(const std::string& reason, const std::string& why, const Address& from)>
      on_dropped{};
  // Called before deadlines are checked. Returns the time at which it needs the next sweep.
  // Optional.
  std::function<Instant(Instant now)> on_sweep{};
};

class AsioHttpServer {
 public:
  explicit AsioHttpServer(HttpServerOptions options);
  AsioHttpServer(const AsioHttpServer&) = delete;
  AsioHttpServer& operator=(const AsioHttpServer&) = delete;

  // Call before start(), once for each address. Returns the address that was bound.
  [[nodiscard]] tl::expected<Address, asio::error_code> listen(const asio::ip::tcp::endpoint& at);
  void start();
  // The owner must call stop() and then end_connections() before it destroys anything that the
  // connections use.
  void stop();   // joins the thread and closes the listeners
  void drain();  // after stop(): briefly runs the handlers that are ready
  void end_connections();

  // --- on the server's thread ---
  // Calls `done` when the handshake has ended. Closes the connection if the handshake failed.
  void handshake(const ConnectionPtr& connection, identity::Ssl tls, AsioHandshakes::Done done);
  void serve(const std::shared_ptr<HttpConnection>& connection);
  void sweep_by(Instant due);
  [[nodiscard]] std::size_t connection_count() const { return connections_.size(); }
  // Returns a snapshot, so that a loop can end connections. Pre: all connections are of class
  // Derived.
  template <class Derived>
  [[nodiscard]] std::vector<std::shared_ptr<Derived>> connections() const {
    std::vector<std::shared_ptr<Derived>> all;
    all.reserve(connections_.size());
    for (const auto& entry : connections_)
      all.push_back(std::static_pointer_cast<Derived>(entry.second));
    return all;
  }

  [[nodiscard]] asio::io_context& io() { return io_; }

 private:
  friend class HttpConnection;
  void accept(asio::ip::tcp::acceptor& acceptor);
  void sweep();

  HttpServerOptions options_;
  asio::io_context io_{1};
  std::list<asio::ip::tcp::acceptor> acceptors_;
  asio::steady_timer sweep_timer_{io_};
  Instant sweep_at_ = kNever;
  std::unique_ptr<AsioHandshakes> handshakes_;
  std::vector<char> scratch_;
  std::map<const HttpConnection*, std::shared_ptr<HttpConnection>> connections_;
  std::thread thread_;
};

}  // namespace muster::agent
