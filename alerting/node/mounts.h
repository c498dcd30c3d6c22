// Extracts the facts about mounts that rules need from one measurement.
//
// Core, used by alerting/node/points.h. The result points into the metric families that it was
// built from.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/sample.h"

namespace muster::alerting {

struct MountFacts {
  std::string_view fstype{};
  std::string device_number{};  // the same for all mounts of one file system; empty if unknown
  bool read_only = false;
  double size_bytes = 0;
  double available_bytes = 0;
  double inodes = 0;
  double free_inodes = 0;

  // Less than 1 % is left.
  [[nodiscard]] bool is_out_of_space() const { return available_bytes < size_bytes / 100; }
  [[nodiscard]] bool is_out_of_inodes() const { return free_inodes < inodes / 100; }
};

using Mounts = std::map<std::string_view, MountFacts>;  // by mount point
[[nodiscard]] Mounts mounts_in(const std::map<std::string_view, const Family*>& families);

}  // namespace muster::alerting
