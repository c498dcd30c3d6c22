// Remembers the values of the secrets that an instance's processes have had, and hides them in the
// output of those processes.
//
// A core; owned by InstanceFiles. The values are only in memory, so an agent does not know those
// that an earlier agent has delivered. Output that may contain such a value is withheld.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/model/rpc.h"
#include "configuration/composed_files.h"

namespace muster::agent {

class SecretHistory {
 public:
  // Pre: the references outlive this object.
  SecretHistory(const configuration::ConfigCache& cache, const rpc::Assignment& assignment)
      : cache_(cache), assignment_(assignment) {}
  void begin(bool has_run);  // for a new instance; `has_run` is true if it has had a process before
  void adopt();              // for a process that was started by an earlier agent

  void remember();  // call when the cache or the pins may have changed
  void on_start();  // a new process has only the current values

  // See the functions of InstanceFiles with the same names.
  [[nodiscard]] std::string filter(const std::string& output);
  [[nodiscard]] std::string quotable(const std::string& output);

 private:
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }
  [[nodiscard]] const Pins& pins() const { return assignment_.pins; }
  [[nodiscard]] bool has_changed_secret() const;

  const configuration::ConfigCache& cache_;
  const rpc::Assignment& assignment_;
  // For each secret, its value when the process started, and the last two values that the process
  // got since.
  std::map<std::string, std::vector<Blob>> secrets_;
  std::vector<Blob> earlier_secrets_;         // replaced values, which the log may still contain
  bool may_hold_unknown_secret_ = false;      // the process was started by an earlier agent
  bool log_may_hold_unknown_secret_ = false;  // from an earlier process of this instance
};

}  // namespace muster::agent
