// Lists the log files of instances, and removes those of ended instances by age and total size.
//
// A driver (files). Free functions without state; any thread but the control thread. They handle
// the file names of workloads/logs/posix_outputs.h, and the lone N.log that older agents wrote.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace muster::workloads {

struct KeptOutput {
  InstanceId instance = 0;
  std::string workload;     // empty if started by an older agent that did not record it
  std::string path;         // N.log; N.log.1 and so on are older
  std::uint64_t bytes = 0;  // total of all its files
  WallTime written{};       // time of the last write
  bool ended = false;
  bool operator==(const KeptOutput&) const = default;
};

// Lists every instance that has output in `directory`, sorted by instance id.
[[nodiscard]] std::vector<KeptOutput> kept_outputs(const std::string& directory);

// Returns the systemd unit under which the journal has the instance's output
// (PosixOutputs::refer_to_journal()). Empty if the output is in the files.
[[nodiscard]] std::string unit_of_output(const std::string& directory, InstanceId instance);

struct OutputLimits {
  Duration keep_ended{};              // retention after an instance has ended
  std::uint64_t ended_bytes_max = 0;  // total size for all ended instances
};

struct NextExpiry {
  Duration due_in{};  // if no instance starts or ends, and the limits stay
  Duration pause{};   // in any case: a call examines every file, so many files mean few calls
};

// Marks the instances that have ended since the last call, and removes the files whose retention
// has expired. Then removes the oldest files until the rest fit the size limit. The logs of
// `running` instances are not touched.
NextExpiry expire_outputs(const std::string& directory, const std::set<InstanceId>& running,
                          const OutputLimits& limits, WallTime now);

}  // namespace muster::workloads
