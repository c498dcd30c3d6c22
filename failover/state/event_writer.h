// Writes the events and decisions of one command into the state.
//
// Core; used by Applying. It stores fields or, while an older master is in the cluster, the frozen
// sentence of base/model/legacy_texts.h.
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

// An instance that was restarted this often has its repeated events folded.
inline constexpr std::uint32_t kRestartsUntilFolded = 5;
inline constexpr std::chrono::minutes kFoldedWithin{10};

// What an event is about: an instance, {"node", "n1"}, {"token", id}, or by default the cluster.
struct EventSubject {
  EventSubject() = default;
  EventSubject(std::string_view of_type, std::string its_name)
      : type(of_type), name(std::move(its_name)) {}
  EventSubject(const Placement& placement)  // NOLINT(*-explicit-*): an instance is a subject
      : type("instance"), name(std::to_string(placement.instance)), instance(&placement) {}

  std::string_view type = "cluster";
  std::string name;
  const Placement* instance = nullptr;
};

class EventWriter {
 public:
  // Fields with an empty value are left out. Subject and actor add their own.
  using Fields = std::initializer_list<EventFields::value_type>;

  // Pre: both outlive it.
  EventWriter(ClusterState& state, const Command& command) : state_(state), command_(command) {}

  [[nodiscard]] bool is_typed() const { return state_.version >= kTypedEventsSince; }

  [[nodiscard]] bool has_written() const { return has_written_; }

  // `key`: "KIND" or "KIND.VARIANT" of base/model/event_messages.cpp. `grounds`: Decision::grounds.
  void add(std::string_view key, const EventSubject& subject, Fields fields = {},
           std::vector<std::string> grounds = {});
  // Likewise, and returns the answer to the command: the text without its actor and comment.
  std::string announce(std::string_view key, const EventSubject& subject, Fields fields = {},
                       std::vector<std::string> grounds = {});
  // Only that answer, for a command that changes nothing.
  [[nodiscard]] static std::string answer(std::string_view key, const EventSubject& subject,
                                          Fields fields = {});

  // Call it before add_status() with all statuses that the command reports.
  void expect(const std::vector<InstanceStatus>& statuses);
  // An event that is dated by the instance's agent. In a crash loop it takes the place of the
  // instance's earlier events of its kind, counts them in its field `repeats`, and is no decision.
  void add_status(std::string_view key, const Placement& instance, WallTime at, Fields fields);

  // A decision without an event.
  void record(Decision decision);
  void record_commit(const Decision& committed, WallTime at);
  void trim_decisions();  // to ClusterState::decision_log_size

  // After the command: drops what was folded, then the oldest events beyond kEventsMax.
  void finish();

 private:
  void drop_oldest_decision();
  using Repeated = std::pair<InstanceId, std::string>;  // an instance, and a kind of its events

  [[nodiscard]] EventRecord make(std::string_view key, const EventSubject& subject, Fields fields,
                                 WallTime at);
  void append(EventRecord event, std::vector<std::string> grounds);

  bool has_written_ = false;
  ClusterState& state_;
  const Command& command_;
  std::map<Repeated, std::vector<std::pair<std::uint64_t, std::uint64_t>>>
      foldable_;                    // the sequence of each such event, and how many it stands for
  std::set<std::uint64_t> folded_;  // sequences
};

}  // namespace muster::failover
