// Turns samples of an instance into readings for a rollout gate or an autoscaler.
//
// Core. It parses the response of an instance or of Prometheus, and converts counters to rates. A
// rate spans two consecutive samples. Sampling starts when the instance is ready, so earlier
// activity does not count.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/readings.h"
#include "base/query/selector.h"

namespace muster::collector {

struct Sampled {
  double value = 0;
  bool counter = false;
};

// Sums the series that match `selector` (base/query/selector.h) in a Prometheus text exposition.
// The sum is 0 if the metric exists but no series has matching labels. Errors: NotFound,
// InvalidArgument.
[[nodiscard]] Result<Sampled> metric_in(std::string_view exposition, std::string_view selector,
                                        const Selector::WholeMatch& whole_match = {});
// Parses a response of /api/v1/query, which must hold exactly one number.
[[nodiscard]] Result<Sampled> number_in(std::string_view answer);

class Sampler {
 public:
  void keep_only(const std::vector<SampleRequest>& requests);
  [[nodiscard]] bool knows(const SampleRequest& request) const { return series_.contains(request); }
  // CPU samples are in seconds, and memory samples in bytes.
  void on_sample(const SampleRequest& request, const Result<Sampled>& sample, Instant now);
  [[nodiscard]] Readings readings() const;  // the newest reading of each series

 private:
  struct Series {
    std::optional<std::pair<Instant, double>> counted{};
    std::optional<Reading> reading{};
  };
  std::map<SampleRequest, Series> series_;
};

}  // namespace muster::collector
