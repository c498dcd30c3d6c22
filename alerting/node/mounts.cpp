#include "alerting/node/mounts.h"

namespace muster::alerting {
namespace {

std::string_view label_in(const Sample& sample, std::string_view name) {
  for (const auto& [key, value] : sample.labels) {
    if (key == name) return value;
  }
  return {};
}

}  // namespace

Mounts mounts_in(const std::map<std::string_view, const Family*>& families) {
  Mounts mounts;
  const auto each = [&](std::string_view name, const auto& take) {
    const auto family = families.find(name);
    if (family == families.end()) return;
    for (const Sample& sample : family->second->samples)
      take(mounts[label_in(sample, "mountpoint")], sample);
  };
  const auto number = [&](std::string_view name, double MountFacts::*member) {
    each(name, [&](MountFacts& mount, const Sample& sample) { mount.*member = sample.value; });
  };
  number("node_filesystem_size_bytes", &MountFacts::size_bytes);
  number("node_filesystem_avail_bytes", &MountFacts::available_bytes);
  number("node_filesystem_files", &MountFacts::inodes);
  number("node_filesystem_files_free", &MountFacts::free_inodes);
  each("node_filesystem_readonly", [](MountFacts& mount, const Sample& sample) {
    mount.read_only = sample.value > 0;
    mount.fstype = label_in(sample, "fstype");
  });
  each("node_filesystem_mount_info", [](MountFacts& mount, const Sample& sample) {
    mount.device_number =
        std::string(label_in(sample, "major")).append(":").append(label_in(sample, "minor"));
  });
  return mounts;
}

}  // namespace muster::alerting
