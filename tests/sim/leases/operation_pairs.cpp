#include "operation_pairs.h"

#include <array>

namespace muster::sim {
namespace {

constexpr std::array kOperationNames{
    "apply",          "scale",        "restart",          "stop",         "rollout revert",
    "unmanage",       "acknowledge",  "brake release",    "rebalance",    "masters transfer",
    "masters remove", "recover",      "snapshot restore", "group switch", "node cordon",
    "node drain",     "node label",   "node remove",      "node replace", "node forget",
    "agent stop",     "agent restart"};
static_assert(kOperationNames.size() == static_cast<std::size_t>(Operation::RestartAgent) + 1);

constexpr std::array kSituationNames{"in failsafe mode",    "without a quorum", "while paused",
                                     "during an extension", "in a switchover",  "as a cut heals"};
static_assert(kSituationNames.size() == static_cast<std::size_t>(Situation::Healing) + 1);

constexpr std::array kTargetNames{"", " (holder)", " (standby)", " (bystander)"};

std::vector<OperationPair> list_pairs() {
  std::vector<OperationPair> pairs;
  for (std::size_t command = 0; command < kOperationNames.size(); ++command) {
    const auto operation = static_cast<Operation>(command);
    const std::vector<Target> targets =
        operation < Operation::Switch
            ? std::vector{Target::Cluster}
            : std::vector{Target::Holder, Target::Standby, Target::Bystander};
    for (std::size_t situation = 0; situation < kSituationNames.size(); ++situation) {
      for (const Target target : targets)
        pairs.push_back({operation, static_cast<Situation>(situation), target});
    }
  }
  return pairs;
}

}  // namespace

std::string to_text(const OperationPair& pair) {
  return std::string(kOperationNames.at(static_cast<std::size_t>(pair.operation))) +
         kTargetNames.at(static_cast<std::size_t>(pair.target)) + " " +
         kSituationNames.at(static_cast<std::size_t>(pair.situation));
}

const std::vector<OperationPair>& all_pairs() {
  static const std::vector<OperationPair> pairs = list_pairs();
  return pairs;
}

std::vector<std::string> missed_pairs(const std::set<std::string>& reached) {
  std::vector<std::string> missed;
  for (const OperationPair& pair : all_pairs()) {
    if (!reached.contains(to_text(pair))) missed.push_back(to_text(pair));
  }
  return missed;
}

}  // namespace muster::sim
