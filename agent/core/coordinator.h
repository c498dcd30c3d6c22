// What does a master do for the agents, and what does the elected one decide?
//
// A core; owned by Node on masters. Every master answers agents that ask for the coordinator. The
// elected one keeps their registrations, takes what membership and agents say into commands, plans
// placements on a scratch copy of the state and proposes all of it as one batch; one batch is in
// flight at a time, so a plan never rests on what is not yet known to be committed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "agent/api/view.h"
#include "agent/core/abort_breaker.h"
#include "agent/core/clock_watch.h"
#include "agent/core/electorate.h"
#include "agent/core/granting.h"
#include "agent/core/streams.h"
#include "base/brakes.h"
#include "base/cluster_state.h"
#include "base/command.h"
#include "base/gossip.h"
#include "base/rpc.h"
#include "base/time.h"
#include "base/time_zone.h"
#include "configuration/layers.h"
#include "configuration/steps.h"
#include "configuration/supplier.h"
#include "discovery/herald.h"
#include "failover/assigning.h"
#include "failover/placement.h"
#include "failover/sampling.h"
#include "failover/timetable.h"

namespace muster::agent {

struct CoordinatorOptions {
  // A node on record that nobody has seen since the coordinator took over has failed after this.
  Duration unseen_max = std::chrono::seconds(10);
  // Nor does a failure count for so long that this master saw while it had no quorum, and was
  // perhaps cut off itself; of a node whose agent is registered, for unseen_max. Nor one of a node
  // whose heartbeats go on.
  Duration doubt_max = std::chrono::seconds(5);
  // A registered agent that says nothing for this long is cut off; membership judges the node.
  Duration silence_max = std::chrono::seconds(3);
  // A node on record that lives is cut off when its agent has not been registered for this.
  Duration unheard_max = std::chrono::seconds(10);
  // Who has a name lives if it is heard so long after another came for it: more than is on the way.
  Duration contest_min = std::chrono::milliseconds(100);
  // After a batch that consensus did not take (it is handing leadership over, its log is full).
  Duration retry = std::chrono::milliseconds(100);
  // A node that has been failed, or has left, for this long is taken off the record; 0: never.
  Duration forget_after = std::chrono::hours(72);
  // After a batch with registrations: a thousand agents that come back at once are a few batches,
  // not a thousand. Others wait for none: what agents report is told as it happens.
  Duration pause = std::chrono::milliseconds(10);
  Brakes brakes{};
  Duration own_lease = kLeaseUsual;  // of the coordinator's address
  configuration::Vault vault{};
  bool sends_secrets = true;                // false: streams are plain, and others may listen
  configuration::ReadLayers read_layers{};  // none: no version of kAgentsSet is taken
  Zones zones{};                            // none: jobs know only UTC
  AbortRecorder abort_recorder{};
};

struct ProposeBatch {  // answered by on_batch_done() once every command is applied or has failed
  std::uint64_t batch = 0;
  std::vector<Command> commands;
};
struct ConfirmLead {};  // by a quorum, from now on: answered by one on_confirmed()
using CoordinatorEffect = std::variant<SendFrame, CloseStream, ProposeBatch, ConfirmLead>;

// What membership knows of a node, with what it can say about why.
struct Sighting {
  gossip::MemberState state = gossip::MemberState::Alive;
  std::string evidence;
  Address rpc{};  // of the agent that was seen; empty: not known
};
using Sightings = std::map<NodeName, Sighting>;

class Coordinator {
 public:
  Coordinator(CoordinatorOptions options, NodeName self);

  // --- streams of agents, on every master ---
  // The stream's Hello was accepted; answers it.
  void on_agent(StreamId stream, const NodeName& node, Instant now);
  // The node whose registered stream this was; empty for others.
  NodeName on_closed(StreamId stream);
  void on_register(StreamId stream, const rpc::Register& registration, Instant now);
  // `wall`: what the answer says of this machine's clock.
  void on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now, WallTime wall = {});
  void on_status(StreamId stream, const rpc::StatusReport& report, Instant now);

  void on_config(StreamId stream, const AgentsReport& report);
  void on_readings(StreamId stream, const Readings& readings, Instant now);
  // It is told so, too, when the masters know.
  void on_parting(StreamId stream, const Parting& parting);

  // True: it is a candidate, or a master.
  bool on_facts_installed(StreamId stream, const rpc::FactsInstalled& installed);

  // --- the role ---
  // This master heard who leads. `rpc` may be empty when the leader's address is not known.
  void on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term);
  // This master leads `term` and has applied everything before it.
  void begin(std::uint64_t term, const std::string& why, Instant now, bool handed_over = false);
  void end();
  [[nodiscard]] bool active() const { return active_; }

  // --- what it decides from ---
  void on_sighting(const NodeName& node, const Sighting& sighting);
  void on_quorum_back(Instant now);  // on every master
  void note(CommandBody body);       // to be proposed with the next batch
  // Commands are written for masters that read this (agent/core/common_version.h), and wait if they
  // cannot be.
  void write_for(std::uint32_t version) { written_for_ = version; }
  // CoordinatorOptions::forget_after from now on.
  void forget_after(Duration time, Instant now);
  void set_brakes(const Brakes& brakes);
  [[nodiscard]] const Brakes& brakes() const { return options_.brakes; }
  // Without its planner it places, moves and stops nothing, and starts no runs.
  void suspend_planner(bool suspended);
  void on_confirmed(bool leads);
  // What agents must know from now on: sent to all that are registered. On every master: the reply
  // to a Hello has its cluster and its masters.
  void set_facts(rpc::Facts facts);
  // Likewise the rules that they run, to those that know of rules.
  void set_alert_rules(const std::string& text);
  // After commands were applied, or the role began: sends what agents do not know yet.
  void on_state(const ClusterState& state);
  void on_batch_done(std::uint64_t batch);
  // Some command of it was not taken. on_batch_done() still follows; what the batch was to say is
  // then said again after a while.
  void on_batch_failed(std::uint64_t batch);
  // Proposes what is due. Pre: `state` is the applied state.
  void step(const ClusterState& state, WallTime wall, Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<CoordinatorEffect> take_effects();

  [[nodiscard]] NodeName registered_on(StreamId stream) const;   // empty: nobody is
  [[nodiscard]] StreamId stream_of(const NodeName& node) const;  // a registered one; 0: none
  [[nodiscard]] std::size_t agents() const { return agents_.size(); }
  // failover::Plan::waits of the last plan; null while this is not the coordinator.
  [[nodiscard]] const std::shared_ptr<const Waits>& waits() const { return waits_; }
  // What its autoscalers last worked out; null: it has none.
  [[nodiscard]] std::shared_ptr<const failover::Scalings> scalings() const {
    return sampling_ ? sampling_->scalings() : nullptr;
  }
  // Registered agents that are set up as masters, and can read what the masters keep.
  [[nodiscard]] std::map<NodeName, Candidate> candidates() const;
  // How the registered masters are, by their own words: when heard, and the heartbeat.
  [[nodiscard]] std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> vitals() const;
  // By their last heartbeats, of all registered agents that say it; without the own one.
  [[nodiscard]] std::vector<ClockReading> clocks(const WallAnchor& wall) const;
  // What each registered agent has installed; nothing of those that have not said so.
  [[nodiscard]] std::map<NodeName, std::optional<rpc::FactsInstalled>> installed() const;

 private:
  struct Agent {
    NodeName node;
    bool registered = false;
    std::uint64_t admitting = 0;  // the batch that takes it in; 0: none yet
    bool admitted = false;        // that batch is done: its assignments are the truth
    Instant last_heard{};
    bool given_up = false;  // membership ended the node, and this stream has said nothing since
    // Its registration, while another agent is registered under its name at another address: it is
    // taken when that one is gone, and refused when that one is heard again.
    std::optional<rpc::Register> contends;
    Instant contends_since{};
    NodeInfo info;
    MasterId master_id = 0;
    std::map<InstanceId, InstanceStatus> said;  // by its registration, kept up to date by reports
    std::optional<std::vector<rpc::Assignment>> sent;
    std::vector<std::string> images;  // that were sent with them
    std::optional<rpc::FactsInstalled> installed;
    std::optional<Parting> parting;    // that it has spoken of
    bool parting_known = false;        // to the masters, and it was told so
    std::uint64_t facts_told = 0;      // the revision of those that answered its registration
    rpc::Heartbeat beat;               // the last one
    Instant beat_at = Instant::min();  // when it came
    bool lists = false;                // it was greeted with the services of this term
    SamplesWanted asked;               // that it was last sent
    bool dismissed = false;
    AgentsReport config;
    // AgentsConfig::attempt and version that it was last sent.
    std::optional<std::pair<std::uint64_t, std::uint64_t>> config_sent;
  };
  class Batch;
  struct Proposed {  // the batch in flight
    std::uint64_t batch = 0;
    Instant at{};
    bool announces = false;            // it has announcement_
    std::vector<CommandBody> notes{};  // that it has
    bool failed = false;               // something of it was not taken
    std::uint64_t first_event = 0;     // of a batch that places or activates; else 0
  };

  using Agents = std::map<StreamId, Agent>;

  Agents::iterator forget(Agents::iterator agent);
  void take(StreamId stream, Agent& agent, const rpc::Register& registration, Instant now);
  [[nodiscard]] Agents::iterator registered_as(const NodeName& name, StreamId except);
  // A host that lost its power resets nothing: its stream stays, and holds no name.
  [[nodiscard]] static bool holds_name(const Agent& agent) { return !agent.given_up; }
  void refuse_name(Agents::iterator agent, const Address& holder);
  void refuse_contenders(const Agent& holder, Instant now);
  void take_contenders(Instant now);
  void reply_all();
  void send_rules(StreamId stream, const Agent& agent);
  [[nodiscard]] std::vector<std::string> images_for(const NodeName& node) const;
  void push_assignments(const ClusterState& state);
  void push_assignments(const ClusterState& state, StreamId stream, Agent& agent,
                        std::vector<rpc::Assignment> items);
  [[nodiscard]] rpc::HelloReply reply() const;
  void cut_silent(Instant now);
  void tell_services(const ClusterState& state, Instant now);
  // coordinator_configuration.cpp
  void supply(StreamId stream, SupplyNews news);
  void tell_supplies(const ClusterState& state, WallTime wall, Instant now);
  void tell_config(const ClusterState& state, StreamId stream, Agent& agent);
  [[nodiscard]] std::vector<configuration::Taker> takers(const ClusterState& state) const;
  [[nodiscard]] std::optional<StepConfig> config_step(const ClusterState& state,
                                                      WallTime wall) const;

  // coordinator_verdicts.cpp
  [[nodiscard]] std::vector<CommandBody> take_verdicts(const ClusterState& state, Instant now);
  // Nobody sees it, and its agent has said that it would be back by now or later.
  [[nodiscard]] bool is_expected(const NodeRecord& record, Instant now);
  [[nodiscard]] bool is_doubted(const NodeName& node, Instant now);       // that it has failed
  [[nodiscard]] bool is_contradicted(const NodeName& node, Instant now);  // likewise
  [[nodiscard]] bool waits_until(Instant until, Instant now);  // true: and looks again then

  // coordinator_timed.cpp
  void heed_clock(WallTime wall, Instant now);
  [[nodiscard]] bool is_clock_believed(const ClusterState& state, WallTime wall, Instant now) const;
  [[nodiscard]] failover::Plan timed_plan(const ClusterState& state, WallTime wall, bool doubted);
  void sample(const ClusterState& state, Instant now);
  void ask_samples(StreamId stream, Agent& agent, bool anyway = false);

  void grant_leases(const ClusterState& state, Instant now);
  void add_plan(Batch& batch, Instant now);
  // What an agent says of its instances, the last word on each; false: of more than there can be.
  [[nodiscard]] static bool hear(std::map<InstanceId, InstanceStatus>& said,
                                 const std::vector<InstanceStatus>& statuses);
  void cut_boundless(StreamId stream);
  // The dead nodes whose time is over.
  [[nodiscard]] std::vector<NodeName> forgettable(const ClusterState& state, WallTime wall) const;
  void add_cut_offs(Batch& batch, Instant now);
  void add_partings(Batch& batch);
  void confirm_partings(const ClusterState& state);
  bool add_registrations(Batch& batch);  // false: there was none
  void add_reports(Batch& batch);
  [[nodiscard]] const Sighting* seen_alive(const NodeName& node) const;  // null: it is not
  // Membership sees a node of this name alive, and the agent at this address is the one.
  [[nodiscard]] bool is_the_one_seen(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] bool may_be_the_one_seen(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] bool has_stream(const NodeName& node) const { return stream_of(node) != 0; }

  CoordinatorOptions options_;
  NodeName self_;
  Agents agents_;
  std::map<NodeName, StreamId> registered_;  // of them; a name has one at most
  std::set<StreamId> masters_;               // the registered of them that are set up as masters
  std::set<StreamId> contenders_;            // those that contend
  std::map<NodeName, Instant> unheard_;   // nodes on record without a registered agent, since when
  std::map<NodeName, Instant> expected_;  // nodes that restart and are not seen, until when
  NodeName leader_;
  Address leader_rpc_;
  std::uint64_t term_ = 0;
  std::uint32_t written_for_ = kStateVersion;
  std::uint32_t state_version_ = 1;  // of the state that agents were last told of
  bool active_ = false;
  bool dirty_ = false;
  bool planner_suspended_ = false;
  Instant began_{};
  Instant silence_check_ = kNever;
  Instant unseen_check_ = kNever;
  Instant forget_check_ = kNever;
  Instant cut_off_check_ = kNever;
  Instant expected_check_ = kNever;
  Instant plan_check_ = kNever;       // time alone changes the plan
  std::optional<Granting> granting_;  // from the first step() of a term
  std::uint64_t last_batch_ = 0;
  std::optional<Proposed> proposed_;
  Instant not_before_{};                            // of the next batch
  std::optional<CoordinatorElected> announcement_;  // until it is committed
  Sightings sightings_;
  std::set<NodeName> doubted_;  // not seen alive since quorum_back_
  Instant quorum_back_{};
  std::map<NodeName, Instant> contradicted_;   // failed to membership and registered, since when
  std::map<NodeName, std::string> suspected_;  // suspicions not proposed yet, with evidence
  std::map<NodeName, std::map<InstanceId, InstanceStatus>> reports_;
  std::vector<CommandBody> notes_;
  std::optional<NoteCommit> commit_;  // of such a batch, for the next one; `last` 0: not dated yet
  rpc::Facts facts_;
  rpc::AlertRules rules_;
  std::map<NodeName, std::vector<std::string>> ahead_;  // images that nodes are to pull ahead
  // While it is active:
  std::unique_ptr<failover::Planner> planner_;
  std::unique_ptr<failover::Assigning> assigning_;  // of the state that agents were last told of
  std::unique_ptr<failover::Sampling> sampling_;
  std::optional<failover::Timetable> timetable_;  // from the first step() of a term, and these two
  WallAnchor steady_;                             // since then its clock has not been set
  bool clock_set_ = false;                        // in this term
  std::shared_ptr<const Waits> waits_;
  std::optional<discovery::Herald> herald_;      // from the first step() of a term
  std::map<StreamId, std::uint64_t> ungreeted_;  // rpc::Register::services
  std::optional<configuration::Supplier> supplier_;
  std::set<StreamId> owed_;  // supplies, and heard since they got some
  std::vector<CoordinatorEffect> effects_;
};

}  // namespace muster::agent
