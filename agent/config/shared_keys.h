// Lists the settings that can come from the config set `agents` as well as from a node's own file.
//
// Pure. Each setting has one row, which agent/config/yaml_layers.cpp uses both to read it and to
// show it. The config is const when it is shown. No shared setting is a port or a path, and all
// take effect without a restart (agent/config/live_settings.h).
#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace muster::agent {

inline constexpr std::array kSharedSections{"log", "logs", "history", "snapshots", "metrics"};

template <class Metrics, class Keys>
void shared_metrics_keys(Metrics& metrics, Keys keys) {
  const auto choice = [&](const char* section, const std::string& prefix, auto& out) {
    Keys in = keys.section(section);
    in.pattern(prefix + "_include", out.include);
    in.pattern(prefix + "_exclude", out.exclude);
  };
  keys.names("enable", metrics.enable);
  keys.names("disable", metrics.disable);
  keys.duration("deadline", metrics.deadline);
  keys.text("compat", metrics.compat);
  choice("arp", "device", metrics.arp);
  keys.section("cpu").flag("info", metrics.cpu_info);
  choice("diskstats", "device", metrics.diskstats);
  Keys filesystem = keys.section("filesystem");
  filesystem.pattern("mount_points_exclude", metrics.mount_points_exclude);
  filesystem.pattern("fs_types_exclude", metrics.fs_types_exclude);
  keys.section("netclass").pattern("ignored_devices", metrics.netclass_ignored);
  choice("netdev", "device", metrics.netdev);
  keys.section("netstat").pattern("fields", metrics.netstat_fields);
  choice("systemd", "unit", metrics.systemd);
  keys.section("vmstat").pattern("fields", metrics.vmstat_fields);
}

template <class Settings, class Keys>
void shared_keys(Settings& config, Keys keys) {
  Keys log = keys.section("log");
  log.text("level", config.log.level);
  log.text("format", config.log.format);
  Keys logs = keys.section("logs");
  logs.size("max_bytes", config.logs.max_bytes);
  logs.count("keep", config.logs.keep, 100);
  logs.duration("keep_ended", config.logs.keep_ended);
  logs.size("max_ended_bytes", config.logs.max_ended_bytes);
  Keys history = keys.section("history");
  history.duration("interval", config.history.interval);
  history.duration("keep", config.history.keep);
  history.duration("downsample_after", config.history.downsample_after);
  history.size("max_bytes", config.history.max_bytes);
  Keys snapshots = keys.section("snapshots");
  snapshots.duration("interval", config.snapshots.interval);
  snapshots.count("keep", config.snapshots.keep, 10'000);
  shared_metrics_keys(config.metrics, keys.section("metrics"));
}

}  // namespace muster::agent
