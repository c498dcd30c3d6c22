// Adds the start of the target's answer to the message of a failed check.
//
// Pure. The masters store a check's message, so every change of it is a replicated write. An answer
// often has a time or a request ID, and then differs in each run.
#pragma once

#include <map>
#include <string>

#include "health/probes/probe_result.h"

namespace muster::health {

// One for each check. It needs the result of every run.
class QuotedAnswer {
 public:
  // A different answer replaces the quoted one when it has come in so many consecutive runs.
  static constexpr int kSameRunsMin = 3;
  // After so many runs, any answer replaces the quoted one.
  static constexpr int kKeptRunsMax = 100;

  // Removes `result.body`, and appends a quote without `secrets` to `result.message`.
  // `is_stored`: the check does not pass, so the masters store its message. An earlier answer is
  // then quoted for as long as the run fails in the same way.
  void add_to(ProbeResult& result, const std::map<std::string, std::string>& secrets,
              bool is_stored = false);

 private:
  std::string failure_;  // the message to which quoted_ belongs
  std::string quoted_;
  std::string latest_;
  int same_runs_ = 0;  // consecutive runs whose answer was latest_
  int kept_runs_ = 0;  // runs since quoted_ was taken
};

}  // namespace muster::health
