#include "alerting/builtin_alerts.h"

#include <algorithm>

#include "base/error.h"

namespace muster::alerting {
namespace builtin_table {
namespace {

using A = BuiltinAlert;
using enum A::Recovery;
using enum A::Incident;
using enum A::Person;
using enum A::Source;

constexpr std::array kRows{
    A{"AddressConflict", A::kWorkload, "warning", WithSubject, Alone, Waits, State},
    A{"BrakeEngaged", A::kBrake, "critical", WithRule, OfSubject, Waits, State},
    A{"CheckFailed", A::kCheck, "", WithSubject, OfSubject, Waits, SharedName},
    A{"CheckUnknown", A::kCheck, "", WithRule, OfSubject, Waits, SharedName},
    A{"CheckWarning", A::kCheck, "", WithSubject, OfSubject, Waits, SharedName},
    A{"ComponentFailing", A::kComponent, "", WithRule, OfSubject, Waits, SharedName},
    A{"ConfigurationReverted", A::kCluster, "warning", WithRule, Alone, Waits, State},
    A{"CoordinatorChanged", A::kFormerCoordinator, "warning", WithRule, OfSubject, Never, State},
    A{"EndpointUnreachable", A::kWorkload, "critical", WithSubject, OfSubject, Waits, SharedName},
    A{"GroupFailedOver", A::kWorkload, "warning", WithRule, OfSubject, Waits, State},
    A{"InstanceTakenOut", A::kWorkload, "warning", WithSubject, OfSubject, Waits, SharedName},
    A{"JobFailed", A::kWorkload, "warning", WithSubject, OfOutage, Waits, State},
    A{"JobLate", A::kWorkload, "warning", WithRule, Alone, Waits, State},
    A{"MasterRedundancyLost", A::kNode, "critical", WithRule, OfSubject, AtOnce, SharedName},
    A{"NoActiveCopy", A::kWorkload, "critical", WithSubject, OfOutage, AtOnce, State},
    A{"NodeFailed", A::kNode, "critical", WithRule, OfSubject, Waits, State},
    A{"NodeFlapping", A::kNode, "warning", WithRule, OfSubject, Waits, State},
    A{"NodeLeft", A::kNode, "warning", WithRule, OfSubject, AtOnce, SharedName},
    A{"NodeRenewalOverdue", A::kNode, "warning", WithSubject, Alone, Waits, SharedName},
    A{"NodeUnhealthy", A::kNode, "warning", WithSubject, OfSubject, Waits, SharedName},
    A{"NodeUnreachable", A::kNode, "critical", WithSubject, OfSubject, AtOnce, SharedName},
    A{"OnReleaseFailed", A::kWorkload, "critical", WithRule, Alone, Waits, State},
    A{"PlannerSuspended", A::kCluster, "critical", WithRule, Alone, Waits, Record},
    A{"ProbeBlind", A::kWorkload, "warning", WithSubject, Alone, AtOnce, SharedName},
    A{"QuorumLost", A::kQuorum, "critical", WithRule, OfSubject, AtOnce, State},
    A{"ReceiverFailing", A::kReceiver, "critical", WithRule, OfSubject, AtOnce, SharedName},
    A{"RolloutFailed", A::kWorkload, "critical", WithSubject, OfOutage, Waits, State},
    A{"RolloutReverted", A::kWorkload, "warning", WithRule, Alone, Waits, SharedName},
    A{"ServiceErrors", A::kWorkload, "critical", WithSubject, OfSubject, AtOnce, SharedName},
    A{"WorkloadDown", A::kWorkload, "critical", WithSubject, OfOutage, AtOnce, SharedName},
    A{"WorkloadFailing", A::kWorkload, "warning", WithSubject, OfOutage, Waits, State},
    A{"WorkloadFlapping", A::kWorkload, "critical", WithRule, OfSubject, Waits, State},
    A{"WorkloadGivenUp", A::kWorkload, "critical", WithSubject, OfOutage, Waits, State},
    A{"WorkloadUnplaceable", A::kWorkload, "critical", WithSubject, OfOutage, Waits, State},
};
static_assert(std::ranges::is_sorted(kRows, {}, &A::name));

}  // namespace
}  // namespace builtin_table

std::span<const BuiltinAlert> builtin_alerts() { return builtin_table::kRows; }

const BuiltinAlert* find_builtin(std::string_view name) {
  const std::span<const BuiltinAlert> all = builtin_alerts();
  const auto found = std::ranges::lower_bound(all, name, {}, &BuiltinAlert::name);
  return found != all.end() && found->name == name ? &*found : nullptr;
}

const BuiltinAlert* builtin_of(const Alert& alert) {
  return alert.source == AlertSource::Cluster ? find_builtin(text_in(alert.labels, "alertname"))
                                              : nullptr;
}

bool is_event(const Alert& alert) { return due_for_person(alert) == WallTime::max(); }

WallTime due_for_person(const Alert& alert) {
  const BuiltinAlert* builtin = builtin_of(alert);
  if (builtin == nullptr || builtin->person == BuiltinAlert::Person::Waits)
    return alert.starts_at + kPersonWaits;
  return builtin->person == BuiltinAlert::Person::Never ? WallTime::max() : WallTime{};
}

Labels builtin_labels(std::string_view name, const std::string& cluster,
                      const std::string& subject) {
  const BuiltinAlert* row = find_builtin(name);
  CHECK(row != nullptr && !row->severity.empty());
  Labels labels{{"alertname", name}, {"severity", row->severity}, {"cluster", cluster}};
  if (!subject.empty()) labels.set(row->subject.label, subject);
  return labels;
}

Labels builtin_texts(const std::string& summary, const std::string& cause,
                     const std::string& advice) {
  if (advice.empty()) return {{"summary", summary}, {"description", cause}};
  return {{"summary", summary}, {"description", cause + "; " + advice}, {"cause", cause}};
}

}  // namespace muster::alerting
