// What came of an agent's last reloads, for those who asked for them?
//
// A driver (files). The agent leaves it in its data directory, where nobody but its user and root
// may read it; `muster reload` finds there whom to signal, and waits for the answer.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/time.h"

namespace muster::agent {

struct ReloadWord {
  Instant asked{};                // control_now() at the signal: what was read is as it was later
  std::vector<std::string> done;  // for people, a line each
  std::vector<std::string> refused;  // files that were not taken, and why
  bool changed = true;  // false: the agent runs with the same settings and keys as before
};

struct ReloadWords {
  static constexpr std::size_t kMax = 16;

  std::int64_t pid = 0;                   // of the agent, which takes SIGHUP for a reload
  std::uint64_t start_time = 0;           // as workloads::start_time_of() has it
  std::vector<ReloadWord> newest_last{};  // kMax at most: who asks is not alone
};

[[nodiscard]] ReloadWords own_reload_words();  // of this process, without any reload yet
[[nodiscard]] std::string reload_words_path(const std::string& data_dir);
[[nodiscard]] Status save_reload_words(const std::string& data_dir, const ReloadWords& words);
// Fails as failover::read_file_up_to() does, and with DataLoss.
[[nodiscard]] Result<ReloadWords> load_reload_words(const std::string& data_dir);

}  // namespace muster::agent
