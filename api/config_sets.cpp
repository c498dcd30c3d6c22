#include "api/config_sets.h"

#include <set>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/kv.h"
#include "base/base64.h"
#include "base/problem.h"
#include "workloads/spec/files_validation.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// The workloads that use a config set or a secret, in their current revision or in an instance.
struct Users {
  std::map<std::string, std::set<std::string>> of_name;
  std::map<std::pair<std::string, std::uint64_t>, std::set<std::string>> of_version;
};
Users users_of(const ClusterState& state, bool secrets) {
  Users users;
  const auto note = [&](const std::string& workload, const Pins& pins) {
    for (const Pin& pin : pins) {
      if ((pin.source == FileSource::Secret) != secrets) continue;
      const std::string name(set_of(pin.name));
      users.of_name[name].insert(workload);
      users.of_version[{name, pin.version}].insert(workload);
    }
  };
  for (const auto& [name, record] : state.workloads) note(name, record.pins);
  for (const auto& [id, placement] : state.placements) note(placement.workload, placement.pins);
  if (const auto alerts = state.sets.find(kAlertsSet); secrets && alerts != state.sets.end()) {
    for (const std::string& name : alerts->second.versions.back().secrets)
      users.of_name[name].insert(std::string(kAlertsSet));
  }
  for (const auto& [name, check] : state.checks) {
    for (const std::string& secret :
         secrets ? secrets_of(check.spec.probe) : std::set<std::string>())
      users.of_name[secret].insert("check " + name);
  }
  for (const auto& [name, record] : state.workloads) {
    if (!secrets) break;
    std::set<std::string> unpinned = download_secrets_of(record.spec);
    unpinned.merge(certificate_secrets_of(record.spec));
    for (const std::string& secret : unpinned) users.of_name[secret].insert(name);
  }
  const Rollout& rollout = state.rollout;
  const std::string agents(kAgentsSet);
  if (secrets || rollout.stage == Stage::None) return users;
  users.of_version[{agents, rollout.good()}].insert("agents");
  if (rollout.under_way())
    users.of_version[{agents, rollout.version}].insert("agents on probation");
  return users;
}

json rollout_json(const Rollout& rollout) {
  return {{"version", rollout.version},
          {"stage", to_text(rollout.stage)},
          {"good_version", rollout.good()},
          {"nodes", rollout.nodes},
          {"paused", rollout.paused},
          {"step_at", time_json(rollout.step_at)},
          {"why", rollout.why}};
}

// Returns the redacted content if there is one, because the alerting configuration may contain
// secrets.
std::string_view shown_file(const ClusterState& state, const SetVersion& version,
                            const std::string& sha256) {
  return version.shown.empty() ? *state.contents.at(sha256).bytes : version.shown;
}

json version_json(const ClusterState& state, const SetVersion& version, bool with_contents) {
  json files = json::array();
  for (const auto& [name, sha256] : version.files) {
    const std::string_view bytes = shown_file(state, version, sha256);
    json& file =
        files.emplace_back(json{{"name", name},
                                {"bytes", bytes.size()},
                                {"sha256", version.shown.empty() ? json(sha256) : json()}});
    if (const std::uint32_t mode = version.mode_of(name)) file["mode"] = workloads::mode_text(mode);
    if (with_contents) file["content_base64"] = base64(bytes);
  }
  return {{"version", version.version},
          {"at", time_json(version.at)},
          {"by", version.by},
          {"comment", version.comment},
          {"files", std::move(files)}};
}

json version_json(const SecretVersion& version) {
  return {{"version", version.version},
          {"at", time_json(version.at)},
          {"by", version.by},
          {"sealed_by", version.value.key.empty() ? json() : json(version.value.key)}};
}

ApiResponse config_not_found(const char* what, const char* listing, const ViewRead& read) {
  return indexed(
      problem(404, "not found", std::string("no ") + what + " is named " + in_quotes(read.name),
              std::string(listing) + " lists all of them"),
      read.state());
}

}  // namespace

ApiResponse config_set_list(const ViewRead& read) {
  const ClusterState& state = read.state();
  Users users = users_of(state, false);
  json list = json::array();
  for (const auto& [name, set] : state.sets) {
    json& one = list.emplace_back(version_json(state, set.versions.back(), false));
    one["name"] = name;
    one["used_by"] = users.of_name[name];
    one["rollout"] = name == kAgentsSet ? rollout_json(state.rollout) : json();
  }
  return listing("sets", std::move(list), read.master());
}

ApiResponse one_config_set(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto set = state.sets.find(read.name);
  if (set == state.sets.end()) return config_not_found("set", "`muster config list`", read);
  const auto number =
      read.query.number("version", set->second.versions.back().version, ~std::uint64_t{0});
  if (!number) return problem(number.error());
  const SetVersion* version = version_in(set->second, *number);
  const auto file = version != nullptr ? version->files.find(read.query.text("file"))
                                       : decltype(version->files.end())();
  if (version == nullptr || (read.query.has("file") && file == version->files.end())) {
    const std::string what = version == nullptr ? "version " + std::to_string(*number)
                                                : "file " + in_quotes(read.query.text("file"));
    return indexed(problem(404, "not found", "set " + read.name + " has no " + what,
                           "`muster config history " + read.name + "` lists what is kept"),
                   state);
  }
  ApiResponse response{200, std::string(kBytesType), ""};
  if (read.query.has("file")) {
    response.body = shown_file(state, *version, file->second);
  } else {
    json body = version_json(state, *version, true);
    body.update(
        {{"name", read.name}, {"stale", !read.master().has_leader}, {"index", state.index}});
    response = ok_json(body);
  }
  return indexed(std::move(response), state).with("ETag", etag(version->version));
}

ApiResponse config_set_versions(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto set = state.sets.find(read.name);
  if (set == state.sets.end()) return config_not_found("set", "`muster config list`", read);
  Users users = users_of(state, false);
  json list = json::array();
  for (const SetVersion& version : set->second.versions) {
    list.emplace_back(version_json(state, version, false))["used_by"] =
        users.of_version[{read.name, version.version}];
  }
  return listing("versions", std::move(list), read.master());
}

ApiResponse secret_list(const ViewRead& read) {
  Users users = users_of(read.state(), true);
  json list = json::array();
  for (const auto& [name, secret] : read.state().secrets) {
    json& one = list.emplace_back(version_json(secret.versions.back()));
    one["name"] = name;
    one["used_by"] = users.of_name[name];
  }
  return listing("secrets", std::move(list), read.master());
}

ApiResponse secret_versions(const ViewRead& read) {
  const auto secret = read.state().secrets.find(read.name);
  if (secret == read.state().secrets.end())
    return config_not_found("secret", "`muster secret list`", read);
  Users users = users_of(read.state(), true);
  json list = json::array();
  for (const SecretVersion& version : secret->second.versions) {
    list.emplace_back(version_json(version))["used_by"] =
        users.of_version[{read.name, version.version}];
  }
  return listing("versions", std::move(list), read.master());
}

ApiResponse instance_file_list(const ViewRead& read) {
  json list = json::array();
  for (const auto& [id, instance] : read.view.instances) {
    if (instance.workload != read.name || !instance.files) continue;
    json files = json::array();
    for (const auto& [name, text] : instance.files->texts)
      files.push_back({{"name", name}, {"content_base64", base64(*text)}});
    list.push_back({{"instance", id},
                    {"kept", instance.status.files.kept},
                    {"variables", instance.files->variables},
                    {"files", std::move(files)}});
  }
  return ok_json({{"node", read.view.self.name}, {"instances", std::move(list)}});
}

ApiResponse own_settings(Request& request) { return settings_of(request.agent); }

ApiResponse settings_of(const HttpPorts& agent) {
  const std::shared_ptr<const View> view = agent.view();
  json list = json::array();
  for (const Setting& one : agent.settings ? agent.settings() : std::vector<Setting>()) {
    list.push_back({{"key", one.key}, {"value", one.value}, {"from", one.from}});
  }
  const AgentsReport& last = view->config;
  return ok_json(
      {{"node", view->self.name},
       {"version", view->config_version},
       {"last", {{"version", last.version}, {"verdict", to_text(last.verdict)}, {"why", last.why}}},
       {"settings", std::move(list)}});
}

}  // namespace muster::agent
