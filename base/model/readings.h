// What do agents measure of their copies for gates and autoscalers?
//
// Plain values. The coordinator asks, and alone hears the answers: none is replicated.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/model/workload.h"
#include "base/time.h"

namespace muster {

inline constexpr Duration kSampleEvery = std::chrono::seconds(5);
inline constexpr Duration kReadingLasts = 3 * kSampleEvery;  // then it is as if none had come

struct SampleAsk {
  InstanceId instance = 0;  // that is ready
  Measure measure{};        // with the port that this copy has
  Resources resources{};    // of which percentages are
  std::string host{};       // Metric: where that port is
  auto operator<=>(const SampleAsk&) const = default;
};
struct SamplesWanted {  // coordinator to agent: all, and again when that changes
  std::vector<SampleAsk> asks;
  bool operator==(const SamplesWanted&) const = default;
};

struct Reading {
  InstanceId instance = 0;
  Measure measure{};  // as it was asked for
  Millionths value = 0;
  std::string problem{};  // for people; not empty: there is no value
  bool operator==(const Reading&) const = default;
};
struct Readings {  // agent to coordinator; of a rate none before its second sample
  std::vector<Reading> all;
  bool operator==(const Readings&) const = default;
};

}  // namespace muster
