// What is one sample of an instance worth to a gate or an autoscaler?
//
// Core. It reads what an instance, or Prometheus, has answered, and makes rates of counters: from
// one sample to the next, so nothing counts from before the instance was asked for, that is: was
// ready.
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

// The sum of the series that a selector (base/query/selector.h) means, in the text format; 0 where
// its name is there and none has such labels. NotFound, or InvalidArgument.
[[nodiscard]] Result<Sampled> metric_in(std::string_view exposition, std::string_view selector,
                                        const Selector::WholeMatch& whole_match = {});
// Of the answer to /api/v1/query, which is to be one number.
[[nodiscard]] Result<Sampled> number_in(std::string_view answer);

class Sampler {
 public:
  void keep_only(const std::vector<SampleAsk>& asks);
  [[nodiscard]] bool knows(const SampleAsk& ask) const { return series_.contains(ask); }
  // Of cpu in seconds, of memory in bytes.
  void on_sample(const SampleAsk& ask, const Result<Sampled>& sample, Instant now);
  [[nodiscard]] Readings readings() const;  // the newest

 private:
  struct Series {
    std::optional<std::pair<Instant, double>> counted{};
    std::optional<Reading> reading{};
  };
  std::map<SampleAsk, Series> series_;
};

}  // namespace muster::collector
