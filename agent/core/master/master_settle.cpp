// Master: carries decisions from one of its cores to the next.
#include <algorithm>
#include <cstdio>
#include <utility>

#include "agent/core/common_version.h"
#include "agent/core/master/master.h"
#include "agent/core/state_size.h"
#include "api/command_kinds.h"
#include "base/overloaded.h"
#include "failover/consensus/state_validation.h"
#include "failover/state/workload_index.h"

namespace muster::agent {
namespace {

// A master runs once a second at least. After a longer gap it has heard nobody, whoever has spoken.
constexpr Duration kStalledAfter = std::chrono::milliseconds(1500);
constexpr Duration kPlanningTurnWithin = std::chrono::milliseconds(20);  // after an evaluation

}  // namespace

// In this order until nobody has anything left to say: what consensus agreed on is applied, the
// coordinator decides on the new state and proposes, consensus takes the proposal.
void Master::settle(Instant now) {
  if (leader_.on_turn(now) > kStalledAfter) coordinator_.on_isolation_over(now);
  work_pauses_.on_settled();
  bool proposed = false;
  do {
    drain_links(now);
    const bool has_new_facts = facts_due_;
    publish_facts();
    follow_alerting();
    if (has_new_facts) update_watch(now);  // before the stream of a revoked worker is closed
    if (replica_.take_changed()) {
      engine_->tolerate_slowness(is_large_cluster(state(), coordinator_.members()));
      coordinator_.on_state(state());
      if (coordinating_ && alerts_.on_state_changed(now)) evaluate_alerts(now);
    }
    proposed = step_alerts(now);
    submit_own_commands(now);
    coordinator_.write_for(common_version(state(), electorate_.masters()).version);
    coordinator_.step(state(), cluster_time(now), now);
    follow_holder(now);
  } while (drain_coordinator(now) || drain_engine(now) || replica_.is_changed() || proposed);
  drain_links(now);
}

// A large cluster sends thousands of routine reports a second. Each is answered at once, but the
// cores look at them together.
void Master::settle_soon(Instant now) {
  if (!is_large_cluster(state(), coordinator_.members())) return settle(now);
  drain_coordinator(now);
  work_pauses_.gather_reports(now);
}

void Master::pause_until(Instant until) {
  coordinator_.pause_until(until);
  alerts_.pause_until(until);
}

// Not a part of the coordinator's batches: none of them changes a plan.
void Master::submit_own_commands(Instant now) {
  const auto submit_if = [&](const Origin& origin, std::optional<CommandBody> body) {
    if (body) submit(origin, Command{std::move(*body), wall_.wall_at(now)}, now);
  };
  submit_if(OwnStep{}, voters_.step(voter_context(), wall_.wall_at(now), now));
  submit_if(OwnRotation{}, rotation_.step(state(), now));
  submit_if(OwnUpkeep{}, upkeep_.step(state(), electorate_, active()));
  if (!coordinating_) return;
  coordinating_->leases.on_state(state(), now);
  for (ExpireLease& over : coordinating_->leases.due(now)) submit_if(OwnExpiry{}, std::move(over));
  coordinating_->sessions.on_state(state(), now);
  if (auto over = coordinating_->sessions.take_due(now)) submit_if(OwnExpiry{}, std::move(*over));
  if (!coordinating_ || coordinating_->alerts_await_clocks) return;
  for (MoveSilence& move :
       coordinating_->silences.take_due(state(), alerts_.in_force().config, cluster_time(now), now))
    submit_if(OwnExpiry{}, std::move(move));
}

void Master::follow_alerting() {
  if (!alerts_.follow_configuration(state())) return;
  coordinator_.set_alert_rules(alerts_.in_force().config->for_nodes);
  alerts_.update_rule_warnings(coordinator_.sessions());
}

void Master::update_watch(Instant now) {
  if (!coordinating_) return;
  const auto voters = std::ranges::count(engine_->configuration(), true, &raft::Server::voter);
  alerts_.watch().update(state(), coordinator_.sessions(), voters == 1, wall_.wall_at(now));
}

void Master::on_stopping(Instant now) {
  alerts_.watch().on_stopping();
  update_watch(now);
}

bool Master::is_alone() const {
  if (!leader_.is_quorum_lost()) return false;
  const std::vector<ServerView> servers = servers_view();
  const auto is_reached = [&](const ServerView& one) {
    return one.voter && one.name != self_.name &&
           seen_alive(coordinator_.sightings(), one.name) != nullptr;
  };
  return servers.size() > 1 && std::ranges::none_of(servers, is_reached);
}

// Once a second at least, which also paces whatever else is looked at again.
void Master::evaluate_alerts(Instant now) {
  voters_.mark_due();
  rotation_.mark_due();
  const WallTime wall = cluster_time(now);
  const bool is_lost = leader_.is_quorum_lost_for(alerting::kLeaderlessFor, now);
  alerts_.evaluate_own(is_lost ? std::optional(leader_.leaderless_since()) : std::nullopt,
                       is_alone(), state(), wall, now);
  if (!coordinating_) return;
  update_watch(now);
  rotation_.watch_clocks(now);
  yield_lead(now);
  alerts_.update_rule_warnings(coordinator_.sessions());
  // A wrong clock would end alerts that go by time, and begin others.
  coordinating_->alerts_await_clocks = coordinator_.awaits_clocks(state(), now);
  if (coordinating_->alerts_await_clocks) return;
  NodeFitness& fitness = *coordinator_.fitness();
  for (Notice& notice : fitness.update_unreachable(state(), wall, now)) emit(std::move(notice));
  alerting::AvailabilityContext around{.waits = coordinator_.waits().get(),
                                       .unreachable = &fitness.unreachable(),
                                       .own_interface = options_.own_interface,
                                       .workloads_of_service = failover::workloads_of_service};
  around.serial_in_use = [&sessions = coordinator_.sessions()](const NodeName& node) {
    const auto agent = sessions.all().find(sessions.stream_of(node));
    const bool known = agent != sessions.all().end() && agent->second.installed;
    return known ? std::string_view(agent->second.installed->serial) : std::string_view();
  };
  add_voters(around, wall, now);
  alerts_.evaluate_cluster(state(), coordinator_, around, breaker_.suspension(), wall, now);
  const Instant until = work_pauses_.after_work(now);
  coordinator_.pause_until(until);
  alerts_.pause_until(until + kPlanningTurnWithin);
}

void Master::add_voters(alerting::AvailabilityContext& context, WallTime wall, Instant now) const {
  if (!coordinating_) return;
  for (const ServerView& server : servers_view()) {
    if (!server.voter) continue;
    context.voters.push_back(server.name);
    if (server.name == self_.name ? disk_.failing() : server.disk_failing)
      context.failing_logs.insert(server.name);
    const bool was_heard = server.last_contact != kNever;
    const Duration silence = now - (was_heard ? server.last_contact : coordinating_->since);
    if (server.name != self_.name && (!was_heard || silence > kStalledAfter))
      context.unheard_since[server.name] = wall - std::chrono::floor<WallTime::duration>(silence);
  }
}

bool Master::step_alerts(Instant now) {
  const WallTime wall = cluster_time(now);
  alerts_.deliver_own(wall, now);
  if (!coordinating_) return false;
  if (coordinating_->alerts_await_clocks && !coordinator_.awaits_clocks(state(), now))
    evaluate_alerts(now);
  // One that no quorum answers may have a successor, which has sent the resolved notification
  // already.
  const bool unwritable =
      disks_.is_lost_for(options_.disk_patience, now) && leader_contact() == kNever;
  const std::uint32_t version = common_version(state(), electorate_.masters()).version;
  const MasterAlerts::Step step = alerts_.step(state(), version, unwritable, wall, now);
  if (step.asks_quorum) engine_->read(reads_.add(QuorumReads::Confirmation::Alerts), now);
  if (step.commands.empty()) return false;
  alerts_.on_proposed(
      propose_all(OwnAlerting{step.term}, step.commands, "a change of alerts was dropped: ", now));
  return true;
}

bool Master::drain_engine(Instant now) {
  std::vector<failover::RaftEffect> effects = engine_->take_effects();
  DecisionNotices decisions;
  for (failover::RaftEffect& effect : effects) {
    visit(Overloaded{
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
              [&](failover::Applied& applied) { on(applied, decisions, now); },
              [&](failover::Restore& restore) { on(restore, now); },
              [&](failover::RoleChanged& role) { on(role, now); },
              [&](failover::ConfigurationChanged&) { refresh_electorate(); },
              [&](auto& other) { on(other); },
          },
          effect);
  }
  if (auto summary = decisions.summary()) emit(std::move(*summary));
  return !effects.empty();
}

void Master::on(const failover::EngineFailed& stopped) {
  if (stopped.code != Code::DataLoss) {
    return emit(Halt{1, "the consensus engine stopped: " + stopped.text +
                            ": restart the agent; it goes on from its log"});
  }
  emit(Halt{78, stopped.text + ". On another master run `muster masters remove " + self_.name +
                    "`, then delete consensus.db* in this node's data directory and start it: it "
                    "joins as a new one"});
}

bool Master::drain_links(Instant now) {
  std::vector<LinkEffect> effects = links_.take_effects();
  for (LinkEffect& effect : effects) {
    visit(Overloaded{
              [&](LinkLost& lost) { hint(lost.master, now); },
              [&](LinkAnswered& answered) {
                if (formation_) follow(formation_->on(answered, now), now);
              },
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
    visit(Overloaded{
              [&](ProposeBatch& batch) {
                if (propose_all(InBatch{batch.batch}, batch.commands,
                                "a decision was dropped: ", now) == 0)
                  coordinator_.on_batch_done(batch.batch);
              },
              [&](ConfirmLead&) {
                if (coordinating_)
                  engine_->read(reads_.add(QuorumReads::Confirmation::Leases), now);
              },
              [&](auto& other) { emit(std::move(other)); },
          },
          effect);
  }
  return !effects.empty();
}

void Master::on(const failover::Applied& applied, DecisionNotices& decisions, Instant now) {
  std::optional<Proposal> own = proposals_.take(applied.proposal);  // none has the number 0
  Result<Command> command =
      own ? std::move(own->command) : proposals_.codec().decode_command(*applied.data);
  if (!command) {
    emit(Halt{78, "log entry " + std::to_string(applied.index) +
                      " cannot be read: " + command.error().text});
    return;
  }
  upkeep_.on_applied(command->body);
  if (holds_alternative<PutSecret>(command->body)) alerts_.on_secrets_changed();
  const std::size_t events_before = state().next_event;
  breaker_.before_apply(applied.index);
  const Result<Outcome> result = replica_.apply(applied.index, *command);
  const bool changed = result && state().next_event != events_before;
  if (changed && breaker_.on_accepted(*command, applied.index, now)) resume_planner();
  if (coordinating_ && state().next_event != events_before) {
    measure(*command);
    if (auto notice = decisions.of(*command, state())) emit(std::move(*notice));
  }
  if (changes_facts(command->body)) {
    facts_due_ = true;
    refresh_electorate();
  }
  if (own && holds_alternative<InBatch>(own->origin)) pause_until(work_pauses_.after_work(now));
  if (own) finish(own->origin, result);
}

// How long a lost instance was missing: from its node's failure to its replacement being ready.
void Master::measure(const Command& command) {
  const auto* report = get_if<ReportInstances>(&command.body);
  if (report == nullptr) return;
  for (const InstanceStatus& status : report->statuses) {
    const auto ready = state().placements.find(status.instance);
    if (status.phase != Phase::Ready || ready == state().placements.end()) continue;
    const auto lost = state().placements.find(ready->second.replaces);
    if (lost == state().placements.end() || !lost->second.lost) continue;
    const auto node = state().nodes.find(lost->second.node);
    if (node == state().nodes.end()) continue;
    emit(Measured{"muster_replacement_seconds", seconds(status.at - node->second.since)});
  }
}

void Master::on(const failover::Restore& restore, Instant now) {
  Result<ClusterState> loaded = failover::load_state(proposals_.codec(), *restore.data);
  if (!loaded) {
    emit(Halt{78, "the snapshot at " + std::to_string(restore.index) +
                      " cannot be read: " + loaded.error().text});
    return;
  }
  const bool from_own_disk = state().index == 0;
  replica_.restore(std::move(*loaded));
  breaker_.before_apply(restore.index);
  if (!from_own_disk && breaker_.on_snapshot(restore.index, now)) resume_planner();
  upkeep_.mark_due();
  alerts_.on_secrets_changed();
  facts_due_ = true;
  refresh_electorate();
}

void Master::resume_planner() {
  coordinator_.suspend_planner(false);
  emit(Notice{Level::Info, "the suspension after this master's aborts is over: it may plan again"});
}

void Master::on(const failover::WantSnapshot& want) {
  // Whoever encodes it holds the state as it is now: the replica leaves that one alone.
  emit(EncodeSnapshot{want.index, replica_.share()});
}

void Master::on(const failover::RoleChanged& role, Instant now) {
  refresh_electorate();
  if (role.leader != 0) electorate_.addresses().on_leader();
  const NodeName leader = electorate_.name_of(role.leader);
  if (leader_.on_leader(role.leader, leader, wall_.wall_at(now), now))
    effects_.emplace_back(LeaderKnown{leader_.known_name()});
  watch_leader(now);
  const bool serves = role.role == raft::Role::Leader && role.ready;
  if (serves && !coordinating_) take_over(role.term, now);
  if (!serves && coordinating_) step_down(now);
  // The election is over only when somebody serves.
  if (!leader.empty() && (leader != self_.name || role.ready)) leader_.on_election_over();
  const NodeName known = leader_.known_name();
  if (leader != self_.name) coordinator_.on_leader(known, electorate_.address_of(known), role.term);
}

void Master::step_down(Instant now) {
  breaker_.set_coordinating(false, now);
  emit(Notice{Level::Warning, "this node is not the coordinator any more"});
  coordinator_.end();
  coordinating_.reset();
  alerts_.end();
  rotation_.end_term();
  disks_.end_term();
  reads_.end_term();
  proposals_.forget_batches();
}

// When this master lost the last coordinator. If all masters were down: when it last ran itself.
Instant Master::watched_until(Instant now) const {
  if (const auto lost_at = leader_.lost_at()) return *lost_at;
  WallTime until = leader_.leaderless_since();
  if (options_.last_ran != WallTime{}) until = std::min(until, options_.last_ran);
  if (!state().events.empty()) until = std::max(until, state().events.back().at);
  constexpr WallTime::duration kAgoMax = std::chrono::days(365);
  return now - std::clamp(wall_.wall_at(now) - until, WallTime::duration{0}, kAgoMax);
}

void Master::take_over(raft::Term term, Instant now) {
  if (const auto lost_at = leader_.lost_at()) {
    emit(Measured{"muster_election_seconds", seconds(now - *lost_at)});
  }
  emit(Notice{Level::Info, "this node is the coordinator, term " + std::to_string(term)});
  breaker_.set_coordinating(true, now);
  if (const AbortHistory* aborts = breaker_.suspension())
    emit(
        Notice{Level::Error, suspension_text(self_.name, *aborts), {.workload = aborts->workload}});
  // What it tells first must be what it knows now.
  refresh_electorate();
  facts_due_ = true;
  publish_facts();
  follow_alerting();
  coordinator_.set_watched_until(watched_until(now));
  coordinator_.begin(term, engine_->election_reason(), now, engine_->handed_over());
  effects_.emplace_back(Leading{term});
  coordinating_.emplace(Coordinating{failover::NamedLeases(state(), now),
                                     failover::SessionTimers(state(), now),
                                     DiskComparison(id(), options_.raft.election_timeout / 2)});
  coordinating_->since = now;
  alerts_.begin(term, state(), wall_.wall_at(now), now);
  if (state().id.empty()) {
    char id[33];
    std::snprintf(id, sizeof id, "%016llx%016llx", static_cast<unsigned long long>(rng_.next()),
                  static_cast<unsigned long long>(rng_.next()));
    coordinator_.note(ClusterFormed{id});
  }
  bring_founding();
  upkeep_.mark_due();
  rotation_.mark_due();
  replica_.mark_changed();
  voters_.mark_due();
  facts_due_ = true;
}

void Master::bring_founding() {
  for (CommandBody& body : issuing_.founding(state())) {
    // The only master that there is reads what is sealed.
    auto* put = get_if<PutAuthority>(&body);
    if (const Status sealed =
            put != nullptr ? options_.coordinator.vault.encrypt(put->authority) : Status();
        !sealed) {
      return emit(Halt{78, sealed.error().text});
    }
    coordinator_.note(std::move(body));
  }
}

void Master::on(const failover::ProposalFailed& failed) {
  const std::optional<Proposal> own = proposals_.take(failed.proposal);
  if (!own) return;
  if (const auto* part = std::get_if<InBatch>(&own->origin))
    coordinator_.on_batch_failed(part->batch);
  finish(own->origin, tl::unexpected(failed.error));
}

}  // namespace muster::agent
