// Passes the volumes that an image declares from an instance to its successor on this node.
//
// A driver (one file). The volumes are named after the first instance that had them, their owner.
// A later instance of the same workload and index uses the same ones. They are never deleted.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/io/posix_lane.h"

namespace muster::workloads {

class PosixVolumeClaims {
 public:
  struct Claimant {
    std::string workload;
    std::uint32_t index = 0;
    InstanceId instance = 0;
  };
  // Reads the file, which need not exist, and so blocks. `warn` is called on another thread if it
  // cannot be written.
  PosixVolumeClaims(std::string path, std::function<void(const std::string&)> warn);

  // Returns the owner of the volumes that a new container gets. Exhausted: a container of the
  // predecessor still has them, as `runs` says.
  [[nodiscard]] Result<InstanceId> claim(const Claimant& who,
                                         const std::function<bool(InstanceId)>& runs);
  void note_running(const Claimant& who);  // a container that an earlier agent has started

 private:
  struct Claim {
    Claimant user;  // the last
    InstanceId owner = 0;
  };
  Claim* claim_of(const Claimant& who);
  void save();

  const std::string path_;
  const std::function<void(const std::string&)> warn_;
  std::vector<Claim> claims_;              // oldest first
  PosixLane lane_{std::chrono::hours(1)};  // an older list must not overtake a newer one
};

}  // namespace muster::workloads
