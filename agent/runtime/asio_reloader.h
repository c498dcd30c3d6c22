// Holds the settings that are in effect, and reloads the configuration of a running agent.
//
// A driver (files, on the disk thread). Called on the control thread, where callbacks run too.
//
// A reload reads three files, and applies each completely or not at all: the agent's configuration,
// the keyring and metrics.web_config. One reload runs at a time. A request during a reload causes
// another reload, because a file may have changed since it was read.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/live_settings.h"
#include "agent/config/re2_filters.h"
#include "agent/config/yaml_layers.h"
#include "agent/core/events.h"
#include "agent/runtime/asio_identity.h"
#include "agent/runtime/asio_runtime.h"
#include "agent/runtime/host/posix_reload_results.h"
#include "agent/runtime/workloads/gate.h"
#include "base/io/asio_worker.h"
#include "base/published.h"
#include "configuration/config_probation.h"

namespace muster::agent {

class AsioReloader {
 public:
  using FileReloaded = std::function<void(const Result<std::string>&)>;
  // The parts of the agent that new settings affect.
  struct Targets {
    AsioIdentity& identity;
    std::shared_ptr<Gate> gate;
    // Called when a setting has changed, with the options for the collectors of the new settings.
    std::function<void(const ReloadedConfig&, collector::CollectorOptions)> apply;
    std::function<bool(FileReloaded)> reload_web_config;  // see AsioHttp::reload()
    Happened happened;
  };

  // `first` is the result of apply_layers(own, agents). Pre: `disk` outlives this object.
  AsioReloader(ConfigSource source, Config own, AgentsConfig agents, const LayeredConfig& first,
               AsioWorker& disk, Targets targets);

  // Records for `muster reload` that this agent handles SIGHUP. Call this before the agent reports
  // that it is ready.
  void start();
  // Starts a reload. Returns false if the agent has no configuration file.
  bool reload();
  void act(configuration::UseAgentsConfig& effect);

  [[nodiscard]] const Config& config() const { return config_; }
  // Any thread may use these three.
  [[nodiscard]] const ConfigSource& source() const { return source_; }
  [[nodiscard]] const Published<std::vector<Setting>>& settings() const { return settings_; }
  [[nodiscard]] Duration snapshot_interval() const { return snapshot_interval_; }

 private:
  void on_read(const Result<Config>& read);
  // Changes nothing if it fails.
  Result<ReloadedConfig> apply(const Config& own, const AgentsConfig& agents);
  void record_changes(const ReloadedConfig& renewed);
  void record_refusal(std::string line);
  void record_file(const Result<std::string>& outcome);
  void finish();

  const ConfigSource source_;
  AsioWorker& disk_;
  const Targets targets_;
  Config own_;           // the last valid content of the agent's file
  AgentsConfig agents_;  // the version of the config set `agents` that is in use
  Config config_;        // the settings at the start, with the changes that needed no restart
  Published<std::vector<Setting>> settings_;
  std::atomic<Duration> snapshot_interval_;
  std::optional<ReloadResult> running_;  // the result so far of the reload in progress
  bool requested_again_ = false;
  ReloadResults results_;
};

}  // namespace muster::agent
