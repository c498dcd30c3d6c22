// How do people and programs reach an agent? One HTTP server: /metrics, /healthz, /readyz, /v1/*.
//
// A driver (civetweb). It has threads of its own and decides nothing: it reads the published View,
// hands changes to the control thread and waits for the answer with a time limit. It listens on
// loopback, for the front alone (asio_tls_front.h). api/routes.h has the requests that it
// takes; api/web_ui.h says which web pages may change something.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "agent/http/proxy_backend.h"
#include "api/http_ports.h"
#include "api/view.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::agent {

class CivetwebServer {
 public:
  static constexpr std::size_t kUriBytesMax = 4096;
  // A thread serves a connection for as long as that is open. There are four at first, and up to so
  // many while they are needed.
  static constexpr int kThreads = 160;
  // Requests that wait for the control thread, and those that wait for news (blocking reads and
  // event streams). One more of either is told to come back, so that /metrics and /healthz always
  // find a thread.
  static constexpr int kWaitingMax = 80;
  static constexpr int kWatchingMax = 64;
  // Of what is more than a command: a change of masters, a snapshot.
  static constexpr Duration kOperationPatience = std::chrono::seconds(60);

  struct Options {
    Duration patience = std::chrono::seconds(6);  // of a change or of a forwarded read
    std::string front;  // a secret: only requests that carry it are answered
    Duration spare_for = std::chrono::seconds(60);  // threads that were not needed for so long end
  };

  // Listens at once. Fails with Unavailable, naming the cause.
  [[nodiscard]] static Result<std::unique_ptr<CivetwebServer>> open(HttpPorts ports,
                                                                    Options options);
  // Does stop(), and joins its threads. A `done` that comes later is ignored.
  ~CivetwebServer();
  CivetwebServer(const CivetwebServer&) = delete;
  CivetwebServer& operator=(const CivetwebServer&) = delete;

  // For one front, which must end before this does.
  [[nodiscard]] ProxyBackend for_proxy();
  // Ends what waits for an answer with 503, now and from now on.
  void stop();

  // The control thread: HttpPorts::view now gives this view.
  void published(const std::shared_ptr<const View>& view);

 private:
  class Server;
  explicit CivetwebServer(std::unique_ptr<Server> server);
  std::unique_ptr<Server> server_;
};

}  // namespace muster::agent
