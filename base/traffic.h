// What clients see of instances: the requests that load balancers count, and what follows from it.
//
// Plain values. None is replicated, except InstanceStatus::excluded. docs/reference/traffic.md has
// the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace muster {

inline constexpr std::uint32_t kTrafficSince = 12;  // the state version with all of this

struct Threshold {            // a percentage, or `off`
  std::uint32_t percent = 0;  // 0: the default
  bool is_off = false;
  // From 0 to 1; nothing: it is off.
  [[nodiscard]] std::optional<double> share(std::uint32_t default_percent) const {
    if (is_off) return std::nullopt;
    return (percent == 0 ? default_percent : percent) / 100.0;
  }
  bool operator==(const Threshold&) const = default;
};
inline constexpr std::uint32_t kDefaultOutlierPercent = 20;
inline constexpr std::uint32_t kDefaultCanaryPercent = 5;
inline constexpr std::uint32_t kDefaultLossPercent = 10;

// Of one endpoint in one interval. With TCP, a connection counts as an answered request.
struct RequestCounts {
  std::uint64_t requests = 0;  // each attempt to connect counts
  std::uint64_t answers = 0;
  std::uint64_t errors = 0;  // answers with a 5xx status, or broken ones
  std::uint64_t failed_connections = 0;
  std::uint64_t overdue = 0;      // requests that have waited much longer than usual
  std::uint64_t response_ms = 0;  // of all answers, until their headers
  RequestCounts& operator+=(const RequestCounts& more) {
    requests += more.requests;
    answers += more.answers;
    errors += more.errors;
    failed_connections += more.failed_connections;
    overdue += more.overdue;
    response_ms += more.response_ms;
    return *this;
  }
  bool operator==(const RequestCounts&) const = default;
};
struct EndpointCounts {
  std::string workload;
  std::uint64_t endpoint = 0;  // an EndpointId
  RequestCounts counts{};
  bool operator==(const EndpointCounts&) const = default;
};

// An endpoint that one load balancer has taken out, because it is much worse than its siblings.
struct Outlier {
  std::string workload;
  std::uint64_t endpoint = 0;
  std::string which{};          // for people: "instance 3 on n2"
  std::string why{};            // for people: what it does, and what its siblings do
  std::uint32_t times = 0;      // that it was taken out in a row
  bool cannot_connect = false;  // so the fault may be in the load balancer's own link
  bool is_on_trial = false;     // it gets a few requests again
  bool stays_bad = false;       // it has failed a trial
  bool operator==(const Outlier&) const = default;
};

inline constexpr std::size_t kTrafficRowsMax = 100'000;
struct TrafficReport {  // agent to coordinator, while its load balancer has something to say
  std::vector<EndpointCounts> counts{};  // since the last report
  std::vector<Outlier> outliers{};       // all
  bool operator==(const TrafficReport&) const = default;
};

// Why an instance counts as not ready although its own probes pass.
enum class Excluded { No, Outlier, Unreachable };
struct Exclusion {
  InstanceId instance = 0;
  Excluded kind = Excluded::No;
  std::string why{};  // for people
  bool operator==(const Exclusion&) const = default;
};
struct Exclusions {  // coordinator to agent: all of its node, when they change
  std::vector<Exclusion> items{};
  bool operator==(const Exclusions&) const = default;
};

}  // namespace muster
