// Request counts from load balancers, and the outliers and exclusions that are derived from them.
//
// Plain values. Only InstanceStatus::excluded is replicated. docs/reference/traffic.md has the
// rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace muster {

struct Threshold {            // a percentage, or `off`
  std::uint32_t percent = 0;  // 0: the default
  bool is_off = false;
  // The threshold as a fraction from 0 to 1, or nullopt if it is off.
  [[nodiscard]] std::optional<double> share(std::uint32_t default_percent) const {
    if (is_off) return std::nullopt;
    return (percent == 0 ? default_percent : percent) / 100.0;
  }
  bool operator==(const Threshold&) const = default;
};

// The requests to one endpoint in one interval. With TCP, a connection counts as an answered
// request.
struct RequestCounts {
  std::uint64_t requests = 0;  // each attempt to connect counts
  std::uint64_t answers = 0;
  std::uint64_t errors = 0;  // answers that have a 5xx status or are broken
  std::uint64_t failed_connections = 0;
  std::uint64_t overdue = 0;      // requests that have waited much longer than usual; not failures
  std::uint64_t response_ms = 0;  // total for all answers, measured until their headers arrive
  std::uint64_t abandoned = 0;    // overdue requests that their clients have given up; since 0.12
  std::uint64_t resent = 0;       // failed connections and errors that were tried again; since 0.13
  RequestCounts& operator+=(const RequestCounts& more) {
    requests += more.requests;
    answers += more.answers;
    errors += more.errors;
    failed_connections += more.failed_connections;
    overdue += more.overdue;
    response_ms += more.response_ms;
    abandoned += more.abandoned;
    resent += more.resent;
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

// An endpoint that performs much worse than the other endpoints at one load balancer.
struct Outlier {
  std::string workload;
  std::uint64_t endpoint = 0;
  std::string which{};           // human-readable: "instance 3 on n2"
  std::string why{};             // human-readable comparison with the other endpoints
  std::uint32_t times = 0;       // consecutive ejections
  bool cannot_connect = false;   // if set, the fault may be in the load balancer's own link
  bool is_on_probation = false;  // the endpoint gets a few requests again
  bool stays_bad = false;        // the endpoint has failed a probation
  bool is_waiting = false;       // its requests have not failed, they only wait; since 0.12
  bool operator==(const Outlier&) const = default;
};

inline constexpr std::size_t kTrafficRowsMax = 100'000;
struct TrafficReport {  // agent to coordinator, while its load balancer has data to report
  std::vector<EndpointCounts> counts{};  // since the last report
  std::vector<Outlier> outliers{};       // the complete list
  std::vector<Outlier> slow{};           // the complete list; they stay in rotation. Since 0.12
  bool operator==(const TrafficReport&) const = default;
};

// Why an instance counts as not ready although its own probes pass.
enum class Excluded { No, Outlier, Unreachable };
struct Exclusion {
  InstanceId instance = 0;
  Excluded kind = Excluded::No;
  std::string why{};  // human-readable
  bool operator==(const Exclusion&) const = default;
};
struct Exclusions {  // coordinator to agent: the node's complete list, on every change
  std::vector<Exclusion> items{};
  bool operator==(const Exclusions&) const = default;
};

}  // namespace muster
