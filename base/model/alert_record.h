// What do the masters keep of an alert, and of the document that says who is told?
//
// Plain values and pure functions: the part of base/model/cluster_state.h that alerting/ rests on.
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

// The state version with the document, the alerts of nodes and others, and who was told of each.
inline constexpr std::uint32_t kAlertingSince = 7;

inline constexpr std::size_t kAlertsKeptMax = 32'768;    // of a cluster
inline constexpr std::size_t kAlertsOfNodeMax = 1'000;   // by the rules of one node
inline constexpr std::size_t kAlertsAtOnceMax = 1'000;   // that begin by one command
inline constexpr std::size_t kAlertLabelsMax = 64;       // and as many annotations
inline constexpr std::size_t kAlertBytesMax = 16 << 10;  // of all texts of one alert
inline constexpr std::size_t kAlertDocumentBytesMax = 128 << 10;

enum class AlertSource {
  Unsaid,   // a coordinator before kAlertingSince: AlertRecord::notified_at says who was told
  Cluster,  // the coordinator's own rules
  Node,     // the rules of the node that the label "node" names
  Outside,  // somebody has posted it
};
[[nodiscard]] std::string_view to_text(AlertSource source);  // "cluster", "node", "outside"

// One way to a receiver on which an alert may have been told.
struct AlertTold {
  std::uint64_t flow = 0;  // alerting::Way::flow
  WallTime since{};        // the first attempt
  WallTime accepted_at{};  // when it last took that the alert fires; 0: that is not certain
  // What it answered to the last attempt on record. With `accepted_at`: it refused for good then.
  std::string problem{};
  bool operator==(const AlertTold&) const = default;
};
inline constexpr std::size_t kAlertToldMax = 256;  // of one alert; then the oldest goes

struct AlertAcknowledgement {
  WallTime until{};
  std::string by;
  std::string comment;
  bool operator==(const AlertAcknowledgement&) const = default;
};

// An alert that fires, or whose end somebody has yet to hear.
struct AlertRecord {
  AlertTexts labels;  // with alertname
  AlertTexts annotations;
  WallTime starts_at{};
  WallTime notified_at{};  // with Unsaid: when all receivers had taken it; 0: not yet
  AlertSource source = AlertSource::Unsaid;
  bool over = false;
  WallTime ends_at{};  // when it was over; with Outside before that: when it is, unless renewed
  std::string generator_url{};
  std::optional<AlertAcknowledgement> acknowledged{};
  std::vector<AlertTold> told{};
  bool operator==(const AlertRecord&) const = default;
};

struct AlertDocument {
  std::string text;  // YAML, with secrets; empty: `alerts` of the coordinator's muster.yaml counts
  std::uint64_t revision = 0;
  WallTime applied_at{};
  std::string applied_by;
  bool operator==(const AlertDocument&) const = default;
};

// Alertmanager's: FNV-1a 64 over the sorted labels, each as name 0xFF value 0xFF, in 16
// hexadecimal digits.
[[nodiscard]] std::string fingerprint(const AlertTexts& labels);
// 16 lower-case hexadecimal digits.
[[nodiscard]] std::string hex16(std::uint64_t value);

// Empty: there is no such text.
[[nodiscard]] std::string_view text_in(const AlertTexts& texts, std::string_view name);
// [a-zA-Z_][a-zA-Z0-9_]*, of at most 128 bytes.
[[nodiscard]] bool valid_label_name(std::string_view name);
// InvalidArgument: it has no labels, one that cannot be called so, or is beyond the limits above.
[[nodiscard]] Status check_alert(const AlertRecord& alert);

}  // namespace muster
