// Runs the probes that libcurl can make: HTTP, gRPC, and TCP that only connects.
//
// A driver (base/io/curl_transfers). `done` runs on the transfers' thread: callers post from there
// to their loop.
#pragma once

#include <functional>

#include "base/io/curl_transfers.h"
#include "health/probes/probe_result.h"

namespace muster::health {

class CurlProber {
 public:
  using Done = std::function<void(ProbeResult)>;

  // `transfers` outlives this.
  explicit CurlProber(CurlTransfers& transfers) : transfers_(transfers) {}

  [[nodiscard]] static bool takes(const ProbeSpec& probe);
  // Pre: takes() it. `done` is called exactly once, at the latest soon after the probe's timeout.
  void run(ProbeOrder order, Done done);

 private:
  CurlTransfers& transfers_;
};

}  // namespace muster::health
