// Inspects the components of an agent that no other driver monitors: its ability to start again,
// its certificate, its keyring and its snapshots.
//
// A driver (files). Used by one thread, which it blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "agent/config/posix_file_stamp.h"
#include "agent/core/events.h"
#include "api/view.h"

namespace muster::agent {

inline constexpr std::chrono::seconds kSelfCheckEvery{2};

class PosixSelfInspection {
 public:
  // `read` loads `file`, and is empty if the agent has no configuration file. Pre: `config`
  // outlives this object.
  PosixSelfInspection(const Config& config, std::string file, std::function<Result<Config>()> read);

  // Returns the state of each component. `snapshot_interval` is the current setting. Also touches
  // the "alive" file, from whose time the outage after a power cut is measured.
  [[nodiscard]] std::vector<ComponentChanged> run(const View& view, Duration snapshot_interval);

 private:
  [[nodiscard]] std::string file_trouble();
  void check_certificate(const View& view, std::vector<ComponentChanged>& found) const;
  [[nodiscard]] std::string snapshots_trouble(Duration interval) const;

  const Config& config_;
  std::string file_;
  std::function<Result<Config>()> read_;
  std::optional<FileStamp> loaded_;  // of the file when it last loaded successfully
  bool is_system_service_;
};

// The last time at which an agent is known to have run in this data directory, or 0 if there is
// none.
[[nodiscard]] WallTime last_alive_time(const std::string& data_dir);

// When the certificate of the active CA expires, or 0 if there is none.
[[nodiscard]] WallTime ca_expiry(const ClusterState& state);

}  // namespace muster::agent
