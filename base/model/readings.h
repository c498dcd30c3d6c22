// The measurements that agents take of their instances, for rollout gates and autoscalers.
//
// Plain values. The coordinator requests them and is their only receiver. They are not replicated.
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
// An older reading counts as missing.
inline constexpr Duration kReadingLifetime = 3 * kSampleEvery;

struct SampleRequest {
  InstanceId instance = 0;  // a ready instance
  Measure measure{};        // with this instance's port filled in
  Resources resources{};    // the base for percentages
  std::string host{};       // MeasureKind::Metric: the host of that port
  auto operator<=>(const SampleRequest&) const = default;
};
struct SamplesWanted {  // coordinator to agent: the complete list, on every change
  std::vector<SampleRequest> asks;
  bool operator==(const SamplesWanted&) const = default;
};

struct Reading {
  InstanceId instance = 0;
  Measure measure{};  // as in the request
  Millionths value = 0;
  std::string problem{};  // human-readable; if set, there is no value
  bool operator==(const Reading&) const = default;
};
struct Readings {  // agent to coordinator; a rate is reported only from its second sample on
  std::vector<Reading> all;
  bool operator==(const Readings&) const = default;
};

}  // namespace muster
