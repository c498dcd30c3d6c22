// Checks what receivers get: one first message and one all-clear for each cause, separate messages
// for unrelated causes, and a message for every workload that is down for its clients.
//
// A cause is a time for which the simulated node is off, or no process of the workload answers.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/world/world.h"

namespace muster::sim {

class PageChecker {
 public:
  static constexpr Duration kPagedWithin = std::chrono::seconds(60);

  explicit PageChecker(World& world);  // it observes the world from now on
  PageChecker(const PageChecker&) = delete;
  PageChecker& operator=(const PageChecker&) = delete;

  [[nodiscard]] std::size_t first_messages() const { return first_messages_; }
  [[nodiscard]] std::size_t all_clears() const { return all_clears_; }

 private:
  struct Thread {  // the messages of one group, from the first to the all-clear
    std::size_t number = 0;
    std::set<std::string> subjects{};  // such as "node n1"
    std::set<std::string> firing{};    // subjects, as of the last message
  };
  struct Cause {
    Instant since{};
    Instant noticeable_since = kNever;  // by a coordinator that has no reason to wait
    std::map<std::string, std::pair<std::size_t, WallTime>>
        threads{};  // by receiver; with the start of the last alert
  };
  void observe();
  void follow_causes(const ClusterState* state);
  void follow_state(const ClusterState& state);
  void check_message(const alerting::Notification& message);
  void check_one_thread(const std::string& receiver, const Thread& thread,
                        const alerting::NotifiedAlert& alert, const std::string& subject);
  void check_related(const Thread& thread, const std::string& subject);
  void check_paged(const ClusterState& state);
  void report(const char* rule, std::string text);

  World& world_;
  std::size_t read_ = 0;  // of World::delivered()
  std::size_t first_messages_ = 0;
  std::size_t all_clears_ = 0;
  std::map<std::pair<std::string, std::string>, Thread> open_;  // by receiver and group key
  std::map<std::string, Cause> causes_;                         // by subject
  std::map<std::string, WorkloadSpec> specs_;
  std::map<std::string, Instant> raised_at_;  // by fingerprint
  std::map<std::string, Instant> hit_at_;  // when a workload last had an instance on a failed node
  std::uint64_t term_ = 0;
  std::pair<Instant, WallTime> began_;
  bool has_clock_jumped_ = false;
};

}  // namespace muster::sim
