// What does a master do for the agents, and what does the elected one decide?
//
// A core; owned by Node on masters. Every master answers agents that ask for the coordinator. The
// elected one keeps their registrations, takes what membership and agents say into commands, plans
// placements on a scratch copy of the state and proposes all of it as one batch; one batch is in
// flight at a time, so a plan never rests on what is not yet known to be committed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/coordinator/agent_sessions.h"
#include "agent/core/coordinator/agent_updates.h"
#include "agent/core/coordinator/check_dispatch.h"
#include "agent/core/coordinator/client_observations.h"
#include "agent/core/coordinator/cluster_clock.h"
#include "agent/core/coordinator/coordinator_options.h"
#include "agent/core/coordinator/drain_confirmations.h"
#include "agent/core/coordinator/failure_verdicts.h"
#include "agent/core/coordinator/node_fitness.h"
#include "agent/core/coordinator/outage_evidence.h"
#include "agent/core/coordinator/outage_finder.h"
#include "agent/core/coordinator/witnesses.h"
#include "api/view.h"
#include "base/pacer.h"
#include "failover/autoscale/sampling.h"
#include "failover/jobs/cron_scheduler.h"
#include "failover/leases/lease_grantor.h"
#include "failover/placement.h"

namespace muster::agent {

class Coordinator {
 public:
  Coordinator(CoordinatorOptions options, NodeName self, std::string cluster = {});
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // --- streams of agents, on every master ---
  // The stream's Hello was accepted; answers it.
  void on_agent(StreamId stream, const NodeName& node, Instant now) {
    sessions_.on_agent(stream, node, now);
  }
  // The node whose registered stream this was; empty for others.
  NodeName on_closed(StreamId stream) { return sessions_.on_closed(stream); }
  void on_register(StreamId stream, const rpc::Register& registration, Instant now) {
    sessions_.on_register(stream, registration, now);
  }
  // `wall`: what the answer says of this machine's clock.
  void on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now, WallTime wall = {});
  void on_status(StreamId stream, const rpc::StatusReport& report, Instant now);
  void on_progress(StreamId stream, bool sending, Instant now);
  void on_input_delay(Duration delay, Instant now) { sessions_.input_delay().set(delay, now); }

  [[nodiscard]] std::size_t members() const { return sightings_.size(); }
  [[nodiscard]] const Sightings& sightings() const { return sightings_; }
  void on_witness_report(StreamId stream, const rpc::WitnessReport& report, Instant now);
  void on_config(StreamId stream, const AgentsReport& report);
  void on_readings(StreamId stream, const Readings& readings, Instant now);
  void on_check_reports(StreamId stream, const CheckReports& reports, WallTime wall);
  void on_idle_rules(StreamId stream, const rpc::IdleRules& idle);
  // It is told so, too, when the masters know.
  void on_shutdown_notice(StreamId stream, const ShutdownNotice& shutdown_notice);

  // True: it is a candidate, or a master.
  bool on_facts_installed(StreamId stream, const rpc::FactsInstalled& installed);

  // --- the role ---
  // This master heard who leads. `rpc` may be empty when the leader's address is not known.
  void on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term) {
    sessions_.on_leader(leader, rpc, term);
  }
  // This master leads `term` and has applied everything before it.
  void begin(std::uint64_t term, const std::string& why, Instant now, bool handed_over = false);
  void end();
  [[nodiscard]] bool active() const { return term_.has_value(); }

  // --- what it decides from ---
  void on_sighting(const NodeName& node, const Sighting& sighting);
  void set_watched_until(Instant until) { evidence_.set_watched_until(until); }
  void on_quorum_back(Instant now) { verdicts_.on_quorum_back(now); }        // on every master
  void on_isolation_over(Instant now) { verdicts_.on_isolation_over(now); }  // likewise
  void note(CommandBody body);  // to be proposed with the next batch
  // Commands are written for masters that read this (agent/core/common_version.h), and wait if they
  // cannot be.
  void write_for(std::uint32_t version) {
    if (std::exchange(written_for_, version) != version) dirty_ = true;
  }
  // CoordinatorOptions::forget_after from now on.
  void forget_after(Duration time, Instant now);
  void set_brakes(const Brakes& brakes);
  void set_decision_log_size(std::uint32_t bytes);
  [[nodiscard]] const Brakes& brakes() const { return options_.brakes; }
  // Without its planner it places, moves and stops nothing, and starts no runs.
  void suspend_planner(bool suspended);
  void on_confirmed(bool leads);
  // What agents must know from now on: sent to all that are registered. On every master: the reply
  // to a Hello has its cluster and its masters.
  void set_facts(rpc::Facts facts) { sessions_.set_facts(std::move(facts)); }
  // Likewise the rules that they run, to those that know of rules.
  void set_alert_rules(const std::string& text) { sessions_.set_alert_rules(text); }
  // After commands were applied, or the role began: sends what agents do not know yet.
  void on_state(const ClusterState& state);
  void on_batch_done(std::uint64_t batch);
  // Some command of it was not taken. on_batch_done() still follows; what the batch was to say is
  // then said again after a while.
  void on_batch_failed(std::uint64_t batch);
  // For all that it decides or stamps: `own` unless it coordinates, and most masters disagree.
  [[nodiscard]] WallTime time(const ClusterState& state, WallTime own, Instant now);
  // It has only just begun, and time() may still be that of a wrong clock. Pre: active().
  [[nodiscard]] bool awaits_clocks(const ClusterState& state, Instant now) const;
  [[nodiscard]] NodeFitness* fitness() { return term_ ? &term_->fitness : nullptr; }
  [[nodiscard]] const NodeFitness* fitness() const { return term_ ? &term_->fitness : nullptr; }
  // These three are null while this is not the coordinator.
  [[nodiscard]] ClientObservations* clients() { return term_ ? &term_->clients : nullptr; }
  [[nodiscard]] DrainConfirmations* drains() { return term_ ? &term_->drains : nullptr; }
  [[nodiscard]] failover::Sampling* sampling() { return term_ ? &term_->sampling : nullptr; }
  [[nodiscard]] failover::TrafficSummaries traffic() const {
    return term_ ? term_->clients.traffic().summaries() : failover::TrafficSummaries();
  }
  void pause_until(Instant until) { not_before_ = std::max(not_before_, until); }  // with batches
  // Proposes what is due. Pre: `state` is the applied state.
  void step(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<CoordinatorEffect> take_effects();

  [[nodiscard]] std::optional<Witnesses::Detour> take_detour() {
    return term_ ? term_->witnesses.take_detour() : std::nullopt;
  }
  [[nodiscard]] const AgentSessions& sessions() const { return sessions_; }
  [[nodiscard]] const FailureVerdicts& verdicts() const { return verdicts_; }
  // failover::Plan::waits of the last plan; null while this is not the coordinator.
  [[nodiscard]] const std::shared_ptr<const Waits>& waits() const { return waits_; }
  // What its autoscalers last worked out; null: it has none.
  [[nodiscard]] std::shared_ptr<const failover::Scalings> scalings() const {
    return term_ ? term_->sampling.scalings() : nullptr;
  }
  [[nodiscard]] CheckObservations check_observations() const {
    return term_ ? term_->checks.observations() : CheckObservations();
  }
  // Registered agents that are set up as masters, and can read what the masters keep.
  [[nodiscard]] std::map<NodeName, Candidate> candidates() const {
    return sessions_.candidates(state_version_);
  }

 private:
  struct Proposed {  // the batch in flight
    std::uint64_t batch = 0;
    Instant at{};
    bool announces = false;            // it has the announcement
    std::vector<CommandBody> notes{};  // that it has
    bool failed = false;               // something of it was not taken
    std::uint64_t first_event = 0;     // of a batch that places or activates; else 0
  };
  // What it has only while it is the coordinator.
  struct Term {
    Term(const CoordinatorOptions& options, const NodeName& self, AgentSessions& sessions,
         const Sightings& sightings, CoordinatorEffects& effects, Instant now)
        : updates(options, self, sessions, sampling, effects),
          fitness(sessions, sightings),
          witnesses(options, self, sightings, sessions, effects),
          checks(options, sessions, effects),
          clients(sessions, effects, now),
          drains(sessions, effects),
          began(now) {}
    failover::Planner planner;
    failover::Sampling sampling;
    AgentUpdates updates;
    NodeFitness fitness;
    Witnesses witnesses;
    CheckDispatch checks;
    ClientObservations clients;
    DrainConfirmations drains;
    OutageFinder outages;
    ClusterClock clock;
    Instant began;
    std::optional<failover::LeaseGrantor> granting;  // from the first step(), and the next two
    std::optional<failover::CronScheduler> scheduler;
    WallAnchor steady;  // since then its clock has not been set
    bool clock_set = false;
    std::set<NodeName> silent;  // to the last plan: a heartbeat of one of them calls for another
    std::optional<CoordinatorElected> announcement;  // until it is committed
    std::optional<Proposed> proposed;
    std::optional<NoteCommit>
        commit;  // of the last batch, for the next one; `last` 0: not dated yet
  };

  void on_stream_closed(StreamId stream, const NodeName& node);
  void set_pace(const AgentSession& agent, rpc::HeartbeatAck& ack, Instant now) const;
  void grant_leases(const ClusterState& state, Instant now);
  void follow_clock(WallTime wall, Instant now);
  [[nodiscard]] bool is_clock_believed(const ClusterState& state, WallTime wall, Instant now) const;
  void sample(const ClusterState& state, Instant now);
  [[nodiscard]] std::vector<Command> decide(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] failover::Plan timed_plan(const ClusterState& state, WallTime wall, bool doubted);
  void add_plan(CommandBatch& batch, Instant now);
  void push_assignments(const ClusterState& state);

  CoordinatorOptions options_;
  NodeName self_;
  CoordinatorEffects effects_;
  Sightings sightings_;
  OutageEvidence evidence_;
  AgentSessions sessions_;
  FailureVerdicts verdicts_;
  std::optional<Term> term_;
  std::uint32_t written_for_ = kStateVersion;
  std::uint32_t state_version_ = 1;  // of the state that agents were last sent
  std::size_t nodes_ = 0;            // in that state
  bool dirty_ = false;               // a batch may have something to say
  bool planner_suspended_ = false;
  Instant plan_check_ = kNever;  // time alone changes the plan
  std::uint64_t last_batch_ = 0;
  Instant not_before_{};  // of the next batch
  std::vector<CommandBody> notes_;
  Pacer pacer_;  // of plans
  std::shared_ptr<const Waits> waits_;
};

}  // namespace muster::agent
