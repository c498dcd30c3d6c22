// Composes and writes the files of an instance, with the owner and the modes that its driver needs.
//
// A driver (files). Blocks; one thread at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/core/instance_effects.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "configuration/posix_files.h"

namespace muster::agent {

class PosixInstanceFiles {
 public:
  // `directory` is WorkloadContext::files_dir, or a directory below it.
  PosixInstanceFiles(const WorkloadContext& context, const std::string& directory);

  // `node` comes from configuration::node_names().
  [[nodiscard]] std::vector<configuration::ComposedFile> compose(
      const WriteFiles& order, const std::map<std::string, std::string>& node) const;
  // Calls PosixFiles::write() for the directory with this number.
  [[nodiscard]] configuration::WriteResult write(
      InstanceId number, const WriteFiles& order,
      const std::vector<configuration::ComposedFile>& files, bool hold = false);
  [[nodiscard]] configuration::PosixFiles& directory() { return files_; }

 private:
  const bool closed_;  // WorkloadContext::files_closed
  configuration::PosixFiles files_;
};

}  // namespace muster::agent
