// Does a service answer? Runs one HTTP or TCP check.
//
// A driver (libcurl, through base/io/curl_transfers). `done` runs on the transfers' thread: callers
// post from there to their loop. It keeps no counters; health/probes/probe.h does.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/io/curl_transfers.h"
#include "base/model/workload.h"
#include "health/probes/probe.h"

namespace muster::health {

class CurlProber {
 public:
  // `text` is for people: why it failed or was not made, or a warning about a pass; empty when
  // there is nothing to say. The same words for the same cause.
  using Done = std::function<void(CheckResult, std::string text)>;

  // `transfers` outlives this.
  explicit CurlProber(CurlTransfers& transfers) : transfers_(transfers) {}

  // Pre: spec.kind is Http, Tcp or Grpc, host and port are filled in. `done` is called exactly once
  // unless cancelled, at the latest soon after spec.timeout. Returns the id for cancel().
  // `shown` is called just before it, when the server has shown a certificate: with its end.
  std::uint64_t check(ProbeSpec spec, Done done, std::function<void(WallTime)> shown = {});
  void cancel(std::uint64_t id) { transfers_.cancel(id); }

 private:
  CurlTransfers& transfers_;
};

}  // namespace muster::health
