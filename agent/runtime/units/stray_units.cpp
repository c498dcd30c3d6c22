#include "agent/runtime/units/stray_units.h"

#include <utility>

namespace muster::agent {

std::vector<std::string> StrayUnits::watch(const std::vector<rpc::ExclusiveUnit>& units) {
  std::map<std::string, Watched> before = std::exchange(watched_, {});
  std::vector<std::string> unknown;
  for (const rpc::ExclusiveUnit& rule : units) {
    auto known = before.extract(rule.unit);
    if (!known || known.mapped().rule != rule) unknown.push_back(rule.unit);
    Watched& one = watched_[rule.unit];
    if (known) one = std::move(known.mapped());
    one.rule = rule;
  }
  has_changed_ = true;
  return unknown;
}

std::vector<std::string> StrayUnits::names() const {
  std::vector<std::string> all;
  all.reserve(watched_.size());
  for (const auto& [unit, one] : watched_) all.push_back(unit);
  return all;
}

UnitState* StrayUnits::state_of(const std::string& unit) {
  const auto found = watched_.find(unit);
  return found == watched_.end() ? nullptr : &found->second.state;
}

bool StrayUnits::runs(const UnitState& state) {
  return state.active == "active" || state.active == "activating" || state.active == "reloading" ||
         state.active == "refreshing";
}

std::string StrayUnits::judge(const std::string& unit) {
  Watched& one = watched_.at(unit);
  has_changed_ = true;
  one.trouble.clear();
  if (!runs(one.state)) return "";
  const std::string what = unit + " of the exclusive workload " + one.rule.workload;
  const bool is_older =
      std::chrono::microseconds(one.state.started_at) < one.rule.applied_at.time_since_epoch();
  one.trouble =
      what + (one.rule.unmanaged ? " is not stopped, because it is not managed"
              : is_older         ? " is not stopped, because it ran before the workload was applied"
                                 : " has not stopped yet");
  if (one.rule.unmanaged || is_older ||
      std::exchange(one.stopped_start, one.state.started_at) == one.state.started_at)
    return "";
  return what + " was started here without its lease, and is being stopped";
}

void StrayUnits::on_instance(const std::string& unit) {
  const auto found = watched_.find(unit);
  if (found == watched_.end()) return;
  found->second = {found->second.rule};
  has_changed_ = true;
}

void StrayUnits::on_lost() {
  for (auto& [unit, one] : watched_) one.stopped_start.reset();
}

std::optional<ComponentChanged> StrayUnits::take_change() {
  if (!std::exchange(has_changed_, false)) return std::nullopt;
  std::string trouble;
  for (const auto& [unit, one] : watched_) {
    if (!one.trouble.empty()) trouble += (trouble.empty() ? "" : "; ") + one.trouble;
  }
  if (std::exchange(reported_, trouble) == trouble) return std::nullopt;
  return ComponentChanged{"exclusive units", std::move(trouble)};
}

}  // namespace muster::agent
