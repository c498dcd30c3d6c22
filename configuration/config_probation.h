// Decides whether this agent keeps a new version of the config set `agents`, or returns to the last
// good version.
//
// Core; owned by Node. A new version is on probation until it has been in use for kProbationPeriod.
// It is recorded as good at that moment, not at a restart. The agent rolls back without outside
// help, after a crash or when it has no coordinator.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/model/config_items.h"
#include "base/time.h"

namespace muster::configuration {

inline constexpr Duration kProbationPeriod = std::chrono::seconds(30);
// The longest time without a coordinator during a probation. It allows for several elections.
inline constexpr Duration kNoCoordinatorMax = std::chrono::seconds(10);

// Stores the last good version and the report on disk. The write must be durable before any later
// effect, and has no reply. An agent that shuts down cleanly deletes a report with the verdict
// Trying. If the next start finds such a report, the agent has crashed.
struct SaveProbation {
  AgentsConfig good;
  AgentsReport report;
};
struct UseAgentsConfig {  // Answered by one call of on_used(). A refused version changes nothing.
  AgentsConfig config;
};
struct ProbationFailed {  // for the log and the metrics
  std::string reason;     // "refused", "crashed" or "alone" (no coordinator)
  std::string text;
};
// An AgentsReport is sent to the coordinator.
using ProbationEffect = std::variant<SaveProbation, UseAgentsConfig, AgentsReport, ProbationFailed>;

class ConfigProbation {
 public:
  explicit ConfigProbation(SaveProbation kept);  // `kept.good` is already in use

  void on_wanted(const AgentsConfig& wanted);
  void on_used(const AgentsConfig& config, const Status& used, Instant now);
  void on_coordinator(bool is_known, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<ProbationEffect> take_effects();

  [[nodiscard]] const AgentsReport& report() const { return kept_.report; }
  [[nodiscard]] std::uint64_t version() const { return in_use_.version; }

 private:
  void record_verdict(Verdict verdict, std::string why = {});
  void give_up(const char* reason, const std::string& why);

  SaveProbation kept_;
  AgentsConfig in_use_;
  AgentsConfig requested_;  // the version that was last requested
  Instant ends_at_ = kNever;
  Instant no_coordinator_since_ = kNever;
  std::vector<ProbationEffect> effects_;
};

}  // namespace muster::configuration
