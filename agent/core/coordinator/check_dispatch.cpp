#include "agent/core/coordinator/check_dispatch.h"

#include <algorithm>

#include "health/checks/heartbeat.h"
#include "health/checks/repair_turns.h"
#include "health/checks/verdict.h"

namespace muster::agent {
namespace {

// The number of (check, node) pairs that one step scores: a few milliseconds of work.
constexpr std::size_t kPairsAtOnce = 50'000;
constexpr std::size_t kPairsPerCheck = 50;  // fixed cost of a check, in addition to its nodes
constexpr std::size_t kJudgedAtOnce = 4 * kChecksAtOnceMax;
constexpr std::size_t kVotesAtOnce = 5'000;
constexpr std::size_t kDeregisteredAtOnce = 64;
// The time that agents need to find a new coordinator and deliver the pings of heartbeat checks
// that arrived while there was none.
constexpr Duration kAwaitKeptPings = std::chrono::seconds(15);
constexpr Duration kTurnTakenWithin = std::chrono::seconds(5);
constexpr std::chrono::seconds kRewordedEvery{10};
constexpr std::chrono::milliseconds kRewordedEveryEach{10};  // for each (check, node) pair
constexpr std::size_t kSecretBytesMax = std::size_t{64} << 10;

template <class Entry>
auto* record_in(const Entry* entry) {
  return entry == nullptr ? nullptr : &entry->second;
}

std::optional<WallTime> deadline_of(const CheckRecord* record, const Zones& zones) {
  if (record == nullptr) return std::nullopt;
  return is_pinged(record->spec) ? health::ping_deadline(*record, zones)
                                 : deregistration_deadline(*record);
}

}  // namespace

void CheckDispatch::follow_check(const CheckRecord* was, const CheckRecord* is) {
  const CheckSpec& spec = (is != nullptr ? is : was)->spec;
  if (const auto due = deadline_of(was, options_.zones)) deadlines_.erase({*due, spec.name});
  if (const auto due = deadline_of(is, options_.zones)) deadlines_.emplace(*due, spec.name);
  if (was != nullptr && is != nullptr && was->spec == is->spec && was->planned == is->planned)
    return void(to_judge_.insert(spec.name));
  for (const TimeSpan& span : was != nullptr ? was->planned : TimeSpans())
    downtime_ends_.erase({span.until, spec.name});
  for (const TimeSpan& span : is != nullptr ? is->planned : TimeSpans()) {
    if (span.until > wall_) downtime_ends_.emplace(span.until, spec.name);
  }
  to_assign_.insert(spec.name);
  if (!spec.workload.empty()) workloads_to_sync_.insert(spec.workload);
}

void CheckDispatch::follow(const ClusterState& state) {
  if (std::exchange(followed_, state.index) == state.index) return;
  state.checks.changes_since(checks_, [&](const auto* was, const auto* is) {
    follow_check(record_in(was), record_in(is));
  });
  checks_ = state.checks;
  // Most clusters have no checks, and then `choice_` need not track the nodes.
  bool changed = !checks_.empty() && choice_.follow(state);
  state.secrets.changes_since(secrets_,
                              [&](const auto* /*was*/, const auto* /*is*/) { changed = true; });
  secrets_ = state.secrets;
  if (changed) revisit_all();
  state.workloads.changes_since(workloads_, [&](const auto* was, const auto* is) {
    for (const WorkloadRecord* record : {record_in(was), record_in(is)}) {
      if (record != nullptr && !record->spec.external.empty())
        workloads_to_sync_.insert(record->spec.name);
    }
  });
  workloads_ = state.workloads;
}

void CheckDispatch::follow_downtimes(WallTime wall) {
  if (wall < wall_) {  // the clock was set back, so downtime may end a second time
    for (const auto& [name, record] : checks_) {
      for (const TimeSpan& span : record.planned) {
        if (span.until <= wall || span.until > wall_) continue;
        downtime_ends_.emplace(span.until, name);
        to_assign_.insert(name);
      }
    }
  }
  wall_ = wall;
  while (!downtime_ends_.empty() && downtime_ends_.begin()->first <= wall)
    to_assign_.insert(downtime_ends_.extract(downtime_ends_.begin()).value().second);
}

std::uint64_t CheckDispatch::stamp_of(const CheckSpec& spec) const {
  const CheckRecord& record = checks_.at(spec.name);
  std::uint64_t stamp = record.version;
  for (const TimeSpan& span : record.planned) {
    for (const WallTime edge : {span.from, span.until})
      stamp = fnv1a64(std::to_string(edge.time_since_epoch().count()), stamp);
    if (span.until <= wall_) stamp = fnv1a64("ended", stamp);
  }
  for (const std::string& name : secrets_of(spec.probe)) {
    const auto secret = secrets_.find(name);
    if (secret != secrets_.end())
      stamp = fnv1a64(std::to_string(secret->second.versions.back().version), stamp);
  }
  return stamp;
}

CheckOrder CheckDispatch::order_of(const CheckSpec& spec) const {
  CheckOrder order{spec, stamp_of(spec), {}, checks_.at(spec.name).planned, bool(spec.on_failure)};
  for (const std::string& name : secrets_of(spec.probe)) {
    const auto secret = secrets_.find(name);
    if (secret == secrets_.end() || !options_.sends_secrets) continue;
    // If a secret is omitted, the check's state becomes unknown, with a message that names the
    // secret.
    const Blob value =
        options_.vault.secret(name, secret->second.versions.back()).value_or(nullptr);
    if (value && value->size() <= kSecretBytesMax) order.secrets.emplace(name, *value);
  }
  return order;
}

CheckOrders& CheckDispatch::outbox_of(StreamId stream) {
  CheckOrders& orders = outbox_[stream];
  // The limit makes the orders fit into one frame. An order may have 2,000 list elements and 2 MiB
  // of secrets, and a frame holds 200,000 list elements and 64 MiB.
  constexpr std::size_t kOrdersAtOnce = 24;
  if (orders.run.size() == kOrdersAtOnce ||
      orders.stop.size() + orders.repair.size() + orders.repair_if_dead.size() == kChecksAtOnceMax)
    effects_.emplace_back(SendFrame{stream, std::exchange(orders, {})});
  return orders;
}

void CheckDispatch::assign(const std::string& name) {
  const auto record = checks_.find(name);
  const bool exists = record != checks_.end();
  const std::vector<health::Checker> chosen =
      exists ? choice_.choose(record->second.spec) : std::vector<health::Checker>();
  std::vector<NodeName> dropped;
  each_observation(observations_, name, [&](NodeName node, const CheckObservation& /*seen*/) {
    if (!std::ranges::binary_search(chosen, node, {}, &health::Checker::node))
      dropped.push_back(std::move(node));
  });
  for (const NodeName& node : dropped) {
    observations_.erase(observation_key(name, node));
    if (const StreamId stream = sessions_.stream_of(node)) outbox_of(stream).stop.push_back(name);
  }
  if (!exists) return;
  const CheckSpec& spec = record->second.spec;
  const std::uint64_t stamp = stamp_of(spec);
  bool changed = !dropped.empty() || chosen.empty();
  for (const auto& [node, absent] : chosen) {
    const std::string key = observation_key(name, node);
    const auto known = observations_.find(key);
    const bool is_current = known != observations_.end() && known->second.report.stamp == stamp &&
                            known->second.absent == absent;
    if (!is_current) observations_.put(key, {.report = {.stamp = stamp}, .absent = absent});
    changed = changed || !is_current;
    const StreamId stream = sessions_.stream_of(node);
    if (stream == 0 || observations_.at(key).ordered_on == stream) continue;
    observations_.edit(key)->ordered_on = stream;
    // A check that a client has registered keeps running on a node that is down. If it were
    // stopped, a TTL check would lose its last update, and its client may not send another for a
    // long time.
    absent && !spec.registered ? outbox_of(stream).stop.push_back(name)
                               : outbox_of(stream).run.push_back(order_of(spec));
  }
  if (changed) to_judge_.insert(name);
}

// A message may change with every run, so messages are written at a rate that is limited for the
// whole cluster.
void CheckDispatch::follow_message(const CheckRecord& record, const NodeName& node,
                                   CheckObservation& seen) {
  const CheckReport& report = seen.report;
  const auto vote = std::ranges::lower_bound(record.votes, node, {}, &CheckVote::node);
  if (vote == record.votes.end() || vote->node != node || vote->state == CheckState::Passing ||
      vote->state != report.state || vote->message == report.message)
    return;
  const WallTime::duration pause = std::max<WallTime::duration>(
      kRewordedEvery, kRewordedEveryEach * static_cast<std::int64_t>(observations_.size()));
  if (std::chrono::abs(report.ran_at - seen.reworded_at) < pause) return;
  seen.reworded_at = report.ran_at;
  to_judge_.insert(record.spec.name);
  to_reword_.insert(record.spec.name);
}

void CheckDispatch::on_reports(StreamId stream, const NodeName& node, const CheckReports& reports,
                               WallTime wall) {
  for (const CheckReport& report : reports.items) {
    // A new coordinator may get a report before it has assigned the check. The assignment requests
    // a new report.
    if (followed_ == 0 || to_assign_.contains(report.name)) continue;
    CheckObservation* seen = observations_.edit(observation_key(report.name, node));
    if (seen == nullptr) outbox_of(stream).stop.push_back(report.name);
    if (seen == nullptr || seen->absent || seen->report.stamp != report.stamp) continue;
    const CheckReport before = std::exchange(seen->report, report);
    seen->report.name = std::string();
    if (report.wants_repair) {
      repairs_asked_.emplace_back(report.name, node);
    } else {
      seen->turn_ends = {};
    }
    if (before.decided != report.decided || before.state != report.state)
      seen->since =
          wall - std::chrono::floor<WallTime::duration>(std::max(report.age, Duration{0}));
    if (before.decided != report.decided || before.state != report.state ||
        before.action != report.action)
      to_judge_.insert(report.name);
    const auto record = checks_.find(report.name);
    if (record != checks_.end()) follow_message(record->second, node, *seen);
    if (const auto due =
            record == checks_.end() ? std::nullopt : deregistration_deadline(record->second))
      deadlines_.emplace(*due, report.name);
  }
}

// A node that gets no answer asks again after its next failed run.
void CheckDispatch::answer_repairs(const ClusterState& state, WallAnchor now) {
  for (const auto& [name, node] : std::exchange(repairs_asked_, {})) {
    const auto record = checks_.find(name);
    const std::string key = observation_key(name, node);
    const StreamId stream = sessions_.stream_of(node);
    if (record == checks_.end() || !observations_.contains(key) || stream == 0) continue;
    switch (health::turn_of(state, observations_, record->second, node, now)) {
      case health::RepairTurn::Wait: break;
      case health::RepairTurn::IfDead: outbox_of(stream).repair_if_dead.push_back(name); break;
      case health::RepairTurn::Granted:
        observations_.edit(key)->turn_ends = now.at + kTurnTakenWithin;
        outbox_of(stream).repair.push_back(name);
        break;
    }
  }
}

void CheckDispatch::step(const ClusterState& state, WallTime wall, Instant now) {
  follow_downtimes(wall);
  follow(state);
  if (takeover_.began == WallTime{}) {
    takeover_.began = wall;
    takeover_.awaits_pings_until = now + kAwaitKeptPings;
  }
  if (now >= takeover_.awaits_pings_until) {
    takeover_.awaits_pings_until = kNever;
    to_judge_.merge(takeover_.awaiting_pings);
    takeover_.awaiting_pings.clear();
  }
  if ((!to_assign_.empty() || revisit_.left != 0) && pacer_.is_due(now)) {
    std::size_t budget =
        std::max<std::size_t>(kPairsAtOnce / (choice_.nodes() + kPairsPerCheck), 1);
    for (; budget != 0 && !to_assign_.empty(); --budget)
      assign(to_assign_.extract(to_assign_.begin()).value());
    if (checks_.empty()) revisit_.left = 0;
    for (; budget != 0 && revisit_.left != 0; --budget, --revisit_.left) {
      const auto next = checks_.lower_bound(revisit_.from);
      const std::string& name = (next != checks_.end() ? next : checks_.begin())->first;
      revisit_.from = name + '\0';
      assign(name);
    }
    if (budget == 0) pacer_.on_work(now, std::chrono::milliseconds(1));
  }
  answer_repairs(state, {now, wall});
  for (auto& [stream, orders] : std::exchange(outbox_, {}))
    effects_.emplace_back(SendFrame{stream, std::move(orders)});
  while (!deadlines_.empty() && deadlines_.begin()->first <= wall) {
    std::string name = deadlines_.extract(deadlines_.begin()).value().second;
    (checks_.at(name).spec.registered ? overdue_ : to_judge_).insert(std::move(name));
  }
  // Wait for at most a minute, because the wall clock may be set in the meantime.
  next_deadline_ = kNever;
  for (const auto* times : {&deadlines_, &downtime_ends_}) {
    if (times->empty()) continue;
    const auto wait =
        std::min<WallTime::duration>(times->begin()->first - wall, std::chrono::minutes(1));
    next_deadline_ = std::min<Instant>(next_deadline_, now + wait);
  }
}

void CheckDispatch::add_endpoint_checks(const ClusterState& state, const std::string& workload,
                                        std::vector<CommandBody>& out) const {
  const auto record = state.workloads.find(workload);
  const std::vector<CheckSpec> wanted = record == state.workloads.end()
                                            ? std::vector<CheckSpec>()
                                            : endpoint_checks(record->second.spec);
  const std::string prefix = workload + "@";
  for (auto at = checks_.lower_bound(prefix); at != checks_.end() && at->first.starts_with(prefix);
       ++at) {
    if (std::ranges::count(wanted, at->first, &CheckSpec::name) == 0)
      out.emplace_back(DeleteCheck{at->first});
  }
  for (const CheckSpec& spec : wanted) {
    const auto known = checks_.find(spec.name);
    if (known == checks_.end() || known->second.spec != spec) out.emplace_back(PutCheck{spec});
  }
}

bool CheckDispatch::may_have_kept_ping(const CheckRecord& record) const {
  return takeover_.awaits_pings_until != kNever && is_pinged(record.spec) &&
         std::max(record.pinged_at, record.applied_at) < takeover_.began;
}

std::vector<CommandBody> CheckDispatch::take_changes(const ClusterState& state, WallTime wall) {
  follow_downtimes(wall);
  std::vector<CommandBody> commands;
  workloads_synced_.clear();
  while (!workloads_to_sync_.empty() && commands.size() < kChecksAtOnceMax) {
    add_endpoint_checks(state,
                        workloads_synced_.emplace_back(
                            workloads_to_sync_.extract(workloads_to_sync_.begin()).value()),
                        commands);
  }
  const TimeSpan unwatched{
      takeover_.began - std::chrono::ceil<WallTime::duration>(takeover_.unwatched),
      takeover_.began};
  ChangeChecks changes;
  std::size_t votes = 0;
  for (std::size_t judged = 0; !to_judge_.empty() && judged < kJudgedAtOnce && votes < kVotesAtOnce;
       ++judged) {
    const std::string name = to_judge_.extract(to_judge_.begin()).value();
    const bool rewords = to_reword_.erase(name) != 0;
    const auto record = checks_.find(name);
    // A check that is not assigned yet has no observations. It is evaluated when it has some.
    if (record == checks_.end() || to_assign_.contains(record->first)) continue;
    // The check is judged again when these have changed its record.
    if (std::vector past =
            health::unreported_outages(record->second, observations_, unwatched, wall);
        !past.empty() && state.version >= kRelease0_13) {
      past.resize(std::min(past.size(), 2 * kCheckOutagesMax));
      commands.emplace_back(ChangeChecks{std::move(past)});
      continue;
    }
    std::optional<CheckChange> change =
        health::judge_check(record->second, observations_, wall, rewords, options_.zones);
    if (!change) continue;
    if (change->state == CheckState::Failing && may_have_kept_ping(record->second)) {
      takeover_.awaiting_pings.insert(name);
      continue;
    }
    votes += change->votes.size();
    changes.changes.push_back(std::move(*change));
    if (changes.changes.size() == kChecksAtOnceMax)
      commands.emplace_back(std::exchange(changes, {}));
  }
  if (!changes.changes.empty()) commands.emplace_back(std::move(changes));
  // This comes after the state changes, so that a check that has just recovered keeps its service.
  for (std::size_t taken = 0; !overdue_.empty() && taken < kDeregisteredAtOnce; ++taken) {
    const auto record = checks_.find(overdue_.extract(overdue_.begin()).value());
    if (record == checks_.end() || !record->second.spec.registered) continue;
    const CheckRegistration& check = *record->second.spec.registered;
    // The check may have recovered while there was no coordinator. If it has not, on_reports()
    // schedules the deregistration again.
    const auto seen = observations_.find(observation_key(record->first, check.node));
    if (seen == observations_.end() || !seen->second.report.decided ||
        seen->second.report.state != CheckState::Failing)
      continue;
    commands.emplace_back(DeregisterService{check.node, check.service_id, record->first});
  }
  return commands;
}

void CheckDispatch::on_batch_failed() {
  workloads_to_sync_.insert(workloads_synced_.begin(), workloads_synced_.end());
  for (const auto& [name, record] : checks_) {
    to_judge_.insert(name);
    if (const auto due = deregistration_deadline(record)) deadlines_.emplace(*due, name);
  }
}

Instant CheckDispatch::deadline() const {
  const bool has_work = !to_assign_.empty() || revisit_.left != 0;
  return std::min({has_work ? pacer_.deadline() : kNever, next_deadline_,
                   takeover_.awaiting_pings.empty() ? kNever : takeover_.awaits_pings_until});
}

}  // namespace muster::agent
