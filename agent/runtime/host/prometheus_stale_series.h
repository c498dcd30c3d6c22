// Removes the counters and histograms of workloads and endpoints that are gone.
//
// A driver (Instruments). Used by one thread.
#pragma once

#include <set>
#include <string>

#include "api/view.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class StaleSeries {
 public:
  // Pre: `instruments` outlives this object.
  explicit StaleSeries(collector::Instruments& instruments) : instruments_(instruments) {}

  // A series goes at the second sweep that misses its subject, which leaves time for a last scrape.
  void sweep_if_due(const View& view, Instant now);

 private:
  collector::Instruments& instruments_;
  Instant sweep_at_{};
  std::set<collector::Labels> missed_;  // by the last sweep
};

}  // namespace muster::agent
