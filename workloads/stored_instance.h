// What must an agent remember to find its workloads again after it was restarted?
#pragma once

#include <cstdint>
#include <string>

#include "base/model/rpc.h"

namespace muster::workloads {

struct StoredInstance {
  rpc::Assignment assignment;
  std::int64_t pid = 0;          // 0: was not started, or was about to be
  std::uint64_t start_time = 0;  // clock ticks after boot: field 22 of /proc/PID/stat
  std::uint32_t restarts = 0;
  bool post_start_due = false;  // it runs, and its postStart has not ended well yet
  bool started = false;         // it has passed its startup probe, or else its liveness probe
  // A member of a group: from before its promote hook starts until its demote hook has succeeded.
  bool may_be_active = false;
  bool ran_before_reboot = false;  // set when it is loaded: it had a pid in an earlier boot
  bool operator==(const StoredInstance&) const = default;
};

}  // namespace muster::workloads
