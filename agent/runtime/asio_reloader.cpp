// The part of Runtime that reloads the configuration of a running agent.
//
// SIGHUP triggers a reload. It reads three files, and applies each completely or not at all: the
// agent's configuration, the keyring and metrics.web_config. One reload runs at a time. A request
// during a reload causes another reload, because a file may have changed since it was read.
#include <algorithm>
#include <sstream>
#include <utility>

#include "agent/config/re2_filters.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_wiring.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"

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

// Records that this agent handles SIGHUP. This happens before the agent reports that it is ready.
void Runtime::offer_reload() {
  if (!source_.read) return;
  reload_results_ = own_reload_results();
  save_results(config_.data_dir, reload_results_);
}

void Runtime::reload() {
  if (reload_) {
    reload_->again = true;
    return;
  }
  reload_ = Reload{{control_now(), {}, {}, false}, false};
  storage_.disk().run(source_.read, [this](const Result<Config>& read) { take(read); });
}

void Runtime::take(const Result<Config>& read) {
  const Result<ReloadedConfig> taken =
      read.and_then([&](const Config& own) { return apply(own, agents_); });
  if (taken) log_renewed(*taken);
  if (!taken) {
    refuse(source_.file + " is not taken, what it said before holds:");
    std::istringstream problems(taken.error().text);
    int lines = 0;
    for (std::string line; lines < kProblemsMax && std::getline(problems, line); ++lines) {
      refuse(std::move(line));
    }
    if (lines == kProblemsMax) refuse("there may be more: muster validate -f " + source_.file);
  }
  if (const auto& sealer = identity_.sealer()) {
    const auto before = sealer->key_ids();
    heard(identity_.reload());
    if (sealer->key_ids() != before) reload_->word.changed = true;
  }
  const bool waits = http_.reload([this](const Result<std::string>& web) {
    heard(web);
    if (web) reload_->word.changed = true;  // a reload also closes the scrapers' connections
    finish_reload();
  });
  if (!waits) finish_reload();
}

// Goes through the disk thread, so that the probation of this version is stored before it is used.
void Runtime::act(configuration::UseAgentsConfig& effect) {
  const auto use = [this, agents = std::move(effect.config)] {
    const Result<ReloadedConfig> taken = apply(own_, agents);
    if (taken && !taken->applied.empty()) {
      const std::string what =
          agents.version == 0 ? "no version" : "version " + std::to_string(agents.version);
      say(Level::Info, what + " of agents is used: in force now: " + listed(taken->applied));
    }
    noticed_ = true;
    happened(AgentsConfigUsed{agents, taken.map([](const ReloadedConfig& /*renewed*/) {})});
  };
  storage_.disk().run([] {}, use);
}

Result<ReloadedConfig> Runtime::apply(const Config& own, const AgentsConfig& agents) {
  Result<LayeredConfig> all = apply_layers(own, agents);
  if (!all) return tl::unexpected<Error>(all.error());
  const ReloadedConfig renewed = reload_config(in_force_, all->config);
  const auto& [config, applied, restarts] = renewed;
  auto collectors = collector_options(config.metrics);
  if (!collectors) return tl::unexpected<Error>(collectors.error());
  in_force_ = config;
  snapshot_interval_ = config.snapshots.interval;
  gate_->set_rights(rights_of(config));
  own_ = own;
  agents_ = agents;
  settings_.publish(std::make_shared<const std::vector<Setting>>(std::move(all->settings)));
  set_journal(config.log.level, config.log.format);
  if (!applied.empty()) {
    storage_.set(config.snapshots, config.logs);
    workloads_.set_output_limits(config.logs);
    metrics_.set(config.history);
    happened(settings_of(config));
  }
  const bool measures = std::any_of(applied.begin(), applied.end(), [](const std::string& path) {
    return path.starts_with("metrics.");
  });
  if (measures) {
    // The old collectors may have threads that take a moment to stop.
    storage_.disk().run([before = metrics_.exchange(config.metrics, std::move(*collectors))] {});
  }
  return renewed;
}

void Runtime::log_renewed(const ReloadedConfig& renewed) {
  const auto& [config, applied, restarts] = renewed;
  std::vector<std::string>& done = reload_->word.done;
  reload_->word.changed = !applied.empty();
  if (!applied.empty()) done.push_back(source_.file + ": in force now: " + listed(applied));
  if (applied.empty() && restarts.empty()) done.push_back(source_.file + ": nothing has changed");
  for (const std::string& line : done) say(Level::Info, line);
  if (restarts.empty()) return;
  done.push_back(source_.file + ": needs a restart of the agent: " + listed(restarts));
  say(Level::Warning, done.back());
}

void Runtime::refuse(std::string line) {
  say(Level::Error, line);
  reload_->word.refused.push_back(std::move(line));
}

// Records the result for one file. The result has already been logged.
void Runtime::heard(const Result<std::string>& of_file) {
  if (of_file) {
    reload_->word.done.push_back(*of_file);
  } else {
    reload_->word.refused.push_back(of_file.error().text);
  }
}

void Runtime::finish_reload() {
  const Reload over = std::move(*reload_);
  reload_.reset();
  reload_results_.newest_last.push_back(over.word);
  if (reload_results_.newest_last.size() > ReloadResults::kMax) {
    reload_results_.newest_last.erase(reload_results_.newest_last.begin());
  }
  store_reload_results();
  if (over.again) reload();
}

void Runtime::store_reload_results() {
  storage_.disk().run([data_dir = config_.data_dir, results = reload_results_] {
    save_results(data_dir, results);
  });
}

}  // namespace muster::agent
