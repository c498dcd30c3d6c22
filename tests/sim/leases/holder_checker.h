// Checks that a member that was healthy and active throughout is not demoted.
//
// The checker watches one process until something happens that justifies its demotion.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/world/world.h"

namespace muster::sim {

struct Holder {
  NodeName node;
  Process process;
};
// Returns the process that runs exclusively, is promoted, or has the floating IP. Returns nothing
// if there is none.
[[nodiscard]] std::optional<Holder> holder_of(const World& world, const WorkloadSpec& spec);

class HolderChecker {
 public:
  explicit HolderChecker(World& world) : world_(world) {}

  void watch(const WorkloadSpec& spec, Holder holder);
  // Stops watching, because an operator has moved the member, its node has failed, or only this
  // member is cut off.
  void allow_demotion() { holder_.reset(); }
  void observe();  // call every few milliseconds

 private:
  [[nodiscard]] bool is_another_chosen() const;
  void report_violation(const std::string& what);

  World& world_;
  WorkloadSpec spec_;
  std::optional<Holder> holder_;
};

// Checks that, with `awaitRelease`, no node runs onAcquire before another node's onRelease has
// succeeded, unless the masters have lost that node or the workload meanwhile.
class ReleaseChecker {
 public:
  ReleaseChecker(World& world, std::string workload)
      : world_(world), workload_(std::move(workload)) {}
  void on_hook(const NodeName& node, const agent::RunHook& hook, bool succeeds);
  void observe();  // call often

 private:
  World& world_;
  std::string workload_;
  std::set<NodeName> attached_;
};

}  // namespace muster::sim
