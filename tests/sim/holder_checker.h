// Checks that a member that was healthy and active throughout is not demoted.
//
// It watches one process, until something happens that justifies its demotion.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "world.h"

namespace muster::sim {

struct Holder {
  NodeName node;
  Process process;
};
// The process that runs exclusively, is promoted, or has the floating IP. Nothing: none does.
[[nodiscard]] std::optional<Holder> holder_of(const World& world, const WorkloadSpec& spec);

class HolderChecker {
 public:
  explicit HolderChecker(World& world) : world_(world) {}

  void watch(const WorkloadSpec& spec, Holder holder);
  // An operator has moved the member, its node has failed, or it alone is cut off.
  void excuse() { holder_.reset(); }
  void look();  // every few milliseconds

 private:
  [[nodiscard]] bool is_another_chosen() const;
  void complain(const std::string& what);

  World& world_;
  WorkloadSpec spec_;
  std::optional<Holder> holder_;
};

}  // namespace muster::sim
