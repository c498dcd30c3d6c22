// Looks up host names for an event loop, without letting a slow name delay the others.
//
// A driver (Asio). It runs on the thread of its io_context. Asio's own resolver does all lookups of
// a loop on one thread, and waits for that thread when the loop is destroyed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "base/error.h"
#include "base/io/asio_sockets.h"
#include "base/io/posix_lane.h"

namespace muster {

class AsioResolver {
 public:
  using Done = std::function<void(const Result<AddressPerFamily>&)>;

  // Pre: `io` outlives this object.
  explicit AsioResolver(asio::io_context& io) : io_(io) {}
  ~AsioResolver() { cancel(); }
  AsioResolver(const AsioResolver&) = delete;
  AsioResolver& operator=(const AsioResolver&) = delete;

  // The loop calls `done` later, with at least one address or an error. Calls for the same host
  // share a lookup, so retries add no threads.
  void resolve(const std::string& host, Done done);
  // Abandons all lookups at once. Their `done` is never called.
  void cancel();

 private:
  struct Lookup {
    asio::executor_work_guard<asio::io_context::executor_type> keeps_loop_running;
    std::vector<Done> waiting;
  };
  using Lookups = std::map<std::string, Lookup>;  // by host

  asio::io_context& io_;
  // Both exist only once a name is used, because most clusters have numeric addresses.
  std::shared_ptr<Lookups> lookups_;
  std::optional<PosixLane> lane_;
};

}  // namespace muster
