// The streams of agents to a master: who is registered under which name, and what each has said.
//
// A core; owned by Coordinator. Every master answers agents and names the coordinator. Only the
// coordinator registers them. When two agents claim one name, membership decides which one has it.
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
  std::uint64_t admitting = 0;  // the batch that takes it in; 0: none yet
  Instant last_heard{};
  Instant registered_at{};
  Instant progress_at{};     // a large frame was moving then
  Instant receives_until{};  // it gets no further config sets before
  // Its registration, while another agent is registered under its name at another address: it is
  // taken when that one is gone, and refused when that one is heard again.
  std::optional<rpc::Register> contends;
  Instant contends_since{};
  std::map<InstanceId, InstanceStatus> said;  // by its registration, kept up to date by reports
  std::optional<rpc::FactsInstalled> installed;
  std::uint64_t facts_told = 0;      // the revision of those that answered its registration
  rpc::Heartbeat beat;               // the last one
  Instant beat_at = Instant::min();  // when it came
  AgentsReport config;
  std::uint64_t rules_sent = 0;  // fnv1a64() of their text; 0: it runs none
  rpc::IdleRules idle_rules;
  std::optional<Parting> parting;  // that it has announced
  bool parting_known = false;      // to the masters, and it was notified of that
  bool registered = false;
  bool admitted = false;  // its batch is done: its assignments are the truth
  bool given_up = false;  // membership ended the node, and this stream has said nothing since
  bool dismissed = false;

  [[nodiscard]] Duration slack() const { return rpc::slack_of(beat.slack_ms); }
};

class AgentSessions {
 public:
  using Agents = std::map<StreamId, AgentSession>;
  struct Listener {
    std::function<void(StreamId, const NodeName&, const rpc::Register&, Instant)> on_registered;
    // `node`: empty if the stream was not registered.
    std::function<void(StreamId, const NodeName& node)> on_closed;
  };

  // Pre: the references outlive it.
  AgentSessions(const CoordinatorOptions& options, NodeName self, const Sightings& sightings,
                CoordinatorEffects& effects, Listener listener)
      : options_(options),
        self_(std::move(self)),
        sightings_(sightings),
        effects_(effects),
        listener_(std::move(listener)) {}

  // --- the role ---
  void on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term);
  void begin(std::uint64_t term, Instant now);
  void end();
  [[nodiscard]] bool active() const { return active_; }
  [[nodiscard]] std::uint64_t term() const { return term_; }
  void set_facts(rpc::Facts facts);
  void set_alert_rules(const std::string& text);
  // Rules select nodes by labels, and an agent does not know those of `muster node label`.
  void follow_labels(const ClusterState& state);

  // --- what agents say ---
  void on_agent(StreamId stream, const NodeName& node, Instant now);
  NodeName on_closed(StreamId stream);  // the node whose registered stream it was; else empty
  void on_register(StreamId stream, const rpc::Register& registration, Instant now);
  // True: membership had given its node up. Pre: it is registered.
  bool on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now);
  void on_status(StreamId stream, const rpc::StatusReport& report, Instant now);  // Pre: likewise
  void on_parting(StreamId stream, const Parting& parting);                       // Pre: likewise
  void give_up(const NodeName& node);  // it was found to have failed or left
  void disconnect(const NodeName& node, const std::string& why);
  void dismiss(const std::set<NodeName>& nodes);

  // --- for each step of the coordinator ---
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const { return silence_check_; }
  // Returns the streams that batch `id` admits. After so many, the others wait for the next batch.
  static constexpr std::size_t kAdmittedPerBatch = 200;
  std::vector<StreamId> add_registrations(CommandBatch& batch, std::uint64_t id);
  void add_partings(CommandBatch& batch);
  void add_reports(CommandBatch& batch);
  void on_batch_done(std::uint64_t id, bool failed);
  void confirm_partings(const ClusterState& state);
  // What an agent said of instances that are forgotten by now is of no use any more, unless they
  // may still give promises.
  void prune_reports(StreamId stream, const ClusterState& state);

  [[nodiscard]] InputDelay& input_delay() { return input_delay_; }
  [[nodiscard]] const InputDelay& input_delay() const { return input_delay_; }
  // Until then an agent that has not registered may only be waiting for its turn.
  [[nodiscard]] Instant crowd_until() const { return registration_rate_.crowd_until(); }
  // The last heartbeat of an agent that is no master.
  [[nodiscard]] Instant workers_heard() const { return workers_heard_; }
  [[nodiscard]] const Agents& all() const { return agents_; }
  [[nodiscard]] AgentSession* registered(StreamId stream);                // null: it is not
  [[nodiscard]] const AgentSession* of_node(const NodeName& node) const;  // likewise
  [[nodiscard]] NodeName registered_on(StreamId stream) const;            // empty: nobody is
  [[nodiscard]] StreamId stream_of(const NodeName& node) const;  // a registered one; 0: none
  // The agent of this node is admitted, and has said that it does not run the instance.
  [[nodiscard]] bool is_gone(const ClusterState& state, const NodeName& node,
                             InstanceId instance) const;
  // As Coordinator's. `state_version`: what a candidate must be able to read.
  [[nodiscard]] std::map<NodeName, Candidate> candidates(std::uint32_t state_version) const;
  [[nodiscard]] std::map<NodeName, std::pair<Instant, rpc::Heartbeat>> vitals() const;
  [[nodiscard]] std::vector<ClockReading> clocks(const WallAnchor& wall) const;
  // What the clocks of the other masters say now, by their last heartbeats.
  [[nodiscard]] std::vector<WallTime> master_clocks(const ClusterState& state, Instant now) const;
  [[nodiscard]] std::map<NodeName, std::optional<rpc::FactsInstalled>> installed() const;

 private:
  Agents::iterator forget(Agents::iterator agent);
  void take(StreamId stream, AgentSession& agent, const rpc::Register& registration, Instant now);
  [[nodiscard]] Agents::iterator registered_as(const NodeName& name, StreamId except);
  // A host that lost its power resets nothing: its stream stays, and holds no name.
  [[nodiscard]] static bool holds_name(const AgentSession& agent) { return !agent.given_up; }
  void refuse_name(Agents::iterator agent, const Address& holder);
  void refuse_contenders(const AgentSession& holder, Instant now);
  void take_contenders(Instant now);
  // Membership sees a node of this name alive, and the agent at this address is the one.
  [[nodiscard]] bool is_the_one_seen(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] bool may_be_the_one_seen(const NodeName& node, const Address& rpc) const;
  [[nodiscard]] rpc::HelloReply reply() const;
  void reply_all();
  void send_rules(StreamId stream, AgentSession& agent);
  void cut_silent(Instant now);
  enum class Admission { Done, Later, Now };
  [[nodiscard]] Admission admission_of(const AgentSession& agent, const ClusterState& state,
                                       std::uint32_t service_ips) const;
  void note_admissible(const CommandBatch& batch);
  // What an agent says of its instances, the last word on each; false: of more than there can be.
  [[nodiscard]] static bool hear(std::map<InstanceId, InstanceStatus>& said,
                                 const std::vector<InstanceStatus>& statuses);
  void cut_boundless(StreamId stream);

  const CoordinatorOptions& options_;
  NodeName self_;
  const Sightings& sightings_;
  CoordinatorEffects& effects_;
  Listener listener_;
  Agents agents_;
  std::map<NodeName, StreamId> registered_;  // of them; a name has one at most
  std::set<StreamId> masters_;               // the registered of them that are set up as masters
  std::set<StreamId> contenders_;            // those that contend
  std::set<StreamId> parting_;               // those that have announced a parting
  std::set<StreamId> to_admit_;              // those that may have to be admitted, or again
  std::vector<StreamId> admitting_;          // by the batch in flight
  CowMap<NodeName, NodeRecord> admitted_nodes_;  // as add_registrations() has last seen them
  bool stores_service_ips_ = false;              // likewise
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
  rpc::AlertRules rules_;
  CowMap<NodeName, NodeRecord> nodes_;  // as follow_labels() has last seen them
};

}  // namespace muster::agent
