// A pool of threads that serve HTTP connections. Tracks whether a thread is free.
//
// Used by agent/http/civetweb_server.h. It has one civetweb context, with a fixed number of threads
// and a loopback port. Its methods may be called on any thread except the pool's own.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "agent/http/civetweb_exchange.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

struct mg_context;

namespace muster::agent {

class CivetwebWorkerPool {
 public:
  using Serve = std::function<int(Exchange&)>;  // responds, and returns the HTTP status

  // `proxy_secret` is passed to each Exchange. Fails with Unavailable.
  [[nodiscard]] static Result<std::unique_ptr<CivetwebWorkerPool>> open(int threads,
                                                                        std::string proxy_secret,
                                                                        Serve serve);
  ~CivetwebWorkerPool();  // waits for the requests in progress
  CivetwebWorkerPool(const CivetwebWorkerPool&) = delete;
  CivetwebWorkerPool& operator=(const CivetwebWorkerPool&) = delete;

  // True if a thread is free. A thread stays busy until it notices that its client has
  // disconnected, which takes a while for a streamed response.
  [[nodiscard]] bool has_room(Instant now);
  Address expect(Instant now);  // reserves a thread; returns the address to connect to
  [[nodiscard]] Duration unused_for(Instant now);

 private:
  CivetwebWorkerPool(int threads, std::string proxy_secret, Serve serve);
  Status start();
  static CivetwebWorkerPool& of(const mg_connection* connection);
  static int on_request(mg_connection* connection);
  static int on_log(const mg_connection* connection, const char* message);
  static int on_opened(const mg_connection* connection, void** data);
  static void on_closed(const mg_connection* connection);

  int threads_;
  std::string proxy_secret_;
  Serve serve_;
  Address at_{"127.0.0.1", 0};
  mg_context* context_ = nullptr;
  std::mutex mutex_;  // guards the members below
  int open_ = 0;
  int expected_ = 0;
  Instant used_at_;
  std::string last_log_;
};

}  // namespace muster::agent
