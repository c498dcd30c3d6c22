#include "page_checker.h"

#include <algorithm>

#include "alerting/builtin_alerts.h"
#include "alerting/outage_series.h"
#include "base/policy/data_location.h"
#include "base/serving/serving.h"
#include "outage_checker.h"

namespace muster::sim {
namespace {

constexpr Duration kEvery = std::chrono::milliseconds(100);
constexpr std::string_view kWorkloadPrefix = "workload ";

// Empty unless the alert reports the trouble of a node or a workload.
std::string subject_of(const alerting::Alert& alert) {
  const alerting::BuiltinAlert* builtin = alerting::builtin_of(alert);
  // An election is a past event, which no person is notified of.
  if (builtin == nullptr || builtin->incident == alerting::BuiltinAlert::Incident::Alone ||
      builtin->person == alerting::BuiltinAlert::Person::Never)
    return "";
  const std::string_view name = text_in(alert.labels, builtin->subject.label);
  return name.empty() ? "" : std::string(builtin->subject.kind).append(" ").append(name);
}

}  // namespace

PageChecker::PageChecker(World& world)
    : world_(world), began_(world.now(), world.wall_of(world.names().front())) {
  observe();
}

void PageChecker::report(const char* rule, std::string text) {
  world_.report({world_.now(), rule, std::move(text), {world_.coordinator()}});
}

void PageChecker::observe() {
  world_.at(world_.now() + kEvery, [this] { observe(); });
  for (const NodeName& name : world_.names()) {
    const Duration offset = world_.wall_of(name) - began_.second - (world_.now() - began_.first);
    has_clock_jumped_ |= std::chrono::abs(offset) > std::chrono::minutes(1);
  }
  const NodeName leader = world_.coordinator();
  const ClusterState* state = leader.empty() ? nullptr : &world_.node(leader).master()->state();
  if (state != nullptr) follow_state(*state);
  follow_causes(state);
  while (read_ < world_.delivered().size()) check_message(world_.delivered()[read_++].notification);
  if (state != nullptr) check_paged(*state);
}

void PageChecker::follow_state(const ClusterState& state) {
  std::erase_if(specs_, [&](const auto& one) {
    if (state.workloads.contains(one.first)) return false;
    causes_.erase(std::string(kWorkloadPrefix) + one.first);
    return true;
  });
  for (const auto& [name, record] : state.workloads) specs_.insert_or_assign(name, record.spec);
  std::erase_if(raised_at_, [&](const auto& one) { return !state.alerts.contains(one.first); });
  for (const auto& [id, record] : state.alerts) raised_at_.try_emplace(id, world_.now());
  for (const auto& [id, instance] : state.placements) {
    const auto node = state.nodes.find(instance.node);
    if (node != state.nodes.end() && node->second.state == NodeState::Failed)
      hit_at_[instance.workload] = world_.now();
  }
}

void PageChecker::follow_causes(const ClusterState* state) {
  const auto follow = [&](const std::string& subject, bool is_down) {
    if (is_down) causes_.try_emplace(subject, Cause{world_.now()});
    if (!is_down) causes_.erase(subject);
  };
  for (const NodeName& name : world_.names()) follow("node " + name, !world_.alive(name));
  for (const auto& [name, spec] : specs_)
    follow(std::string(kWorkloadPrefix) + name, !is_served(world_, spec));
  if (state == nullptr || std::exchange(term_, state->term) != state->term) {
    for (auto& [subject, cause] : causes_) cause.noticeable_since = kNever;
  }
}

void PageChecker::check_message(const alerting::Notification& message) {
  const std::pair key(message.receiver, message.group_key);
  if (message.firing() == 0) {
    all_clears_ += open_.erase(key);
    return;
  }
  const auto [entry, is_first] = open_.try_emplace(key);
  Thread& thread = entry->second;
  if (is_first) thread.number = ++first_messages_;
  thread.firing.clear();
  for (const alerting::NotifiedAlert& one : message.alerts) {
    const std::string subject = subject_of(one.alert);
    if (subject.empty() || !one.firing) continue;
    thread.firing.insert(subject);
    check_one_thread(message.receiver, thread, one, subject);
    if (thread.subjects.insert(subject).second) check_related(thread, subject);
  }
}

// A thread has one first message and one all-clear, so a cause must stay in one thread.
void PageChecker::check_one_thread(const std::string& receiver, const Thread& thread,
                                   const alerting::NotifiedAlert& alert,
                                   const std::string& subject) {
  const auto cause = causes_.find(subject);
  const auto raised = raised_at_.find(alert.fingerprint);
  if (cause == causes_.end() || raised == raised_at_.end() || raised->second < cause->second.since)
    return;
  // An operator ends these by acknowledging them, even while the workload is down.
  const std::string_view name = text_in(alert.alert.labels, "alertname");
  if (!cause->second.threads.contains(receiver) &&
      (name == "GroupFailedOver" || name == "WorkloadFlapping"))
    return;
  const std::pair now(thread.number, alert.alert.starts_at);
  const auto before =
      std::exchange(cause->second.threads.try_emplace(receiver, now).first->second, now);
  // After so long the first page may have been forgotten, and a clock that jumps makes it seem so.
  if (before.first == now.first || has_clock_jumped_ ||
      std::chrono::abs(now.second - before.second) > alerting::kRecursWithin)
    return;
  report("a cause sends one first message and one all-clear",
         receiver + " got a second thread for " + subject + ": " + std::string(name) + " in " +
             incident_of(alert.alert));
}

// A workload shares a thread only if it has lost an instance with a node, or has a dependency.
void PageChecker::check_related(const Thread& thread, const std::string& subject) {
  if (thread.subjects.size() == 1 || !subject.starts_with(kWorkloadPrefix)) return;
  const std::string name = subject.substr(kWorkloadPrefix.size());
  const auto is_linked = [&](const auto& one) {
    const WorkloadSpec& spec = one.second;
    return !spec.uses.empty() || (one.first == name && !spec.after.empty()) ||
           std::ranges::contains(spec.after, name);
  };
  const auto hit = hit_at_.find(name);
  if (std::ranges::any_of(specs_, is_linked) ||
      (hit != hit_at_.end() && world_.now() - hit->second <= 2 * alerting::kRecursWithin))
    return;
  std::string all;
  for (const std::string& one : thread.subjects) all.append(" [").append(one).append("]");
  report("unrelated faults send separate messages", subject + " is in the thread of" + all);
}

void PageChecker::check_paged(const ClusterState& state) {
  const WallTime wall = world_.wall_of(world_.coordinator());
  for (const auto& [name, record] : state.workloads) {
    const std::string subject = std::string(kWorkloadPrefix) + name;
    const auto cause = causes_.find(subject);
    if (cause == causes_.end()) continue;
    Instant& since = cause->second.noticeable_since;
    const bool counts = is_wanted(state, record) && !waits_by_plan(state, record, wall);
    since = counts ? std::min(since, world_.now()) : kNever;
    const auto names_it = [&](const auto& one) { return one.second.firing.contains(subject); };
    if (counts && world_.now() - since > kPagedWithin && std::ranges::none_of(open_, names_it))
      report("what is down for its clients sends a message", subject + " is down");
  }
}

}  // namespace muster::sim
