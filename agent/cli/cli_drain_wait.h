// Waits until a node is drained, and says whether anything serves worse for it.
//
// A driver (stdout, an agent's API).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <nlohmann/json_fwd.hpp>

#include "agent/cli/cli_client.h"
#include "base/time.h"

namespace muster::agent {

class DrainWait {
 public:
  DrainWait(Target target, std::string node) : target_(std::move(target)), node_(std::move(node)) {}

  // Before the drain is ordered: an exclusive instance may be gone before the first look.
  void note_workloads();
  // Prints what is left on the node whenever that changes, until nothing is, no workload serves
  // worse than before, and the node does not coordinate unless no other can. Failed: something
  // stays or serves worse, or the drain was called off; the reason was printed.
  Exit until_drained(Duration deadline);
  // Prints what the removal of the node waits for, if that has changed.
  void tell_of_removal();

 private:
  struct Look {  // each text has a line for each finding
    bool draining = false;
    std::string open;    // what is waited for
    std::string failed;  // what waiting does not fix
    std::string notes;   // what is incomplete, but no reason to wait
  };
  struct Before {  // a workload, when it was first seen on the node
    std::int64_t ready = 0;
    bool had_active = false;
  };
  [[nodiscard]] Result<Look> look();
  void look_at(const nlohmann::json& workload, Look& seen);
  void judge_moved(const nlohmann::json& workload, const Before& before, Look& seen) const;
  [[nodiscard]] bool can_spare_standby(const nlohmann::json& workload) const;

  Target target_;
  std::string node_;
  std::map<std::string, Before> moved_;  // the workloads that had an instance there
  std::string told_;
};

}  // namespace muster::agent
