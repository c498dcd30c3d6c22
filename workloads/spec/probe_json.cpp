#include "workloads/spec/probe_json.h"

#include <nlohmann/json.hpp>

#include "base/quantity.h"
#include "workloads/spec/probes/kinds.h"

namespace muster::workloads {
namespace {

using nlohmann::json;

// Writes the keys that workloads/spec/probes/ lists into one JSON object.
struct ProbeWriter {
  json& out;
  bool with_url = false;

  void text(const char* key, const std::string& value) const {
    if (!value.empty()) out[key] = value;
  }
  void lower(const char* key, const std::string& value) const { text(key, value); }
  void upper(const char* key, const std::string& value) const { text(key, value); }
  void unit(const char* key, const std::string& value) const { text(key, value); }
  void port(const char* key, std::uint16_t value) const { number(key, value); }
  void flag(const char* key, bool value) const {
    if (value) out[key] = true;
  }
  void setting(const char* key, Switch value) const {
    if (value != Switch::Default) out[key] = value == Switch::On;
  }
  void number(const char* key, std::uint32_t value) const {
    if (value != 0) out[key] = value;
  }
  void count(const char* key, int value) const { out[key] = value; }
  void seconds(const char* key, Duration value) const { out[key] = muster::seconds(value); }
  void duration(const char* key, Duration value) const {
    if (value != Duration{0}) out[key] = duration_text(value);
  }
  void size(const char* key, std::uint64_t bytes) const {
    if (bytes != 0) out[key] = size_text(bytes);
  }
  void percent(const char* key, std::uint32_t value) const {
    if (value != 0) out[key] = std::to_string(value) + "%";
  }
  void loss(const char* key, std::uint32_t min_replies) const {
    if (min_replies != 0) out[key] = std::to_string(100 - min_replies) + "%";
  }
  void command(const char* key, const std::vector<std::string>& value) const { out[key] = value; }
  void codes(const char* key, const std::vector<std::string>& value) const {
    if (!value.empty()) out[key] = value;
  }
  void text_or_secret(const char* key, const std::string& value, const std::string& secret) const {
    text(key, value);
    this->secret(key, secret);
  }
  void secret(const char* key, const std::string& name) const {
    if (!name.empty()) out[key] = {{"secret", name}};
  }
  void headers(const char* key, const std::vector<std::pair<std::string, std::string>>& plain,
               const std::vector<std::pair<std::string, std::string>>& secrets) const {
    json& list = out[key] = json::array();
    for (const auto& [name, value] : plain) list.push_back({{"name", name}, {"value", value}});
    for (const auto& [name, secret] : secrets)
      list.push_back({{"name", name}, {"value", {{"secret", secret}}}});
  }
  [[nodiscard]] bool url(const char* key, const ProbeSpec& probe) const {
    if (with_url) out[key] = url_of(probe);
    return with_url;
  }
};

json probe_object(const ProbeSpec& probe, bool with_url) {
  json out = json::object();
  ProbeWriter below{out[std::string(key_of(probe.kind))] = json::object(), with_url};
  with_probe_syntax(probe.kind,
                    [&]<class Syntax>(Syntax) { Syntax::keys(probe, options_of(probe), below); });
  ProbeWriter beside{out};
  timing_keys(probe, beside);
  return out;
}

}  // namespace

json to_json(const ProbeSpec& probe) { return probe_object(probe, false); }

json to_json(const CheckSpec& spec) {
  const auto& [name, probe, count, quorum, on_every_node, constraints, severity, labels, user,
               on_failure, workload, registered, retry, failed_runs, depends_on, public_name] =
      spec;
  ProbeSpec shown = probe;
  // Consul's clients put credentials into headers, and every viewer can read a check.
  for (auto& header : shown.headers) {
    if (registered) header.second = "<hidden>";
  }
  json out = probe_object(shown, true);
  out["kind"] = "Check";
  out["name"] = name;
  if (count != 0) out["from"]["count"] = count;
  if (quorum != 0) out["from"]["quorum"] = quorum;
  if (on_every_node) out["on"] = "every node";
  for (const Constraint& one : constraints) out["constraints"].push_back(to_text(one));
  out["severity"] = severity;
  out["labels"] = labels;
  if (!user.empty()) out["user"] = user;
  if (!options_of(probe).schedule.empty()) out.erase("periodSeconds");
  if (retry != Duration{0}) out["retrySeconds"] = seconds(retry);
  if (failed_runs) {
    out["failedRuns"] = {{"window", failed_runs->window},
                         {"warning", std::to_string(failed_runs->warning_percent) + "%"},
                         {"failing", std::to_string(failed_runs->failing_percent) + "%"}};
  }
  if (!depends_on.empty()) out["dependsOn"] = depends_on;
  if (!public_name.empty()) out["publicName"] = public_name;
  if (!on_failure) return out;
  json& action = out["onFailure"] = {{"attempts", on_failure->attempts},
                                     {"interval", duration_text(on_failure->interval)}};
  if (!on_failure->run.empty()) action["run"] = on_failure->run;
  if (!on_failure->restart_unit.empty()) action["restartUnit"] = on_failure->restart_unit;
  return out;
}

}  // namespace muster::workloads
