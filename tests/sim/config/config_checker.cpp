#include "config_checker.h"

#include <algorithm>

#include "configuration/template_scan.h"

namespace muster::sim {
namespace {

// The canary's probation period of 30 s (kProbationPeriod), less a margin for clock drift.
constexpr Duration kUsedFor = std::chrono::milliseconds(29'900);

}  // namespace

std::string behaviour_of(const AgentsConfig& config) {
  const std::string text = config.files.empty() ? "good" : config.files.begin()->second;
  return text.substr(0, text.find(':'));
}

bool is_refused(const AgentsConfig& config, const NodeName& node) {
  return behaviour_of(config) == "refused" || behaviour_of(config) == "refused on " + node;
}

std::string files_text(const std::map<std::string, std::string>& files) {
  std::string all;
  for (const auto& [name, text] : files) all.append(name).append("=").append(text).append(";");
  return all;
}

Result<std::string> plain_render(std::string_view text, const configuration::Sources& sources) {
  std::string rendered(text);
  for (const std::string& key : configuration::scan_template(text).names.keys) {
    const Blob value = sources.key(key);
    if (!value) return fail(Code::NotFound, "there is no key " + key);
    rendered += *value;
  }
  return rendered;
}

void ConfigChecker::add(HostId id, const char* rule, const std::string& text, Instant now) {
  violations_.add({now, rule, names_[id] + " " + text, {names_[id]}});
}

void ConfigChecker::ended(HostId id, Instant now) {
  for (auto& [number, attempt] : attempts_) {
    if (const auto since = attempt.since.extract(id)) {
      attempt.longest[id] = std::max(attempt.longest[id], now - since.mapped());
    }
  }
}

void ConfigChecker::given(HostId id, const AgentsConfig& config, bool promoted, Instant now) {
  constexpr const char* kRule = "a bad version is never on more nodes than its step allows";
  const std::string what =
      "is given version " + std::to_string(config.version) + ", which is " + behaviour_of(config);
  const bool bad = behaviour_of(config) == "refused" || behaviour_of(config) == "crashes";
  if (!is_refused(config, names_[id])) ended(id, now);
  if (config.attempt == 0) return bad ? add(id, kRule, what + ", as a good one", now) : void();
  Attempt& attempt = attempts_[config.attempt];
  if (std::find(attempt.given.begin(), attempt.given.end(), id) == attempt.given.end())
    attempt.given.push_back(id);
  if (!is_refused(config, names_[id])) attempt.since[id] = now;
  const HostId canary = attempt.given.front();
  const auto since = attempt.since.find(canary);
  const Duration used = std::max(attempt.longest[canary],
                                 since == attempt.since.end() ? Duration{0} : now - since->second);
  if (id == canary || promoted || (used >= kUsedFor && !bad)) return;
  add(id, kRule, what + ", after " + std::to_string(seconds(used)) + " s on " + names_[canary],
      now);
}

void ConfigChecker::started(HostId id, InstanceId instance, const std::string& files, Instant now) {
  const auto before = restarted_.extract(instance);
  if (files.empty())
    add(id, "nothing starts without its files", "starts " + std::to_string(instance), now);
  if (!before || before.mapped() != files) return;
  add(id, "no instance restarts twice for one version",
      "restarts " + std::to_string(instance) + " with " + files, now);
}

// A needless signal is a violation only if the same agent sent the previous signal. If an agent
// dies after it sends a signal and before it records that, the next agent sends the signal again.
void ConfigChecker::signalled(HostId id, std::uint64_t life, const Process& process,
                              const std::string& files, Instant now) {
  const auto [last, first] = signalled_.try_emplace(process.pid, life);
  const bool same_agent = std::exchange(last->second, life) == life;
  if (process.files != files || !same_agent || first) return;
  add(id, "no signal when nothing has changed", "signals " + std::to_string(process.instance), now);
}

std::string config_disagreement(const Host& host, const ClusterState& state) {
  const Rollout& rollout = state.rollout;
  if (rollout.under_way())
    return "waits for a version at step " + std::string(to_text(rollout.stage));
  const AgentsConfig good{0, rollout.good(), configuration::agents_files(state, rollout.good())};
  const std::uint64_t uses = host.node->config_version();
  if (uses != good.version && !is_refused(good, host.options.info.name)) {
    return "uses version " + std::to_string(uses) + " of agents, not " +
           std::to_string(good.version);
  }
  for (const auto& [pid, process] : host.processes) {
    const auto record = state.workloads.find(process.workload);
    if (record == state.workloads.end() || record->second.pins.empty()) continue;
    const configuration::Sources sources{
        [&](const std::string& key) { return state.kv.at(key).value; }, {}, {}};
    const Blob& text = state.contents.at(record->second.pins.front().sha256).bytes;
    const std::string newest = files_text({{"conf", plain_render(*text, sources).value()}});
    if (process.files != newest)
      return "runs " + std::to_string(process.instance) + " with " + process.files + " not " +
             newest;
  }
  return "";
}

}  // namespace muster::sim
