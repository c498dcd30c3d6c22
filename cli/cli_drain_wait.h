// Waits until a node is drained, and reports workloads that the drain has degraded.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include <nlohmann/json_fwd.hpp>

#include "base/time.h"
#include "cli/cli_client.h"

namespace muster::agent {

class DrainWait {
 public:
  DrainWait(Target target, std::string node) : target_(std::move(target)), node_(std::move(node)) {}

  // Call this before requesting the drain: an exclusive instance may be gone before the first poll.
  void record_workloads();
  // Waits until the node is empty, no workload is degraded, and the node is not the coordinator
  // (unless no other master can take over). Prints the remaining work whenever it changes. Returns
  // Failed, after printing the reason, if an instance stays, a workload stays degraded, or the
  // drain was cancelled.
  Exit until_drained(Duration deadline);
  // Prints what the removal of the node is waiting for, if that has changed.
  void report_removal_progress();

 private:
  struct Progress {  // each string has one line per finding
    bool draining = false;
    std::string pending;  // conditions to wait for
    std::string failed;   // problems that waiting does not fix
    std::string notes;    // incomplete states that are no reason to wait
  };
  struct Baseline {  // the state of a workload when it was first seen on the node
    std::int64_t ready = 0;
    bool had_active = false;
  };
  [[nodiscard]] Result<Progress> read_progress();
  void examine_workload(const nlohmann::json& workload, Progress& progress);
  void examine_moved(const nlohmann::json& workload, const Baseline& before,
                     Progress& progress) const;
  [[nodiscard]] bool can_spare_standby(const nlohmann::json& workload) const;

  Target target_;
  std::string node_;
  std::map<std::string, Baseline> moved_;  // the workloads that had an instance on the node
  std::string printed_;
};

}  // namespace muster::agent
