// Tracks the streams from agents to a master: which agent is registered under which name, and what
// each agent has reported.
//
// A core; owned by Coordinator. Every master answers agents with the name of the coordinator, but
// only the coordinator registers them. When two agents claim the same name, membership decides
// which one gets it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/clock_watch.h"
#include "agent/core/coordinator/alert_rule_feed.h"
#include "agent/core/coordinator/command_batch.h"
#include "agent/core/coordinator/coordinator_options.h"
#include "agent/core/coordinator/input_delay.h"
#include "agent/core/coordinator/registration_rate.h"
#include "agent/core/coordinator/sighting.h"
#include "agent/core/electorate.h"
#include "base/model/rpc.h"

namespace muster::agent {

struct AgentSession {
  NodeName node;
  NodeInfo info;
  MasterId master_id = 0;
  std::uint64_t admitting = 0;  // the batch that admits the agent; 0 if none yet
  Instant last_heard{};
  Instant registered_at{};
  Instant progress_at{};     // when a large frame last made progress
  Instant receives_until{};  // no further config sets are sent before this time
  // The pending registration, while an agent at another address is registered under the same name.
  // It is accepted when the other agent is gone, and refused when the other agent is heard again.
  std::optional<rpc::Register> contends;
  Instant contends_since{};
  // The instance statuses from the registration, kept up to date by later reports.
  std::map<InstanceId, InstanceStatus> reported;
  std::vector<rpc::RunningInstance> running;  // from the registration, until it is admitted
  std::optional<rpc::FactsInstalled> installed;
  std::uint64_t facts_sent = 0;      // revision of the rpc::Facts sent at registration
  rpc::Heartbeat beat;               // the latest heartbeat
  Instant beat_at = Instant::min();  // when `beat` arrived
  AgentsReport config;
  std::uint64_t rules_sent = 0;  // fnv1a64() of the rules' text; 0 if the agent runs no rules
  rpc::IdleRules idle_rules;
  std::optional<ShutdownNotice> shutdown_notice;  // set once the agent has announced its shutdown
  // The masters have stored the shutdown notice, and the agent was sent the confirmation.
  bool shutdown_confirmed = false;
  bool registered = false;
  bool admitted = false;  // its admission is committed, so its assignments may be sent
  bool given_up = false;  // the node has failed or left, and the stream was silent since
  bool dismissed = false;

  [[nodiscard]] Duration slack() const { return rpc::slack_of(beat.slack_ms); }
};

class AgentSessions {
 public:
  using Agents = std::map<StreamId, AgentSession>;
  struct Listener {
    std::function<void(StreamId, const NodeName&, const rpc::Register&, Instant)> on_registered;
    // `node` is empty if the stream was not registered.
    std::function<void(StreamId, const NodeName& node)> on_closed;
  };

  // Pre: the references outlive this object.
  AgentSessions(const CoordinatorOptions& options, NodeName self, const Sightings& sightings,
                CoordinatorEffects& effects, Listener listener)
      : options_(options),
        self_(std::move(self)),
        sightings_(sightings),
        effects_(effects),
        listener_(std::move(listener)) {}

  // --- the coordinator role ---
  void on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term);
  void begin(std::uint64_t term, Instant now);
  void end();
  [[nodiscard]] bool active() const { return active_; }
  [[nodiscard]] std::uint64_t term() const { return term_; }
  void set_facts(rpc::Facts facts);
  void set_alert_rules(const std::string& text);
  // Sends the alert rules again to nodes whose labels have changed.
  void follow_labels(const ClusterState& state);

  // --- messages from agents ---
  void on_agent(StreamId stream, const NodeName& node, Instant now);
  NodeName on_closed(StreamId stream);  // returns its node; empty if it was not registered
  void on_register(StreamId stream, const rpc::Register& registration, Instant now);
  // Returns true if the node had been marked as failed or left. Pre: the stream is registered.
  bool on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now);
  // Pre: the stream is registered.
  void on_status(StreamId stream, const rpc::StatusReport& report, Instant now);
  // Pre: the stream is registered.
  void on_shutdown_notice(StreamId stream, const ShutdownNotice& shutdown_notice);
  void give_up(const NodeName& node);  // the node has failed or left
  void disconnect(const NodeName& node, const std::string& why);
  void dismiss(const std::set<NodeName>& nodes);

  // --- for each step of the coordinator ---
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const { return silence_check_; }
  // add_registrations() admits registered agents: it records their nodes and instances in the
  // replicated state, and returns the streams that batch `id` admits. Agents beyond this limit wait
  // for the next batch.
  static constexpr std::size_t kAdmittedPerBatch = 200;
  std::vector<StreamId> add_registrations(CommandBatch& batch, std::uint64_t id);
  void add_shutdown_notices(CommandBatch& batch);
  void add_reports(CommandBatch& batch);
  void on_batch_done(std::uint64_t id, bool failed);
  void confirm_shutdown_notices(const ClusterState& state);
  // Drops the agent's reports of instances that are no longer in the state, except for instances
  // that may still promise not to take over (failover/leases/failsafe.h).
  void prune_reports(StreamId stream, const ClusterState& state);

  [[nodiscard]] InputDelay& input_delay() { return input_delay_; }
  [[nodiscard]] const InputDelay& input_delay() const { return input_delay_; }
  // Until this time, an unregistered agent may just be waiting behind many other registrations.
  [[nodiscard]] Instant burst_until() const { return registration_rate_.burst_until(); }
  // When the last heartbeat from any worker arrived.
  [[nodiscard]] Instant workers_heard() const { return workers_heard_; }
  [[nodiscard]] const Agents& all() const { return agents_; }
  [[nodiscard]] AgentSession* registered(StreamId stream);                // null if not registered
  [[nodiscard]] const AgentSession* of_node(const NodeName& node) const;  // null if not registered
  [[nodiscard]] NodeName registered_on(StreamId stream) const;            // empty if not registered
  [[nodiscard]] StreamId stream_of(const NodeName& node) const;           // 0 if not registered
  // True if the node's agent is admitted and has reported that it does not run the instance.
  [[nodiscard]] bool is_gone(const ClusterState& state, const NodeName& node,
                             InstanceId instance) const;
  // See Coordinator::candidates(). A candidate must be able to read `state_version`.
  [[nodiscard]] std::map<NodeName, Candidate> candidates(std::uint32_t state_version) const;
  [[nodiscard]] std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> vitals() const;
  [[nodiscard]] std::vector<ClockReading> clocks(const WallAnchor& wall) const;
  // The current time on the other masters' clocks, extrapolated from their last heartbeats.
  [[nodiscard]] std::vector<WallTime> master_clocks(const ClusterState& state, Instant now) const;
  [[nodiscard]] std::map<NodeName, std::optional<rpc::FactsInstalled>> installed() const;

 private:
  Agents::iterator forget(Agents::iterator agent);
  void accept(StreamId stream, AgentSession& agent, const rpc::Register& registration, Instant now);
  [[nodiscard]] Agents::iterator registered_as(const NodeName& name, StreamId except);
  // True unless the agent's node has failed or left. A host that loses power does not reset its
  // connections, so its stream stays open, but that stream must not keep the name.
  [[nodiscard]] static bool holds_name(const AgentSession& agent) { return !agent.given_up; }
  void refuse(Agents::iterator agent, std::string why);
  void refuse_name(Agents::iterator agent, const Address& holder);
  void refuse_contenders(const AgentSession& holder, Instant now);
  void accept_contenders(Instant now);
  // True if membership sees a live node with this name at this RPC address.
  [[nodiscard]] bool matches_sighting(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] bool may_match_sighting(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] rpc::HelloReply reply() const;
  void reply_all();
  void send_rules(StreamId stream, AgentSession& agent);
  void close_silent(Instant now);
  enum class Admission { Done, Later, Now };
  [[nodiscard]] Admission admission_of(const AgentSession& agent, const ClusterState& state) const;
  void note_admissible(const CommandBatch& batch);
  // Stores the latest status of each instance. Returns false if the agent reports more instances
  // than a node can have.
  [[nodiscard]] static bool merge_statuses(std::map<InstanceId, InstanceStatus>& reported,
                                           const std::vector<InstanceStatus>& statuses);
  void close_over_limit(StreamId stream);

  const CoordinatorOptions& options_;
  NodeName self_;
  const Sightings& sightings_;
  CoordinatorEffects& effects_;
  Listener listener_;
  Agents agents_;
  std::map<NodeName, StreamId> registered_;  // at most one stream for each name
  std::set<StreamId> masters_;               // registered agents that are configured as masters
  std::set<StreamId> contenders_;            // agents that claim a name that is in use
  std::set<StreamId> shutting_down_;         // agents that have announced a shutdown
  std::set<StreamId> to_admit_;              // agents that may need to be admitted or readmitted
  std::vector<StreamId> admitting_;          // agents that the batch in flight admits
  CowMap<NodeName, NodeRecord> admitted_nodes_;  // as of the last add_registrations()
  std::map<NodeName, std::map<InstanceId, InstanceStatus>> reports_;  // not proposed yet
  NodeName leader_;
  Address leader_rpc_;
  std::uint64_t term_ = 0;
  bool active_ = false;
  InputDelay input_delay_;
  RegistrationRate registration_rate_;
  Instant silence_check_ = kNever;
  Instant workers_heard_ = Instant::min();
  rpc::Facts facts_;
  AlertRuleFeed rules_;
};

}  // namespace muster::agent
