// The replicated records of alerts and of the alerting configuration.
//
// Plain values and pure functions. This is the part of base/model/cluster_state.h that alerting/
// uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/alert_texts.h"
#include "base/time.h"

namespace muster {

inline constexpr std::size_t kAlertsKeptMax = 32'768;    // per cluster
inline constexpr std::size_t kAlertsOfNodeMax = 1'000;   // from the rules of one node
inline constexpr std::size_t kAlertsAtOnceMax = 1'000;   // alerts that one command may start
inline constexpr std::size_t kAlertLabelsMax = 64;       // also the limit for annotations
inline constexpr std::size_t kAlertBytesMax = 16 << 10;  // all texts of one alert together
inline constexpr std::size_t kAlertingConfigBytesMax = 128 << 10;

enum class AlertSource {
  // From a coordinator older than 0.9. AlertRecord::notified_at then shows whether the
  // receivers were notified.
  Unspecified,
  Cluster,  // the coordinator's own rules
  Node,     // the rules of the node that the label "node" names
  Outside,  // posted by an external sender
};
[[nodiscard]] std::string_view to_text(AlertSource source);  // "cluster", "node", "outside"

// Records that a notification of an alert may have been sent to one receiver, by one route.
struct NotificationRecord {
  std::uint64_t flow = 0;  // identifies the route and receiver: alerting::DeliveryPath::flow
  WallTime since{};        // time of the first attempt
  // When the receiver last accepted a firing notification; 0 if that is not certain.
  WallTime accepted_at{};
  // The receiver's answer to the last recorded attempt. If `accepted_at` is also set, the receiver
  // permanently rejected the notification at that time.
  std::string problem{};
  bool operator==(const NotificationRecord&) const = default;
};
// Per alert. Beyond this limit, the oldest record is dropped.
inline constexpr std::size_t kNotificationRecordsMax = 256;

struct AlertAcknowledgement {
  WallTime until{};
  std::string by;
  std::string comment;
  bool operator==(const AlertAcknowledgement&) const = default;
};

// A firing alert, or a resolved alert of which a receiver has yet to be notified.
struct AlertRecord {
  AlertTexts labels;  // including alertname
  AlertTexts annotations;
  WallTime starts_at{};
  // Only with AlertSource::Unspecified: when all receivers had accepted the alert; 0 if they have
  // not yet.
  WallTime notified_at{};
  AlertSource source = AlertSource::Unspecified;
  bool over = false;
  // When the alert was resolved. For a firing external alert: when it expires unless it is renewed.
  WallTime ends_at{};
  std::string generator_url{};
  std::optional<AlertAcknowledgement> acknowledged{};
  std::vector<NotificationRecord> notifications{};
  bool operator==(const AlertRecord&) const = default;
};

struct StoredAlertingConfig {
  // YAML, including secrets. If empty, `alerts` in the coordinator's muster.yaml applies.
  std::string text;
  std::uint64_t revision = 0;
  WallTime applied_at{};
  std::string applied_by;
  bool operator==(const StoredAlertingConfig&) const = default;
};

// The same fingerprint as Alertmanager's: FNV-1a 64 over the sorted labels, each as name 0xFF value
// 0xFF, in 16 hexadecimal digits.
[[nodiscard]] std::string fingerprint(const AlertTexts& labels);
// 16 lower-case hexadecimal digits.
[[nodiscard]] std::string hex16(std::uint64_t value);

// Returns the value for `name`, or an empty view if there is none.
[[nodiscard]] std::string_view text_in(const AlertTexts& texts, std::string_view name);
// [a-zA-Z_][a-zA-Z0-9_]*, of at most 128 bytes.
[[nodiscard]] bool valid_label_name(std::string_view name);
// Fails with InvalidArgument if the alert has no labels, has an invalid label name, or exceeds the
// limits above.
[[nodiscard]] Status check_alert(const AlertRecord& alert);

// Which alerts nobody wants to hear of for a while.
enum class MatchKind {
  Equal,
  NotEqual,
  Like,  // * stands for any text
  NotLike,
  Regex,  // RE2, of the whole value; since version 4
  NotRegex,
};
// "==", "!=", "~", "!~", "=~", "!=~".
[[nodiscard]] std::string_view to_text(MatchKind kind);
struct Matcher {
  std::string label;
  MatchKind kind = MatchKind::Equal;
  std::string value;
  bool operator==(const Matcher&) const = default;
};
struct SilenceRecord {
  std::vector<Matcher> matchers;  // all must match; a label that is missing is empty
  WallTime starts{};
  WallTime ends{};
  std::string created_by;
  std::string comment;
  bool is_downtime = false;  // planned, of what its only matcher names; since 0.11
  std::string during{};      // the time interval in which it recurs (alerting/recurring_silences.h)
  bool operator==(const SilenceRecord&) const = default;
};

}  // namespace muster
