// Does this agent go on with a version of the agents' configuration, or return to the last good
// one?
//
// Core; owned by Node. A version is good when it was in use for kTrial, and is recorded as that
// then, not at a restart. It needs nobody to return: a crash or the want of a coordinator does it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/model/supplies.h"
#include "base/time.h"

namespace muster::configuration {

inline constexpr Duration kTrial = std::chrono::seconds(30);
// Without a coordinator during a trial: several elections fit into it.
inline constexpr Duration kAloneMax = std::chrono::seconds(10);

// Durable before any later effect; not answered. An agent that ends in order forgets a report that
// is Trying: so the next one knows a crash by finding one.
struct KeepTrial {
  AgentsConfig good;
  AgentsReport report;
};
struct UseAgentsConfig {  // answered by one on_used(); what is refused changes nothing
  AgentsConfig config;
};
struct TrialFailed {   // for people and metrics
  std::string reason;  // "refused", "crashed", "alone"
  std::string text;
};
// An AgentsReport is for the coordinator.
using TrialEffect = std::variant<KeepTrial, UseAgentsConfig, AgentsReport, TrialFailed>;

class ConfigProbation {
 public:
  explicit ConfigProbation(KeepTrial kept);  // its good version is in use

  void on_wanted(const AgentsConfig& wanted);
  void on_used(const AgentsConfig& config, const Status& used, Instant now);
  void on_coordinator(bool there, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<TrialEffect> take_effects();

  [[nodiscard]] const AgentsReport& report() const { return kept_.report; }
  [[nodiscard]] std::uint64_t version() const { return in_use_.version; }

 private:
  void tell(Verdict verdict, std::string why = {});
  void give_up(const char* reason, const std::string& why);

  KeepTrial kept_;
  AgentsConfig in_use_;
  AgentsConfig asked_;  // to be used, last
  Instant ends_ = kNever;
  Instant alone_since_ = kNever;
  std::vector<TrialEffect> effects_;
};

}  // namespace muster::configuration
