#include "agent/core/coordinator/coordinator.h"

#include <algorithm>
#include <utility>

#include "agent/core/coordinator/agent_pacing.h"
#include "agent/core/coordinator/settings_rollout.h"
#include "agent/core/state_size.h"
#include "alerting/rules.h"
#include "failover/leases/lease.h"
#include "failover/removal.h"
#include "identity/clock.h"

namespace muster::agent {

namespace {

// Making a batch glances at every node, and N nodes have news N times as often. So a millisecond
// lies between two batches for so many nodes, and that work keeps its share of the time at any
// size.
constexpr std::size_t kNodesPerPause = 200;
constexpr std::size_t kWatchedPerPause = 50;  // likewise, nodes that may need a verdict
// A plan looks at so many workloads that have no instance, and pauses a millisecond for so many.
constexpr std::size_t kIdleWorkloadsMax = 500;
constexpr std::size_t kIdleWorkloadsPerPause = 25;
// Of those workloads and nodes: one that fits nowhere is tried on every node.
constexpr std::size_t kIdlePairsMax = 500'000;
constexpr std::size_t kInstancesPerPause = 1000;  // likewise, that a plan has read
constexpr std::size_t kPlannedCommandsMax = 500;
constexpr Duration kCrowdPauseMax = std::chrono::milliseconds(400);
constexpr Duration kClocksHeardWithin = std::chrono::seconds(2);  // of the other masters
constexpr std::chrono::seconds kClockSetMin{2};  // less is what time services do, or a busy machine

}  // namespace

Coordinator::Coordinator(CoordinatorOptions options, NodeName self, std::string cluster)
    : options_(std::move(options)),
      self_(std::move(self)),
      evidence_(std::move(cluster)),
      sessions_(options_, self_, sightings_, effects_,
                {.on_registered =
                     [this](StreamId stream, const NodeName& node,
                            const rpc::Register& registration, Instant now) {
                       if (term_->granting) term_->granting->on_heard(node, now);
                       term_->updates.on_registered(stream, registration);
                       evidence_.on_registered(node, registration.last_seen, sightings_, now);
                       term_->checks.on_registered();
                       term_->clients.on_registered(node, registration);
                       term_->drains.forget(node);
                       term_->witnesses.on_alive(node);
                       dirty_ = true;
                     },
                 .on_closed = [this](StreamId stream,
                                     const NodeName& node) { on_stream_closed(stream, node); }}),
      verdicts_(options_, self_, sightings_, sessions_) {}

// --- the role ---

void Coordinator::begin(std::uint64_t term, const std::string& why, Instant now, bool handed_over) {
  term_.emplace(options_, self_, sessions_, sightings_, effects_, now);
  const Duration leaderless =
      std::chrono::round<std::chrono::seconds>(now - evidence_.watched_until());
  term_->announcement =
      CoordinatorElected{self_, term, why, handed_over,
                         leaderless >= alerting::kLeaderlessFor ? leaderless : Duration{0}};
  term_->checks.set_unwatched(leaderless);
  dirty_ = true;
  not_before_ = now;
  notes_.clear();
  verdicts_.begin(now);
  for (const NodeName& node : verdicts_.suspected()) term_->witnesses.on_suspected(node);
  sessions_.begin(term, now);
}

void Coordinator::end() {
  if (!term_) return;
  term_.reset();
  waits_.reset();
  sessions_.end();
}

// --- what it decides from ---

void Coordinator::on_sighting(const NodeName& node, const Sighting& sighting) {
  sightings_[node] = sighting;
  if (sighting.state != gossip::MemberState::Alive)
    evidence_.on_silent_since(node, sighting.silent_since);
  verdicts_.on_sighting(node, sighting);
  if (seen_alive(sightings_, node) == nullptr) sessions_.give_up(node);
  dirty_ = true;
  if (term_ && sighting.state == gossip::MemberState::Alive) term_->witnesses.on_alive(node);
  if (term_ && sighting.state == gossip::MemberState::Suspect) term_->witnesses.on_suspected(node);
}

void Coordinator::forget_after(Duration time, Instant now) {
  options_.forget_after = time;
  verdicts_.schedule_forgetting(now);
}

void Coordinator::set_brakes(const Brakes& brakes) {
  options_.brakes = brakes;
  dirty_ = true;
}

void Coordinator::set_decision_log_size(std::uint32_t bytes) {
  options_.decision_log_size = bytes;
  dirty_ = true;
}

void Coordinator::suspend_planner(bool suspended) {
  planner_suspended_ = suspended;
  dirty_ = true;
}

void Coordinator::note(CommandBody body) {
  notes_.push_back(std::move(body));
  dirty_ = true;
}

void Coordinator::on_confirmed(bool leads) {
  if (term_ && term_->granting) term_->granting->on_confirmed(leads);
}

void Coordinator::on_state(const ClusterState& state) {
  if (!term_) return;
  dirty_ = true;
  term_->sampling.on_change();
  term_->clients.on_state(state);
  sessions_.follow_labels(state);
  push_assignments(state);
  sessions_.confirm_shutdown_notices(state);
  if (term_->granting) term_->granting->on_state(state);
}

void Coordinator::push_assignments(const ClusterState& state) {
  state_version_ = state.version;
  nodes_ = state.nodes.size();
  term_->updates.push_assignments(state);
}

void Coordinator::on_batch_failed(std::uint64_t batch) {
  if (term_ && term_->proposed && term_->proposed->batch == batch) term_->proposed->failed = true;
}

void Coordinator::on_batch_done(std::uint64_t batch) {
  if (!term_ || !term_->proposed || term_->proposed->batch != batch) return;
  const Proposed done = *std::exchange(term_->proposed, std::nullopt);
  sessions_.on_batch_done(batch, done.failed);
  if (!done.failed) {
    if (done.announces) term_->announcement.reset();
    if (done.first_event != 0) term_->commit = NoteCommit{done.first_event};
    return;
  }
  term_->fitness.on_batch_failed();
  term_->checks.on_batch_failed();
  term_->outages.on_batch_failed();
  notes_.insert(notes_.begin(), done.notes.begin(), done.notes.end());
  not_before_ = done.at + options_.retry;
  dirty_ = true;
}

// --- one step ---

void Coordinator::grant_leases(const ClusterState& state, Instant now) {
  if (!term_->granting) {
    term_->granting.emplace(state, self_, sessions_.term(), options_.own_lease, now);
    for (const auto& [stream, agent] : sessions_.all()) {
      if (agent.registered) term_->granting->on_heard(agent.node, now);
    }
    term_->granting->expect_others_by(now + time_to_register(state.nodes.size()));
  }
  failover::LeaseGrantor& granting = *term_->granting;
  for (auto& [stream, answer] : granting.take_answers(state, now))
    effects_.emplace_back(SendFrame{stream, std::move(answer)});
  if (granting.take_confirmation_request()) effects_.emplace_back(ConfirmLead{});
  // Its leased instances are paused or have ended, however well membership sees it: they go
  // elsewhere at once.
  for (const NodeName& node : granting.take_lapsed(now, verdicts_.grace_until())) {
    sessions_.disconnect(node, "agent " + node + " renews no lease");
    verdicts_.on_lease_lapsed(node, now);
    dirty_ = true;
  }
  for (const NodeName& node : granting.take_overdue())
    term_->witnesses.ask_masters(state, node, now);
}

WallTime Coordinator::time(const ClusterState& state, WallTime own, Instant now) {
  if (!term_) return own;
  const bool was_confirmed = term_->clock.is_confirmed();
  const WallTime time =
      term_->clock.follow(own, sessions_.master_clocks(state, now), state.masters.size(), now);
  dirty_ = dirty_ || term_->clock.is_confirmed() != was_confirmed;
  return time;
}

bool Coordinator::awaits_clocks(const ClusterState& state, Instant now) const {
  return !term_->clock.is_confirmed() && state.masters.size() > 1 &&
         now < term_->began + kClocksHeardWithin;
}

void Coordinator::follow_clock(WallTime wall, Instant now) {
  if (term_->scheduler && std::chrono::abs(wall - term_->steady.wall_at(now)) < kClockSetMin)
    return;
  term_->clock_set = term_->scheduler.has_value();
  term_->steady = {now, wall};
  term_->scheduler.emplace(options_.zones);
  dirty_ = true;
}

// Most masters, or most nodes, have said much the same time.
bool Coordinator::is_clock_believed(const ClusterState& state, WallTime wall, Instant now) const {
  std::size_t masters = 1;
  std::size_t nodes = 1;
  for (const ClockReading& one : sessions_.clocks({now, wall})) {
    if (identity::clocks_differ(one.there, one.here)) continue;
    masters += state.masters.contains(one.node);
    ++nodes;
  }
  return 2 * masters > state.masters.size() || 2 * nodes > state.nodes.size();
}

void Coordinator::sample(const ClusterState& state, Instant now) {
  const auto traffic = [&](const Placement& instance, const Measure& measure) {
    return term_->clients.measure(instance.workload, instance.instance, measure, now);
  };
  std::optional<failover::Sampling::Evaluation> look =
      term_->sampling.evaluate(state, now, traffic);
  if (!look) return;
  for (CommandBody& command : look->commands) note(std::move(command));
  dirty_ = dirty_ || look->gated;
  term_->updates.push_samples_wanted();
}

failover::Plan Coordinator::timed_plan(const ClusterState& state, WallTime wall, bool doubted) {
  const std::string doubt =
      !doubted ? ""
               : "no run begins: most masters do not confirm the clock of coordinator " + self_ +
                     "; set it, or `muster masters transfer`";
  failover::Plan plan = term_->scheduler->plan(state, wall, doubt);
  failover::Removals removals = failover::removals(state, wall);
  std::move(removals.commands.begin(), removals.commands.end(), std::back_inserter(plan.commands));
  plan.wake_at(removals.again);
  sessions_.dismiss(removals.dismissed);
  return plan;
}

void Coordinator::add_plan(CommandBatch& batch, Instant now) {
  const bool awaits = awaits_clocks(batch.scratch(), now);
  const bool doubted = awaits || (!term_->clock.is_confirmed() && !batch.scratch().jobs.empty() &&
                                  !is_clock_believed(batch.scratch(), batch.at(), now));
  failover::Plan timed = timed_plan(batch.scratch(), batch.at(), doubted);
  batch.add_all(std::move(timed.commands));
  const auto wall_at = [&](Instant time) { return batch.at() + failover::in_ms(time - now); };
  const auto lease_ends = [&](const Placement& copy) {
    return wall_at(
        std::max({term_->granting->table().held_until(copy), verdicts_.grace_until(), now}));
  };
  term_->silent = verdicts_.silent(now);
  term_->silent.insert(term_->witnesses.missed().begin(), term_->witnesses.missed().end());
  const failover::PlanContext beside{
      .brakes = options_.brakes,
      .suspected = verdicts_.suspected(),
      .version = written_for_,
      .began = term_->steady.wall,
      .clock_set = term_->clock_set,
      .unheard = verdicts_.unheard(),
      .readings = &term_->sampling.readings(),
      .clock_doubted = doubted,
      .silent = term_->silent,
      .lease_ends = lease_ends,
      .registered_at =
          [&](const NodeName& node) {
            const AgentSession* agent = sessions_.of_node(node);
            return wall_at(agent != nullptr ? agent->registered_at : now);
          },
      .reports_by =
          [&](const WorkloadSpec& spec) {
            const Instant by = term_->granting->table().reports_by(batch.scratch(), spec);
            return by == Instant{} ? WallTime{} : wall_at(by);
          },
      .is_gone =
          [&](const NodeName& node, InstanceId instance) {
            return sessions_.is_gone(batch.scratch(), node, instance);
          },
      .preflight =
          [&](const NodeName& node, const WorkloadRecord& record) {
            return term_->fitness.preflight_result(node, record);
          },
      .why_canary_failed =
          [&failed = term_->clients.traffic().failed_canaries()](const WorkloadRecord& record) {
            const auto found = failed.find(record.spec.name);
            const bool has_failed =
                found != failed.end() && found->second.revision == record.revision;
            return has_failed ? found->second.why : "";
          },
      .awaits_first_answer =
          [&](const Placement& one) { return term_->clients.traffic().awaits_first_answer(one); },
      .idle_max = std::min(kIdleWorkloadsMax, kIdlePairsMax / (nodes_ + 1)),
      .commands_max = kPlannedCommandsMax,
      .on_workload = options_.abort_recorder.set_workload};
  failover::Plan plan = term_->planner.plan(batch.scratch(), batch.at(), beside);
  batch.add_all(std::move(plan.commands));
  plan.waits.merge(timed.waits);
  plan.wake_at(timed.again);
  Waits waits = term_->planner.parked();
  const std::size_t pause_ms = std::min(waits.size(), kIdleWorkloadsMax) / kIdleWorkloadsPerPause +
                               term_->planner.instances_read() / kInstancesPerPause;
  pacer_.on_work(now, std::chrono::milliseconds(pause_ms));
  for (auto& [workload, why] : plan.waits) {
    const auto known = waits.find(workload);
    if (known == waits.end() || known->second != why) waits.put(workload, std::move(why));
  }
  waits_ = std::make_shared<const Waits>(std::move(waits));
  dirty_ = dirty_ || plan.incomplete;
  term_->updates.push_preflights(batch.scratch(), plan.preflights);
  plan_check_ = std::min(batch.again(), awaits ? term_->began + kClocksHeardWithin : kNever);
  if (plan.again <= batch.at()) return;
  // The wall clock may be set meanwhile.
  const auto wait = std::min<WallTime::duration>(plan.again - batch.at(), std::chrono::minutes(1));
  plan_check_ = std::min(plan_check_, now + wait);
}

// The commands of batch last_batch_.
std::vector<Command> Coordinator::decide(const ClusterState& state, WallTime wall, Instant now) {
  CommandBatch batch(state, wall, written_for_, term_->granting->table(), now);
  if (term_->announcement) batch.add(*term_->announcement);
  verdicts_.follow(state);
  batch.add_all(verdicts_.take_verdicts(batch.scratch(), term_->witnesses, now));
  for (NodeName& node : verdicts_.forgettable(batch.scratch(), wall))
    batch.add(ForgetNode{std::move(node)});
  not_before_ = now + std::chrono::milliseconds(state.nodes.size() / kNodesPerPause +
                                                verdicts_.watched() / kWatchedPerPause);
  const std::vector<StreamId> admitted = sessions_.add_registrations(batch, last_batch_);
  for (const StreamId stream : admitted) {
    term_->updates.on_admitting(stream);
    term_->fitness.on_admitting(sessions_.registered_on(stream));
    not_before_ = std::max(not_before_, now + options_.pause);
  }
  // A batch looks at every node, so while thousands register each batch shall take many of them.
  if (now < sessions_.burst_until() && !admitted.empty() &&
      admitted.size() < AgentSessions::kAdmittedPerBatch)
    pause_until(now + std::min(reconnect_wait(sightings_.size()) / 4, kCrowdPauseMax));
  sessions_.add_shutdown_notices(batch);
  batch.add_all(verdicts_.take_cut_offs(batch.scratch(), now));
  batch.add_all(term_->fitness.take_changes(batch.scratch(), wall));
  sessions_.add_reports(batch);
  batch.add_all(term_->outages.take_changes(state, batch.scratch(), term_->clients.outages(),
                                            evidence_.at({now, wall}, term_->began, sessions_)));
  batch.add_all(notes_);
  if (state.decision_log_size != options_.decision_log_size)
    batch.add(ResizeDecisionLog{options_.decision_log_size});
  if (term_->checks.may_have_changes())
    batch.add_all(term_->checks.take_changes(batch.scratch(), wall));
  dirty_ = term_->checks.may_have_changes() || term_->outages.has_more() ||
           admitted.size() == AgentSessions::kAdmittedPerBatch;
  if (planner_suspended_) return batch.take();
  if (auto next = next_settings_step(batch.scratch(), sessions_, options_.read_layers, self_, wall))
    batch.add(std::move(*next));
  add_plan(batch, now);
  return batch.take();
}

void Coordinator::step(const ClusterState& state, WallTime wall, Instant now) {
  if (!term_) return;
  Term& term = *term_;
  sessions_.tick(now);
  // The first plan reads every workload, so with many it gets a turn of its own.
  if (!term.granting && size_of(state) > kLargeState) pacer_.on_work(now, options_.pause);
  grant_leases(state, now);
  term.updates.push_services(state, now);
  term.drains.step(state, now);
  term.updates.push_config_items(state, wall, now);
  term.updates.push_prefetches(state, now);
  term.checks.step(state, wall, now);
  dirty_ = dirty_ || term_->checks.may_have_changes();
  follow_clock(wall, now);
  dirty_ = term.clients.step(state, wall, now) || dirty_;
  sample(state, now);
  if (term.commit && term.commit->last == 0)
    term.commit = NoteCommit{term.commit->first, state.next_event - 1, wall};
  dirty_ = term.witnesses.step(state, verdicts_.grace_until(), now) || dirty_;
  dirty_ = verdicts_.tick(state, wall, now) || dirty_;
  if (now >= plan_check_) {
    plan_check_ = kNever;
    dirty_ = true;
  }
  if (!pacer_.is_due(now) || term.proposed || !dirty_ || now < not_before_) return;
  dirty_ = false;
  const std::uint64_t id = ++last_batch_;
  std::vector<Command> commands = decide(state, wall, now);
  term.proposed = Proposed{id, now, term.announcement.has_value(), std::exchange(notes_, {})};
  if (commands.empty()) {
    // Nothing to commit: whoever was to be admitted by this batch is in already.
    on_batch_done(id);
    push_assignments(state);
    return;
  }
  const bool decides = std::any_of(commands.begin(), commands.end(), [](const Command& one) {
    return holds_alternative<PlaceInstance>(one.body) || holds_alternative<Activate>(one.body);
  });
  if (decides) term.proposed->first_event = state.next_event;
  if (const auto commit = std::exchange(term.commit, std::nullopt)) {
    commands.insert(commands.begin(),
                    Command{.body = *commit, .at = wall, .version = written_for_});
  }
  effects_.emplace_back(ProposeBatch{id, std::move(commands)});
}

Instant Coordinator::deadline() const {
  if (!term_) return kNever;
  const Instant checks =
      std::min({sessions_.deadline(), verdicts_.deadline(), plan_check_,
                term_->granting ? term_->granting->deadline() : kNever, term_->updates.deadline(),
                term_->sampling.deadline(), term_->checks.deadline(), term_->witnesses.deadline(),
                term_->clients.deadline(), term_->drains.deadline()});
  return dirty_ && !term_->proposed ? std::min(std::max(not_before_, pacer_.deadline()), checks)
                                    : checks;
}

std::vector<CoordinatorEffect> Coordinator::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::agent
