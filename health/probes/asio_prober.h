// Runs every kind of probe but exec, for workloads and checks.
//
// A driver (Asio around libcurl and threads). HTTP, gRPC and plain TCP share a thread; each other
// probe has one for as long as it runs. Called on the thread of `io`, where `done` runs too.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include "base/permitted.h"
#include "health/probes/curl_prober.h"
#include "health/probes/posix_connection.h"

namespace muster::health {

class AsioProber {
 public:
  using Done = std::function<void(ProbeResult)>;
  // Called on the thread of a probe. It gives up when the descriptor `stop` becomes readable.
  using OpenAs =
      std::function<Result<Opened>(const Permit&, OpenFor, const std::string& path, int stop)>;

  // `at_once`: so many probes run on each libcurl thread, and as many on their own; more are not
  // made. Pre: `io` outlives this object.
  AsioProber(asio::io_context& io, std::size_t at_once, OpenAs open_as);
  ~AsioProber();  // no `done` follows
  AsioProber(const AsioProber&) = delete;
  AsioProber& operator=(const AsioProber&) = delete;

  // `done` is called exactly once, at the latest soon after the timeout, and never within the call.
  void run(const Permitted<ProbeOrder>& permitted, Done done);
  // The same for a restart, which passes when systemd has accepted it.
  void restart(const Permitted<UnitRestart>& permitted, Duration timeout, Done done);

 private:
  struct Threads;
  using Work = std::function<ProbeResult(const ProbeDeadline&)>;

  void start(ProbeOrder order, const Permit& permit, Done done);
  // `overdue` is the result if the work does not return in time, and at once for as long as
  // earlier work with the same `key` has not returned: it holds a thread.
  void run_blocking(const std::string& key, Duration timeout, Work work, ProbeResult overdue,
                    Done done);

  asio::io_context& io_;
  const std::size_t at_once_;
  const OpenAs open_as_;
  std::shared_ptr<Threads> threads_;
  CurlTransfers transfers_;
  // libcurl caches one set of CAs for each of these, and the system's are slow to load.
  CurlTransfers transfers_with_ca_file_;
};

}  // namespace muster::health
