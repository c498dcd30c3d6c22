// What do instances that have ended leave to be read, and for how long?
//
// A driver (files). Free functions without state; any thread but the control thread. They know the
// names that workloads/logs/posix_outputs.h gives, and the bare N.log of the agents before that.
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
  std::string workload;     // empty: an agent that did not write it down started it
  std::string path;         // N.log; N.log.1 and so on are older
  std::uint64_t bytes = 0;  // of all its files
  WallTime written{};       // when the last byte came
  bool ended = false;
  bool operator==(const KeptOutput&) const = default;
};

// Of every instance with output in `directory`, by instance.
[[nodiscard]] std::vector<KeptOutput> kept_outputs(const std::string& directory);

// The unit whose output the journal has instead (PosixOutputs::refer()); empty: the files have it.
[[nodiscard]] std::string unit_of_output(const std::string& directory, InstanceId instance);

struct OutputLimits {
  Duration keep_ended{};              // after the end of an instance
  std::uint64_t ended_bytes_max = 0;  // of all that have ended
};

// Notes which instances have ended since the last call, removes the files of those whose time is
// over, and then the oldest until the rest fits. `running`: instances whose files are not touched.
void expire_outputs(const std::string& directory, const std::set<InstanceId>& running,
                    const OutputLimits& limits, WallTime now);

}  // namespace muster::workloads
