// Checks the components of an agent that no other driver looks after: whether it would start
// again, its certificate, its keyring and its snapshots.
//
// A driver (files). One thread, which it blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/config/posix_file_stamp.h"
#include "agent/core/events.h"

namespace muster::agent {

inline constexpr std::chrono::seconds kSelfCheckEvery{2};

class PosixSelfInspection {
 public:
  // `read` loads `file`; empty: the agent has none. Pre: `config` outlives this object.
  PosixSelfInspection(const Config& config, std::string file, std::function<Result<Config>()> read);

  // The state of each component. `snapshot_interval`: the one in force. It also leaves
  // a sign of life, from which the outage after a power cut is counted.
  [[nodiscard]] std::vector<PartChanged> run(const View& view, Duration snapshot_interval);

 private:
  [[nodiscard]] std::string file_trouble();
  void check_certificate(const View& view, std::vector<PartChanged>& found) const;
  [[nodiscard]] std::string snapshots_trouble(Duration interval) const;

  const Config& config_;
  std::string file_;
  std::function<Result<Config>()> read_;
  std::optional<FileStamp> loaded_;  // of the file, when it was last known to load
  bool is_system_service_;
};

// When an agent last ran in this data directory; 0: that is not known.
[[nodiscard]] WallTime last_sign_of_life(const std::string& data_dir);

// When the certificate of the active CA expires; 0: there is none.
[[nodiscard]] WallTime authority_ends(const ClusterState& state);

}  // namespace muster::agent
