#include "base/model/fitness.h"

#include <algorithm>

namespace muster {

std::string_view to_text(ConditionKind kind) {
  switch (kind) {
    case ConditionKind::StateDirectory: return "state-directory";
    case ConditionKind::Interface: return "interface";
    case ConditionKind::Clock: return "clock";
    case ConditionKind::Starts: return "starts";
  }
  return "";
}

bool is_sick(const NodeRecord& node) {
  return std::ranges::any_of(node.conditions, [](const NodeCondition& one) {
    return one.kind != ConditionKind::Interface;
  });
}

const NodeCondition* link_trouble(const NodeRecord& node, std::string_view interface) {
  for (const NodeCondition& one : node.conditions) {
    if (one.kind == ConditionKind::Interface && one.interface == interface) return &one;
  }
  return nullptr;
}

const NodeCondition* link_trouble(const NodeRecord& node, const WorkloadSpec& spec) {
  if (node.conditions.empty()) return nullptr;
  for (const FloatingAddress& address : floating_addresses(spec)) {
    if (const NodeCondition* found = link_trouble(node, address.interface)) return found;
  }
  return nullptr;
}

std::string conditions_text(const NodeConditions& conditions) {
  std::string text;
  for (const NodeCondition& one : conditions) text += (text.empty() ? "" : "; ") + one.text;
  return text;
}

const StartFailure* start_failure(const WorkloadRecord& record, std::uint64_t revision,
                                  const NodeRecord& node) {
  for (const StartFailure& one : record.start_failures) {
    if (one.node == node.info.name && one.revision == revision && one.at >= node.recovered_at)
      return &one;
  }
  return nullptr;
}

// What a wrong clock dated ahead does not count.
bool is_recent(const StartFailure& failure, WallTime now) {
  return std::chrono::abs(now - failure.at) < kStartFailureCounts;
}

std::string start_failures_text(const WorkloadRecord& record, std::uint64_t revision) {
  constexpr std::size_t kBytesMax = 2000;
  std::string text;
  for (const StartFailure& one : record.start_failures) {
    if (one.revision != revision) continue;
    if (text.size() > kBytesMax) return text + "; and more";
    text += (text.empty() ? "" : "; ") + one.node + ": " + one.why;
  }
  return text;
}

}  // namespace muster
