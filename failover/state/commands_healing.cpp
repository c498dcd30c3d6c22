// Implements healing_records.h, and applies the command that keeps a second instance.
#include <algorithm>
#include <utility>

#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/legacy_texts.h"
#include "base/policy/data_location.h"
#include "base/policy/policy.h"
#include "failover/state/applying.h"
#include "failover/state/healing_records.h"
#include "failover/state/revisions.h"

namespace muster::failover {
namespace {

std::string shortened(std::string_view text) {
  constexpr std::size_t kBytesMax = 300;
  text = text.substr(0, kBytesMax);
  return std::string(text.substr(0, utf8_length(text)));
}

// A slow start is remembered for a while, because the next start may be just as slow.
StartTime next_start_time(const StartTime& known, const Placement& placement) {
  const std::uint32_t ms = start_ms_of(placement);
  if (placement.revision < known.revision) return known;
  const bool is_close = ms <= known.ms && ms >= known.ms / 2;
  return {placement.revision, is_close ? known.ms : std::max(ms, known.ms / 2)};
}

// What counted as data before the key `data`.
bool had_data(const WorkloadSpec& spec) {
  return has_data_volume(spec) || !spec.unit.empty() || spec.group;
}

void add_home(std::vector<IndexHome>& homes, const IndexHome& home) {
  std::erase(homes, home);
  homes.push_back(home);
  if (homes.size() > kIndexHomesMax) homes.erase(homes.begin());
}

// A lost instance that another has succeeded is no home any more: its data is older.
void supersede_lost(ClusterState& state, const Placement& newer) {
  edit_placements(
      state, placements_of(state, newer.workload),
      [&](const Placement& one) {
        return one.lost && one.instance < newer.instance && one.index == newer.index;
      },
      [](Placement& one) { one.index.reset(); });
}

// Records the instance's start time and node in its workload, because the instance's own record
// will no longer show that it is ready. Returns false if the instance did not count as ready.
bool remember_readiness(ClusterState& state, const Placement& placement, WallTime at) {
  const auto found = std::as_const(state).workloads.find(placement.workload);
  if (found == state.workloads.end()) return false;
  const WorkloadRecord& record = found->second;
  const WorkloadSpec& spec = spec_of(record, placement.revision);
  const bool counts = counts_as_ready(spec, placement, at);
  // The successor needs the data of an instance that is stopped, however briefly that was ready.
  const bool is_0_12 = state.version >= kRelease0_12;
  const bool is_0_13 = state.version >= kRelease0_13;
  const bool has_data =
      is_0_13 ? has_homes(record) : had_data(spec) || (is_0_12 && had_data(record.spec));
  const bool ends = placement.lost ? is_0_13 : is_0_12 && placement.wanted == Wanted::Stop;
  const bool leaves_data = ends && has_data && has_served(placement);
  if (spec.job || (!counts && !leaves_data)) return false;
  if (is_0_13 && class_of(record.spec) == WorkloadClass::Local) supersede_lost(state, placement);
  const StartTime time = counts ? next_start_time(record.start_time, placement) : record.start_time;
  const IndexHome home{placement.node, placement.index.value_or(0)};
  // Since 0.12 the order also shows which index was used last.
  const auto newest = is_0_12 ? record.homes.rbegin()
                              : std::ranges::find(record.homes.rbegin(), record.homes.rend(),
                                                  home.index, &IndexHome::index);
  const bool is_new_home =
      placement.index && has_data && (newest == record.homes.rend() || *newest != home);
  if (time == record.start_time && !is_new_home) return true;
  WorkloadRecord& edited = state.workloads[placement.workload];
  edited.start_time = time;
  if (is_new_home) add_home(edited.homes, home);
  return true;
}

std::string trouble_of(const InstanceStatus& status) {
  if (status.phase == Phase::Pending) return "its node has not confirmed it";
  const std::string& why = status.probe.empty() ? status.why : status.probe;
  return why.empty() ? "it is " + std::string(to_text(status.phase)) : shortened(why);
}

// A node keeps one entry per workload: one workload is weak evidence against a node, however often
// it fails there.
void forget_lost_work(NodeRecord& node, const std::string& workload) {
  for (std::size_t at = node.lost_work.size(); at-- > 0;) {
    const Setback one = node.lost_work.at(at);
    if (one.workload.empty() ? is_legacy_lost_work(one.what, workload) : one.workload == workload)
      node.lost_work.erase(at);
  }
}

// The workload runs on another node, so the first node caused the failure.
void blame_node(ClusterState& state, const SecondTry& tried, WallTime at) {
  if (WorkloadRecord* record = state.workloads.edit(tried.workload))
    add_start_failure(record->start_failures, {tried.from, tried.revision, at, tried.why});
  NodeRecord* node = state.nodes.edit(tried.from);
  if (node == nullptr) return;
  forget_lost_work(*node, tried.workload);
  node->lost_work.push_back({.at = at,
                             .what = tried.workload + " (" + tried.why + ")",
                             .workload = state.version < kRelease0_12 ? "" : tried.workload});
  if (node->lost_work.size() > kLostWorkUntilAvoided) node->lost_work.erase(0);
}

// If the second instance fails soon after it has won, the workload caused the failure and not the
// node.
void revoke_win(ClusterState& state, const Placement& winner, WallTime at) {
  constexpr std::chrono::minutes kWinCertainAfter{5};
  const auto found = std::as_const(state).second_tries.find(winner.instance);
  if (found == state.second_tries.end() || found->second.outcome != SecondTry::Outcome::Won ||
      at - winner.ready_at >= kWinCertainAfter)
    return;
  const NodeName from = found->second.from;
  state.second_tries[winner.instance].outcome = SecondTry::Outcome::Failed;
  if (NodeRecord* node = state.nodes.edit(from)) forget_lost_work(*node, winner.workload);
}

}  // namespace

void note_report(ClusterState& state, Placement& placement, const InstanceStatus& reported,
                 WallTime at) {
  if (state.version < kRelease0_11) return;
  if (reported.start_ms != 0 && reported.start_ms != placement.status.start_ms)
    placement.start_ms = std::max(placement.start_ms / 2, reported.start_ms);
  // The time in which its node refused it says nothing about the start that follows.
  if (state.version >= kRelease0_12 && placement.status.phase == Phase::Refused &&
      reported.phase != Phase::Refused)
    placement.unready_since = at;
  if (placement.status.phase != Phase::Ready) return;
  const bool ends =
      reported.phase != Phase::Ready || reported.restarts != placement.status.restarts;
  if (ends && placement.wanted == Wanted::Run) revoke_win(state, placement, at);
  if (!ends || !remember_readiness(state, placement, at)) return;
  placement.was_ready = true;
  placement.unready_since = at;
}

// Earlier versions did not record readiness, and an instance must not be moved away from its data
// because that record is missing.
void assume_past_readiness(ClusterState& state) {
  const ClusterState& known = state;
  state.placements.edit_if(
      [&](const Placement& placement) {
        const auto record = known.workloads.find(placement.workload);
        return record != known.workloads.end() && placement.status.phase != Phase::Pending &&
               had_data(spec_of(record->second, placement.revision));
      },
      [](Placement& placement) { placement.was_ready = true; });
}

// Before the key `data`, `update.makeRoom: false` declared shared storage.
void declare_shared_data(ClusterState& state) {
  for (const auto workloads = state.workloads; const auto& [name, record] : workloads) {
    if (had_data(record.spec) && !update_of(record.spec).make_room)
      state.workloads[name].spec.data = DataKind::Shared;
  }
}

void note_data_use(ClusterState& state, const Placement& placement) {
  const auto found = std::as_const(state).workloads.find(placement.workload);
  const InstanceStatus& status = placement.status;
  const bool has_exited = status.phase == Phase::Backoff || status.phase == Phase::Done;
  if (state.version < kRelease0_13 || found == state.workloads.end() ||
      !keeps_data(found->second.spec) || (status.pid == 0 && (!has_exited || status.cannot_start)))
    return;
  const WorkloadRecord& record = found->second;
  const IndexHome home{placement.node, placement.index.value_or(0)};
  const std::vector<UsedIndex>& used = record.roll.has_run_as;
  const auto at = std::ranges::lower_bound(used, UsedIndex{home.index}) - used.begin();
  if (record.spec.job) {
    if (!record.spec.on_every_node && (record.homes.empty() || record.homes.back() != home))
      add_home(state.workloads[placement.workload].homes, home);
  } else if (record.roll.open() && is_new(record, placement) && status.files.rejected == 0 &&
             placement.turn == status.files.turn &&
             !std::ranges::binary_search(used, UsedIndex{home.index})) {
    std::vector<UsedIndex>& edited = state.workloads[placement.workload].roll.has_run_as;
    edited.insert(edited.begin() + at, UsedIndex{home.index});
  }
}

void remember_deleted_data(ClusterState& state, const WorkloadRecord& record) {
  if (state.version < kRelease0_13 || !keeps_data(record.spec)) return;
  DeletedData left{present_homes(state, record), written_sources(record.spec), state.index};
  if (left.homes.empty()) return;
  std::ranges::sort(left.homes, std::greater(), &IndexHome::index);
  state.deleted_data.put(record.spec.name, std::move(left));
  const auto& all = state.deleted_data;
  if (all.size() <= kDeletedDataMax) return;
  const auto oldest = std::ranges::min_element(all, {}, [](auto& one) { return one.second.index; });
  state.deleted_data.erase(std::string(oldest->first));
}

void note_placed(ClusterState& state, Placement& placement) {
  const ClusterState& known = state;
  const auto before = known.placements.find(placement.replaces);
  if (known.version < kRelease0_11 || !placement.exclusive || before == known.placements.end())
    return;
  const auto node = known.nodes.find(before->second.node);
  if (node != known.nodes.end() && node->second.maintenance == Maintenance::Draining) {
    placement.drained_from = node->first;
  } else if (!before->second.was_ready && before->second.status.phase != Phase::Ready) {
    placement.drained_from = before->second.drained_from;
  }
}

void note_forgotten(ClusterState& state, InstanceId instance, WallTime at) {
  if (state.version < kRelease0_11) return;
  const Placement placement = std::as_const(state).placements.at(instance);
  remember_readiness(state, placement, at);
  if (!placement.exclusive || placement.lost) return;
  // The successor of an exclusive instance could not start before now, so its unready time starts
  // now.
  edit_placements(
      state, placements_of(state, placement.workload),
      [&](const Placement& one) {
        return one.instance > instance && one.status.pid == 0 && one.status.restarts == 0 &&
               one.status.phase != Phase::Backoff;
      },
      [&](Placement& one) { one.unready_since = at; });
}

void open_second_try(ClusterState& state, Placement& second, bool proven, WallTime at) {
  const ClusterState& known = state;
  const auto first = known.placements.find(second.replaces);
  if (known.version < kRelease0_11 || first == known.placements.end()) return;
  second.is_second = true;
  using Kind = SecondTry::Kind;
  Kind kind = first->second.was_ready ? Kind::Instance : proven ? Kind::Revision : Kind::Nothing;
  if (const auto turn = known.second_tries.find(second.replaces);
      turn != known.second_tries.end() && first->second.is_second)
    kind = turn->second.kind;
  state.second_tries.put(second.instance,
                         {second.replaces, second.workload, second.revision, first->second.node,
                          second.node, at, trouble_of(first->second.status), kind});
  if (known.second_tries.size() > kSecondTriesMax)
    state.second_tries.erase(InstanceId{known.second_tries.begin()->first});
}

// The successor of a failed start avoids its node. An exclusive one is a try that may yet fail.
void note_stopped(ClusterState& state, Placement& stopped, WallTime at) {
  const auto is_here = [&](const StartFailure& one) {
    return one.node == stopped.node && one.revision == stopped.revision && is_recent(one, at);
  };
  if (stopped.cause == Cause::StartFailed && !stopped.exclusive) {
    std::vector<StartFailure>& failures = state.workloads[stopped.workload].start_failures;
    if (std::ranges::none_of(failures, is_here))
      add_start_failure(failures, {stopped.node, stopped.revision, at, trouble_of(stopped.status)});
  }
  // A program may have written its data without ever being ready.
  if (stopped.cause == Cause::NewRevision && stopped.status.pid != 0 && stopped.index &&
      !has_served(stopped) &&
      class_of(std::as_const(state).workloads.at(stopped.workload).spec) == WorkloadClass::Local)
    add_home(state.workloads[stopped.workload].homes, {stopped.node, *stopped.index});
  if (!std::exchange(stopped.is_second, false)) return;
  if (SecondTry* tried = state.second_tries.edit(stopped.instance))
    tried->outcome = SecondTry::Outcome::Failed;
}

void add_start_failure(std::vector<StartFailure>& failures, StartFailure failure) {
  std::erase_if(failures, [&](const StartFailure& one) {
    return one.node == failure.node && one.revision == failure.revision;
  });
  failure.why = shortened(failure.why);
  failures.push_back(std::move(failure));
  if (failures.size() > kStartFailuresMax) failures.erase(failures.begin());
}

Applying::Said Applying::operator()(const KeepSecond& c) {
  const ClusterState& state = state_;
  const auto found = state.placements.find(c.instance);
  if (found == state.placements.end()) return gone(c.instance);
  if (!found->second.is_second) return about(found->second) + " is no second instance";
  const auto first = state.placements.find(found->second.replaces);
  const InstanceId original = first == state.placements.end() ? 0 : first->second.replaces;
  Placement& second = state_.placements[c.instance];
  second.is_second = false;
  // The first instance is about to stop. Take over its `replaces`, because the instance that it
  // replaced may come back.
  if (c.won && !second.exclusive && state.placements.contains(original)) second.replaces = original;
  if (!c.won) state_.second_tries.erase(c.instance);
  SecondTry* tried = state_.second_tries.edit(c.instance);
  if (tried == nullptr) return about(second) + " stays";
  tried->outcome = SecondTry::Outcome::Won;
  const SecondTry won = *tried;
  // An exclusive workload may have failed on several nodes in a row.
  for (auto one = state.second_tries.find(c.instance);
       c.blames_node && one != state.second_tries.end();) {
    if (one->second.from != second.node) blame_node(state_, one->second, at_);
    one = state.second_tries.find(one->second.first);
    if (one != state.second_tries.end() && one->second.outcome != SecondTry::Outcome::Failed) break;
  }
  return events_.announce("instance-healed", second,
                          {{"replaces", std::to_string(won.first)}, {"reason", won.why}});
}

}  // namespace muster::failover
