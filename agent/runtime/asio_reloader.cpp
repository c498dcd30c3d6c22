#include "agent/runtime/asio_reloader.h"

#include <sstream>
#include <utility>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_workload_context.h"

namespace muster::agent {
namespace {

constexpr int kProblemsMax = 20;  // the most that are logged

std::string listed(const std::vector<std::string>& paths) {
  std::string text;
  for (const std::string& path : paths) text += (text.empty() ? "" : ", ") + path;
  return text;
}

void save_results(const std::string& data_dir, const ReloadResults& results) {
  const Status saved = save_reload_results(data_dir, results);
  if (!saved) say(Level::Warning, "`muster reload` gets no answer: " + saved.error().text);
}

}  // namespace

AsioReloader::AsioReloader(ConfigSource source, Config own, AgentsConfig agents,
                           const LayeredConfig& first, AsioWorker& disk, Targets targets)
    : source_(std::move(source)),
      disk_(disk),
      targets_(std::move(targets)),
      own_(std::move(own)),
      agents_(std::move(agents)),
      config_(first.config),
      settings_(std::make_shared<const std::vector<Setting>>(first.settings)),
      snapshot_interval_(first.config.snapshots.interval) {}

void AsioReloader::start() {
  if (!source_.read) return;
  results_ = own_reload_results();
  save_results(config_.data_dir, results_);
}

bool AsioReloader::reload() {
  if (!source_.read) return false;
  requested_again_ = running_.has_value();
  if (requested_again_) return true;
  running_ = ReloadResult{control_now(), {}, {}, false};
  disk_.run(source_.read, [this](const Result<Config>& read) { on_read(read); });
  return true;
}

void AsioReloader::on_read(const Result<Config>& read) {
  const Result<ReloadedConfig> taken =
      read.and_then([&](const Config& own) { return apply(own, agents_); });
  if (taken) record_changes(*taken);
  if (!taken) {
    record_refusal(source_.file + " is not taken, what it said before holds:");
    std::istringstream problems(taken.error().text);
    int lines = 0;
    for (std::string line; lines < kProblemsMax && std::getline(problems, line); ++lines) {
      record_refusal(std::move(line));
    }
    if (lines == kProblemsMax)
      record_refusal("there may be more: muster validate -f " + source_.file);
  }
  if (const auto& sealer = targets_.identity.sealer()) {
    const auto before = sealer->key_ids();
    record_file(targets_.identity.reload());
    if (sealer->key_ids() != before) running_->changed = true;
  }
  const bool waits = targets_.reload_web_config([this](const Result<std::string>& web) {
    record_file(web);
    if (web) running_->changed = true;  // a reload also closes the scrapers' connections
    finish();
  });
  if (!waits) finish();
}

// Goes through the disk thread, so that the probation of this version is stored before it is used.
void AsioReloader::act(configuration::UseAgentsConfig& effect) {
  const auto use = [this, agents = std::move(effect.config)] {
    const Result<ReloadedConfig> taken = apply(own_, agents);
    if (taken && !taken->applied.empty()) {
      const std::string what =
          agents.version == 0 ? "no version" : "version " + std::to_string(agents.version);
      say(Level::Info, what + " of agents is used: in force now: " + listed(taken->applied));
    }
    targets_.happened(
        AgentsConfigUsed{agents, taken.map([](const ReloadedConfig& /*renewed*/) {})});
  };
  disk_.run([] {}, use);
}

Result<ReloadedConfig> AsioReloader::apply(const Config& own, const AgentsConfig& agents) {
  Result<LayeredConfig> all = apply_layers(own, agents);
  if (!all) return tl::unexpected<Error>(all.error());
  const ReloadedConfig renewed = reload_config(config_, all->config);
  const auto& [config, applied, restarts] = renewed;
  auto collectors = collector_options(config.metrics);
  if (!collectors) return tl::unexpected<Error>(collectors.error());
  config_ = config;
  snapshot_interval_ = config.snapshots.interval;
  targets_.gate->set_rights(rights_of(config));
  own_ = own;
  agents_ = agents;
  settings_.publish(std::make_shared<const std::vector<Setting>>(std::move(all->settings)));
  set_journal(config.log.level, config.log.format);
  if (!applied.empty()) targets_.apply(renewed, std::move(*collectors));
  return renewed;
}

void AsioReloader::record_changes(const ReloadedConfig& renewed) {
  const auto& [config, applied, restarts] = renewed;
  std::vector<std::string>& done = running_->done;
  running_->changed = !applied.empty();
  if (!applied.empty()) done.push_back(source_.file + ": in force now: " + listed(applied));
  if (applied.empty() && restarts.empty()) done.push_back(source_.file + ": nothing has changed");
  for (const std::string& line : done) say(Level::Info, line);
  targets_.happened(
      ComponentChanged{"configuration.restart", restarts.empty() ? "" : listed(restarts)});
  if (restarts.empty()) return;
  done.push_back(source_.file + ": needs a restart of the agent: " + listed(restarts));
  say(Level::Warning, done.back());
}

void AsioReloader::record_refusal(std::string line) {
  say(Level::Error, line);
  running_->refused.push_back(std::move(line));
}

// Records the result for one file. The result has already been logged.
void AsioReloader::record_file(const Result<std::string>& outcome) {
  if (outcome) {
    running_->done.push_back(*outcome);
  } else {
    running_->refused.push_back(outcome.error().text);
  }
}

void AsioReloader::finish() {
  std::vector<ReloadResult>& kept = results_.newest_last;
  kept.push_back(*std::exchange(running_, std::nullopt));
  if (kept.size() > ReloadResults::kMax) kept.erase(kept.begin());
  disk_.run([data_dir = config_.data_dir, results = results_] { save_results(data_dir, results); });
  if (requested_again_) reload();
}

}  // namespace muster::agent
