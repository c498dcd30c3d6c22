// Writes the events and decisions of one command into the state.
//
// Core; used by Applying. It stores an event as fields. While an older master is in the cluster, it
// stores the fixed sentence from base/model/legacy_texts.h instead.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/model/cluster_state.h"
#include "base/model/command.h"

namespace muster::failover {

// After this many restarts, the repeated events of an instance are folded into one.
inline constexpr std::uint32_t kRestartsUntilFolded = 5;
inline constexpr std::chrono::minutes kFoldedWithin{10};

// The subject of an event: an instance, {"node", "n1"}, {"token", id}, or by default the cluster.
struct EventSubject {
  EventSubject() = default;
  EventSubject(std::string_view of_type, std::string subject_name)
      : type(of_type), name(std::move(subject_name)) {}
  EventSubject(const Placement& placement)  // NOLINT(*-explicit-*): an instance is a subject
      : type("instance"), name(std::to_string(placement.instance)), instance(&placement) {}

  std::string_view type = "cluster";
  std::string name;
  const Placement* instance = nullptr;
};

class EventWriter {
 public:
  // Fields with an empty value are omitted. The fields of the subject and the actor are added
  // automatically.
  using Fields = std::initializer_list<EventFields::value_type>;

  // Pre: `state` and `command` outlive this object.
  EventWriter(ClusterState& state, const Command& command) : state_(state), command_(command) {}

  [[nodiscard]] bool is_typed() const { return state_.version >= kRelease0_10; }

  [[nodiscard]] bool has_written() const { return has_written_; }

  // `key` is a "KIND" or "KIND.VARIANT" from base/model/event_messages.cpp. `grounds` becomes
  // Decision::grounds.
  void add(std::string_view key, const EventSubject& subject, Fields fields = {},
           std::vector<std::string> grounds = {});
  // Like add(), and returns the response to the command: the event's text without its actor and
  // comment.
  std::string announce(std::string_view key, const EventSubject& subject, Fields fields = {},
                       std::vector<std::string> grounds = {});
  // Returns that response without adding an event, for a command that changes nothing.
  [[nodiscard]] static std::string answer(std::string_view key, const EventSubject& subject,
                                          Fields fields = {});

  // Must be called before add_status(), with all statuses that the command reports.
  void expect(const std::vector<InstanceStatus>& statuses);
  // Adds an event whose time comes from the instance's agent. In a crash loop, the event replaces
  // the instance's earlier events of the same kind, counts them in its field `repeats`, and is not
  // recorded as a decision.
  void add_status(std::string_view key, const Placement& instance, WallTime at, Fields fields);

  // Records a decision without adding an event.
  void record(Decision decision);
  void record_commit(const Decision& committed, WallTime at);
  void trim_decisions();  // trims them to ClusterState::decision_log_size

  // Called after the command. Drops the folded events, then the oldest events beyond kEventsMax.
  void finish();

 private:
  void drop_oldest_decision();
  using Repeated = std::pair<InstanceId, std::string>;  // an instance and an event kind

  [[nodiscard]] EventRecord make(std::string_view key, const EventSubject& subject, Fields fields,
                                 WallTime at);
  void append(EventRecord event, std::vector<std::string> grounds);

  bool has_written_ = false;
  ClusterState& state_;
  const Command& command_;
  // The sequence number of each such event, and the number of events that it represents.
  std::map<Repeated, std::vector<std::pair<std::uint64_t, std::uint64_t>>> foldable_;
  std::set<std::uint64_t> folded_;  // sequence numbers
};

}  // namespace muster::failover
