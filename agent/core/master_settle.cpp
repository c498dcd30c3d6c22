// The part of Master that carries decisions from one of its cores to the next.
#include <algorithm>
#include <cstdio>
#include <utility>

#include "agent/api/command_kinds.h"
#include "agent/core/common_version.h"
#include "agent/core/master.h"
#include "base/overloaded.h"
#include "failover/consensus/state_check.h"
#include "failover/state/commands.h"

namespace muster::agent {
namespace {

// The journal has the coordinator's decisions. Pre: `command` has made the newest event.
std::optional<Notice> notice_of_decision(const Command& command, const ClusterState& state) {
  const auto is = [&]<class... Kinds>() {
    return (std::holds_alternative<Kinds>(command.body) || ...);
  };
  if (!is.operator()<PlaceInstance, StopInstance, Activate, SetBrake>()) return std::nullopt;
  // An exclusive copy's is followed by those of the copies that it ends.
  const bool places = is.operator()<PlaceInstance>();
  const auto event =
      std::find_if(state.events.rbegin(), state.events.rend(),
                   [&](const EventRecord& one) { return !places || one.kind == "placed"; });
  if (event == state.events.rend()) return std::nullopt;
  return Notice{event->kind == "brake-engaged" ? Level::Warning : Level::Info,
                "decided: " + event->text(),
                {.workload = event->workload()}};
}

}  // namespace

// In this order until nobody has anything left to say: what consensus agreed on is applied, the
// coordinator decides on the new state and proposes, consensus takes the proposal.
void Master::settle(Instant now) {
  bool proposed = false;
  do {
    drain_links(now);
    publish_facts();
    follow_document();
    if (std::exchange(state_changed_, false)) {
      coordinator_.on_state(*state_);
      if (coordinating_) evaluate_alerts(now);
    }
    proposed = step_alerts(now);
    step_electorate(now);
    step_rotation(now);
    look_at_keys(now);
    expire_leases(now);
    coordinator_.write_for(common_version(*state_, electorate_.masters()).version);
    coordinator_.step(*state_, wall_.wall_at(now), now);
  } while (drain_coordinator(now) || drain_engine(now) || state_changed_ || proposed);
  drain_links(now);
}

bool Master::drain_engine(Instant now) {
  std::vector<failover::RaftEffect> effects = engine_->take_effects();
  for (failover::RaftEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](failover::SaveVote& vote) {
                     disk_.asked(vote.ticket, now);
                     emit(vote);
                   },
                   [&](failover::AppendLog& append) {
                     disk_.asked(append.ticket, now);
                     emit(std::move(append));
                   },
                   [&](failover::PutSnapshot& put) { emit(std::move(put)); },
                   [&](failover::ReadReady& ready) { on(ready, now); },
                   [&](failover::SendRaft& message) {
                     links_.send(electorate_.name_of(message.to), std::move(message.message), now);
                   },
                   [&](failover::Applied& applied) { on(applied, now); },
                   [&](failover::Restore& restore) { on(restore, now); },
                   [&](failover::RoleChanged& role) { on(role, now); },
                   [&](failover::ConfigurationChanged&) { refresh_electorate(); },
                   [&](auto& other) { on(other); },
               },
               effect);
  }
  return !effects.empty();
}

void Master::on(const failover::EngineFailed& stopped) {
  if (stopped.code != Code::DataLoss) {
    return emit(Halt{1, "the consensus engine stopped: " + stopped.text +
                            ": restart the agent; it goes on from its log"});
  }
  emit(Halt{78, stopped.text + ". On another master run `muster masters remove " + self_ +
                    "`, then delete consensus.db* in this node's data directory and start it: it "
                    "joins as a new one"});
}

bool Master::drain_links(Instant now) {
  std::vector<LinkEffect> effects = links_.take_effects();
  for (LinkEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](LinkLost& lost) { hint(lost.master, now); },
                   [&](LinkAnswered& answered) { on(answered, now); },
                   [&](LinkRefused& refused) { on(refused, now); },
                   [&](auto& other) { emit(std::move(other)); },
               },
               effect);
  }
  return !effects.empty();
}

bool Master::drain_coordinator(Instant now) {
  std::vector<CoordinatorEffect> effects = coordinator_.take_effects();
  for (CoordinatorEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](ProposeBatch& batch) { propose_batch(batch, now); },
                   [&](ConfirmLead&) { confirm_lead(now); },
                   [&](auto& other) { emit(std::move(other)); },
               },
               effect);
  }
  return !effects.empty();
}

void Master::propose_batch(const ProposeBatch& batch, Instant now) {
  std::vector<Proposal> proposals;
  for (const Command& command : batch.commands) {
    Result<Proposal> proposal = proposal_of(InBatch{batch.batch}, command);
    if (!proposal) {
      emit(Notice{Level::Error, "a decision was dropped: " + proposal.error().text});
      continue;
    }
    proposals.push_back(std::move(*proposal));
  }
  if (proposals.empty()) return coordinator_.on_batch_done(batch.batch);
  propose(std::move(proposals), now);
}

// Not a part of the coordinator's batches: a lease that ends changes no plan.
void Master::expire_leases(Instant now) {
  if (!coordinating_) return;
  coordinating_->leases.on_state(*state_, now);
  for (ExpireLease& over : coordinating_->leases.due(now)) {
    submit(OwnExpiry{}, Command{std::move(over), wall_.wall_at(now)}, now);
  }
}

void Master::on(const failover::Applied& applied, Instant now) {
  const auto own = proposals_.extract(applied.proposal);  // none has the number 0
  Result<Command> command =
      own ? std::move(own.mapped().command) : codec_.decode_command(*applied.data);
  if (!command) {
    emit(Halt{78, "log entry " + std::to_string(applied.index) +
                      " cannot be read: " + command.error().text});
    return;
  }
  ++commands_[command->body.index()];
  if (!leaves_plan(command->body)) state_changed_ = true;
  const auto is = [&]<class... Kinds>() {
    return (std::holds_alternative<Kinds>(command->body) || ...);
  };
  keys_due_ = keys_due_ || is.operator()<PutSecret, DeleteSecret, Reseal, PutAuthority,
                                         RetireAuthority, PutAlertDocument>();
  if (const auto* up = std::get_if<NodeUp>(&command->body))
    keys_due_ = keys_due_ || up->info.master;
  if (is.operator()<PutSecret>() && !alerting_.document->secrets.empty()) document_.reset();
  const std::size_t events_before = state_->next_event;
  breaker_.before_apply(applied.index);
  const Result<Outcome> result = failover::apply(writable(), applied.index, *command);
  const bool changed = result && state_->next_event != events_before;
  if (changed && breaker_.on_accepted(*command, applied.index, now)) resume_planner();
  if (coordinating_ && state_->next_event != events_before) {
    measure(*command);
    if (const auto notice = notice_of_decision(*command, *state_)) emit(*notice);
  }
  if (changes_facts(command->body)) {
    facts_due_ = true;
    refresh_electorate();
  }
  if (own) finish(own.mapped().origin, result);
}

// How long a lost copy was missing: from its node's failure to its replacement being ready.
void Master::measure(const Command& command) {
  const auto* report = std::get_if<ReportInstances>(&command.body);
  if (report == nullptr) return;
  for (const InstanceStatus& status : report->statuses) {
    const auto ready = state_->placements.find(status.instance);
    if (status.phase != Phase::Ready || ready == state_->placements.end()) continue;
    const auto lost = state_->placements.find(ready->second.replaces);
    if (lost == state_->placements.end() || !lost->second.lost) continue;
    const auto node = state_->nodes.find(lost->second.node);
    if (node == state_->nodes.end()) continue;
    emit(Measured{"muster_replacement_seconds", seconds(status.at - node->second.since)});
  }
}

void Master::on(const failover::Restore& restore, Instant now) {
  Result<ClusterState> state = failover::load_state(codec_, *restore.data);
  if (!state) {
    emit(Halt{78, "the snapshot at " + std::to_string(restore.index) +
                      " cannot be read: " + state.error().text});
    return;
  }
  const bool from_own_disk = state_->index == 0;
  writable() = std::move(*state);
  breaker_.before_apply(restore.index);
  if (!from_own_disk && breaker_.on_snapshot(restore.index, now)) resume_planner();
  keys_due_ = true;
  if (!alerting_.document->secrets.empty()) document_.reset();
  state_changed_ = true;
  facts_due_ = true;
  refresh_electorate();
}

void Master::resume_planner() {
  coordinator_.suspend_planner(false);
  emit(Notice{Level::Info, "the state has changed since this master aborted: it may plan again"});
}

void Master::on(const failover::WantSnapshot& want) {
  // Whoever encodes it holds the state as it is now: writable() leaves that one alone.
  emit(EncodeSnapshot{want.index, state_});
}

void Master::on(const failover::RoleChanged& role, Instant now) {
  refresh_electorate();
  const NodeName leader = electorate_.name_of(role.leader);
  if (leader.empty() && !leader_.empty()) {
    leaderless_since_ = now;
    leaderless_at_ = std::chrono::floor<std::chrono::seconds>(wall_.wall_at(now));
    if (!leader_lost_at_) leader_lost_at_ = now;
  }
  const bool changed = leader != leader_;
  leader_id_ = role.leader;
  leader_ = leader;
  if (changed) effects_.emplace_back(LeaderKnown{known_leader()});
  watch_leader(now);
  const bool serves = role.role == raft::Role::Leader && role.ready;
  if (serves && !coordinating_) take_over(role.term, now);
  if (!serves && coordinating_) step_down(now);
  if (!leader.empty()) {
    // The election is over only when somebody serves.
    if (leader != self_ || role.ready) leader_lost_at_.reset();
  }
  if (leader != self_) {
    coordinator_.on_leader(known_leader(), electorate_.address_of(known_leader()), role.term);
  }
}

// Agents go by names: one that is not known yet helps them no more than none.
NodeName Master::known_leader() const { return is_unnamed(leader_) ? NodeName() : leader_; }

// Its name may come later than its office.
void Master::learn_leader() {
  const NodeName name = leader_id_ == 0 ? NodeName() : electorate_.name_of(leader_id_);
  if (name.empty() || name == leader_) return;
  leader_ = name;
  effects_.emplace_back(LeaderKnown{known_leader()});
  if (name == self_) return;
  coordinator_.on_leader(known_leader(), electorate_.address_of(known_leader()), engine_->term());
}

void Master::on(const SettingsChanged& event, Instant now) {
  coordinator_.forget_after(event.forget_after, now);
  coordinator_.set_brakes(event.brakes);
  options_.alerts = event.alerts;
  if (std::as_const(*state_).alerting.text.empty()) document_.reset();
  settle(now);
}

void Master::step_down(Instant now) {
  breaker_.set_coordinating(false, now);
  emit(Notice{Level::Warning, "this node is not the coordinator any more"});
  coordinator_.end();
  coordinating_.reset();
}

void Master::take_over(raft::Term term, Instant now) {
  if (leader_lost_at_) {
    emit(Measured{"muster_election_seconds", seconds(now - *leader_lost_at_)});
  }
  emit(Notice{Level::Info, "this node is the coordinator, term " + std::to_string(term)});
  breaker_.set_coordinating(true, now);
  if (const AbortHistory* aborts = breaker_.suspension())
    emit(Notice{Level::Error, suspension_text(self_, *aborts), {.workload = aborts->workload}});
  // What it tells first must be what it knows now.
  refresh_electorate();
  facts_due_ = true;
  publish_facts();
  follow_document();
  coordinator_.begin(term, engine_->election_reason(), now, engine_->handed_over());
  effects_.emplace_back(Leading{term});
  const std::uint32_t version = alerts_version();
  coordinating_.emplace(
      Coordinating{failover::NamedLeases(*state_, now),
                   std::make_unique<alerting::Dispatcher>(alerting_, self_, *state_, version,
                                                          wall_.wall_at(now), now),
                   term, version, wall_.wall_at(now)});
  if (state_->id.empty()) {
    char id[33];
    std::snprintf(id, sizeof id, "%016llx%016llx", static_cast<unsigned long long>(rng_.next()),
                  static_cast<unsigned long long>(rng_.next()));
    coordinator_.note(ClusterFormed{id});
  }
  bring_founding();
  keys_due_ = true;
  rotation_due_ = true;
  state_changed_ = true;
  step_due_ = true;
  facts_due_ = true;
}

void Master::on(const failover::ProposalFailed& failed) {
  const auto origin = proposals_.find(failed.proposal);
  if (origin == proposals_.end()) return;
  const Origin whose = origin->second.origin;
  proposals_.erase(origin);
  if (const auto* part = std::get_if<InBatch>(&whose)) coordinator_.on_batch_failed(part->batch);
  finish(whose, tl::unexpected(failed.error));
}

}  // namespace muster::agent
