// The workload keys `update`, `scale`, `job` and `tolerations`: rules for rollouts, autoscaling,
// schedules and taints.
//
// Plain values, included by base/model/workload.h. docs/reference/rollouts.md has the exact rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/state_version.h"
#include "base/time.h"
#include "base/traffic.h"

namespace muster {

struct Portion {  // an absolute number or a percentage
  std::uint32_t value = 0;
  bool percent = false;
  [[nodiscard]] std::uint32_t rounded_down(std::uint64_t of) const {
    return percent ? static_cast<std::uint32_t>(of * value / 100) : value;
  }
  [[nodiscard]] std::uint32_t rounded_up(std::uint64_t of) const {
    return percent ? static_cast<std::uint32_t>((of * value + 99) / 100) : value;
  }
  bool operator==(const Portion&) const = default;
};
[[nodiscard]] std::string to_text(const Portion& portion);  // "25%", "3"

// Measurements and their thresholds are fixed-point numbers, so that they are identical on every
// master.
using Millionths = std::uint64_t;
inline constexpr Millionths kMillion = 1'000'000;
inline constexpr double kMeasuredMax = 1e12;
// Returns nullopt for a negative or non-finite value. Values above kMeasuredMax are clamped.
[[nodiscard]] std::optional<Millionths> millionths_of(double value);
[[nodiscard]] inline double from_millionths(Millionths value) {
  return static_cast<double>(value) / kMillion;
}
[[nodiscard]] std::string decimal_text(double value);  // "0.25", "100"

enum class MeasureKind {
  Cpu,         // in percent of the instance's reservation
  Memory,      // in percent of the instance's reservation
  Metric,      // a metric that the instance exposes; for a counter, its rate per second
  Prometheus,  // one number for all instances
  Traffic      // counted by the load balancers; since 0.11
};
// The queries of MeasureKind::Traffic.
inline constexpr std::string_view kTrafficRequests = "requests";          // per second
inline constexpr std::string_view kTrafficErrors = "errors";              // fraction of requests
inline constexpr std::string_view kTrafficResponseTime = "responseTime";  // the mean, in seconds
[[nodiscard]] inline bool is_traffic_query(std::string_view query) {
  return query == kTrafficRequests || query == kTrafficErrors || query == kTrafficResponseTime;
}
struct Measure {
  MeasureKind kind = MeasureKind::Cpu;
  std::string query{};     // Metric: a name with optional labels; Prometheus: PromQL
  std::string place{};     // Metric: the path; Prometheus: the server's URL
  std::uint16_t port = 0;  // Metric only; 0: the workload's port
  auto operator<=>(const Measure&) const = default;
};
[[nodiscard]] std::string to_text(const Measure& measure);  // "cpu", "http_requests_total"
// Formats CPU and memory as "80%", and anything else as a plain number.
[[nodiscard]] std::string measured_text(const Measure& measure, double value);

struct Gate {
  Measure measure;
  std::optional<Millionths> min{};
  std::optional<Millionths> max{};
  bool operator==(const Gate&) const = default;
};

enum class Promotion { Auto, Manual };
[[nodiscard]] std::string_view to_text(Promotion promotion);  // "auto", "manual"
enum class OnFailure { Revert, Pause };
[[nodiscard]] std::string_view to_text(OnFailure rule);  // "revert", "pause"

struct UpdateSpec {
  std::uint32_t canary = 1;
  Promotion promote = Promotion::Auto;
  Portion max_surge{25, true};
  std::optional<Portion> max_unavailable{};  // nullopt: 0, or 10% for a workload on every node
  Duration min_ready = std::chrono::seconds(10);
  Duration deadline = std::chrono::minutes(10);
  // Unset: as the policy table says. Versions before 0.13 store Revert as unset.
  std::optional<OnFailure> on_failure{};
  std::vector<Gate> gates{};
  bool make_room = true;
  // By how much the new revision's share of failed requests may exceed the old one's; since 0.11.
  Threshold error_threshold{};
  bool operator==(const UpdateSpec&) const = default;
};

struct ScaleTarget {
  Measure measure;
  Millionths target = 0;  // per instance
  bool operator==(const ScaleTarget&) const = default;
};
struct ScaleSpec {
  std::uint32_t min = 1;
  std::uint32_t max = 0;
  std::vector<ScaleTarget> metrics{};
  bool operator==(const ScaleSpec&) const = default;
};

enum class Overlap { Forbid, Allow, Replace };
[[nodiscard]] std::string_view to_text(Overlap rule);  // "forbid", "allow", "replace"

// Versions before 0.13 stored this for a file without job.retries.
inline constexpr std::uint32_t kFormerRetries = 6;

struct JobSpec {
  std::string schedule{};   // crontab(5); empty: the job runs once, when it is applied
  std::string time_zone{};  // empty: UTC
  Overlap overlap = Overlap::Forbid;
  Duration starting_deadline{0};           // as starting_deadline_of()
  Duration timeout{0};                     // for a run including its retries; 0: none
  std::optional<std::uint32_t> retries{};  // as retries_of()
  std::optional<Portion> parallel{};       // for a job on every node; nullopt: 10%
  bool operator==(const JobSpec&) const = default;
};
// Per node, for a job on every node. `version` is that of the state.
[[nodiscard]] inline std::uint32_t retries_of(const JobSpec& job, std::uint32_t version) {
  return job.retries.value_or(version < kRelease0_13 ? kFormerRetries : 0);
}
// How late a run may start; 0: however late. The default outlasts an election or a reboot, but does
// not let a nightly job start at noon.
[[nodiscard]] inline Duration starting_deadline_of(const JobSpec& job) {
  const bool is_unset = job.starting_deadline == Duration{0} && !job.schedule.empty();
  return is_unset ? std::chrono::hours(1) : job.starting_deadline;
}

enum class TaintEffect {
  NoSchedule,  // no new instances are placed on the node
  NoExecute    // in addition, running instances are moved off the node
};
[[nodiscard]] std::string_view to_text(TaintEffect effect);  // "NoSchedule", "NoExecute"

struct Taint {
  std::string key;
  std::string value{};
  TaintEffect effect = TaintEffect::NoSchedule;
  bool operator==(const Taint&) const = default;
};
[[nodiscard]] std::string to_text(const Taint& taint);  // "gpu=yes:NoSchedule"

struct Toleration {  // an empty member matches any value
  std::string key{};
  std::string value{};
  std::string effect{};  // to_text() of a TaintEffect
  [[nodiscard]] bool covers(const Taint& taint) const {
    return (key.empty() || key == taint.key) && (value.empty() || value == taint.value) &&
           (effect.empty() || effect == to_text(taint.effect));
  }
  bool operator==(const Toleration&) const = default;
};
[[nodiscard]] std::string to_text(const Toleration& toleration);  // "gpu=yes:NoSchedule", "*"
// The inverse of to_text(). It does not validate the text.
[[nodiscard]] Toleration toleration_of(std::string_view text);

}  // namespace muster
