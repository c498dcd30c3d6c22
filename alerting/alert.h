// What is an alert, and when are two alerts the same?
//
// Pure values. Two alerts with equal labels are one; annotations may change meanwhile. Names,
// fingerprints and group keys are Alertmanager's, so that its receivers work unchanged.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/alert_record.h"
#include "base/text.h"
#include "base/time.h"

namespace muster::alerting {

using Labels = AlertTexts;

// An annotation of the cluster's alerts that share one cause. It is set when an alert begins, and
// never changes.
inline constexpr std::string_view kIncident = "incident";
// The incident of a node's trouble. A master that is cut off uses the same as the coordinator.
[[nodiscard]] inline std::string node_incident(const std::string& node) { return "node " + node; }

struct Alert {
  Labels labels;       // with alertname; names match [a-zA-Z_][a-zA-Z0-9_]*
  Labels annotations;  // summary and description
  WallTime starts_at{};
  bool muted = false;  // it fires, and nobody is told: alerting/muting.h
  AlertSource source = AlertSource::Cluster;
  WallTime acknowledged_until{};  // before that nobody is reminded of it, and it does not escalate
  std::string generator_url{};
  bool operator==(const Alert&) const = default;
};
[[nodiscard]] Alert alert_of(const AlertRecord& record);
// Whether alert_of() is the same for both, without making it.
[[nodiscard]] bool same_alert(const AlertRecord& one, const AlertRecord& other);
// As it is raised: its texts and its start.
[[nodiscard]] AlertRecord record_of(const Alert& alert);

// What the alert is about, as Prometheus has it in the label `instance`. muster's own alerts lack
// that label, and adding it would change their fingerprints: their node stands in for it, or else
// their workload, check or cluster.
[[nodiscard]] std::string_view instance_of(const Alert& alert);

// What a pager opens an incident for: its subject, unless it has kIncident. Empty: somebody has
// posted it without the label `instance`.
[[nodiscard]] std::string incident_of(const Alert& alert);

// The labels of `labels` that are named in `group_by`.
[[nodiscard]] Labels group_labels(const Labels& labels, const std::vector<std::string>& group_by);

// {}:{alertname="NodeFailed"}: what Alertmanager calls a group of the route with this key.
[[nodiscard]] std::string group_key(const Labels& group, std::string_view route = "{}");

// As Go's %q does for what can be in a label; bytes above 0x7f stay as they are.
[[nodiscard]] std::string go_quoted(std::string_view text);

// The rank of the label `severity`, from least to most urgent. An alert without a known severity
// must still wake somebody.
enum class Priority : std::uint8_t { Info, Warning, Unrated, Error, Critical };
[[nodiscard]] Priority priority_of(const Alert& alert);

}  // namespace muster::alerting
