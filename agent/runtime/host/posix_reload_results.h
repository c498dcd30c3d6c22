// Stores the results of an agent's recent reloads for `muster reload`.
//
// A driver (files). The agent writes the file to its data directory, readable only by its user and
// root. `muster reload` reads from it which process to signal, and waits for the result to appear.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

struct ReloadResult {
  Instant asked{};  // control_now() at the signal; the files were read after this time
  std::vector<std::string> done;     // human-readable, one line each
  std::vector<std::string> refused;  // files that were rejected, and why
  bool changed = true;               // false if the settings and keys are the same as before
};

struct ReloadResults {
  static constexpr std::size_t kMax = 16;

  std::int64_t pid = 0;          // of the agent, which reloads on SIGHUP
  std::uint64_t start_time = 0;  // from workloads::start_time_of()
  // at most kMax, because several clients may reload at once
  std::vector<ReloadResult> newest_last{};
};

[[nodiscard]] ReloadResults own_reload_results();  // for this process, with no reloads yet
[[nodiscard]] std::string reload_results_path(const std::string& data_dir);
[[nodiscard]] Status save_reload_results(const std::string& data_dir, const ReloadResults& results);
// Fails as failover::read_file_up_to() does, or with DataLoss if the content is invalid.
[[nodiscard]] Result<ReloadResults> load_reload_results(const std::string& data_dir);

}  // namespace muster::agent
