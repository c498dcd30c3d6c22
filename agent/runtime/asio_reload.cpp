// The part of Runtime that takes the configuration anew while it runs.
//
// SIGHUP asks for it. Three files are read, each of which is taken whole or not at all: the agent's
// own, the keyring and metrics.web_config. One reload is under way at a time; who asks meanwhile
// gets another one after it, for a file may have changed since it was read.
#include <algorithm>
#include <sstream>
#include <utility>

#include <asio/post.hpp>

#include "agent/config/re2_filters.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_wiring.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"

namespace muster::agent {
namespace {

constexpr int kProblemsMax = 20;  // that are said

std::string listed(const std::vector<std::string>& paths) {
  std::string text;
  for (const std::string& path : paths) text += (text.empty() ? "" : ", ") + path;
  return text;
}

void leave(const std::string& data_dir, const ReloadWords& words) {
  const Status saved = save_reload_words(data_dir, words);
  if (!saved) say(Level::Warning, "`muster reload` gets no answer: " + saved.error().text);
}

}  // namespace

// From now on a SIGHUP is heard. It is known before anybody is told that this agent is ready.
void Runtime::offer_reload() {
  if (!source_.read) return;
  words_ = own_reload_words();
  leave(config_.data_dir, words_);
}

void Runtime::reload() {
  if (reload_) {
    reload_->again = true;
    return;
  }
  reload_ = Reload{{control_now(), {}, {}, false}, false};
  asio::post(storage_.disk(),
             [this] { asio::post(io_, [this, read = source_.read()] { take(read); }); });
}

void Runtime::take(const Result<Config>& read) {
  const Result<Renewed> taken =
      read.and_then([&](const Config& own) { return apply(own, agents_); });
  if (taken) say_renewed(*taken);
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
    if (web) reload_->word.changed = true;  // it also ends the connections of scrapers
    finish_reload();
  });
  if (!waits) finish_reload();
}

// By way of the disk's thread: that this version is being tried is written down first.
void Runtime::act(configuration::UseAgentsConfig& effect) {
  const auto use = [this, agents = std::move(effect.config)] {
    const Result<Renewed> taken = apply(own_, agents);
    if (taken && !taken->applied.empty()) {
      const std::string what =
          agents.version == 0 ? "no version" : "version " + std::to_string(agents.version);
      say(Level::Info, what + " of agents is used: in force now: " + listed(taken->applied));
    }
    noticed_ = true;
    happened(AgentsConfigUsed{agents, taken.map([](const Renewed& /*renewed*/) {})});
  };
  asio::post(storage_.disk(), [this, use] { asio::post(io_, use); });
}

Result<Renewed> Runtime::apply(const Config& own, const AgentsConfig& agents) {
  Result<Layered> all = layered(own, agents);
  if (!all) return tl::unexpected<Error>(all.error());
  const Renewed renewed = renew(in_force_, all->config);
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
    // What was there before may have threads that take a moment to end.
    asio::post(storage_.disk(),
               [before = metrics_.exchange(config.metrics, std::move(*collectors))] {});
  }
  return renewed;
}

void Runtime::say_renewed(const Renewed& renewed) {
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

// What has been said already.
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
  words_.newest_last.push_back(over.word);
  if (words_.newest_last.size() > ReloadWords::kMax) {
    words_.newest_last.erase(words_.newest_last.begin());
  }
  leave_words();
  if (over.again) reload();
}

void Runtime::leave_words() {
  asio::post(storage_.disk(),
             [data_dir = config_.data_dir, words = words_] { leave(data_dir, words); });
}

}  // namespace muster::agent
