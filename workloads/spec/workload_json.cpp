#include "workloads/spec/workload_json.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/quantity.h"
#include "base/time.h"
#include "workloads/spec/files_validation.h"
#include "workloads/spec/probe_json.h"
#include "workloads/spec/workload_keys.h"

namespace muster::workloads {
namespace {

using nlohmann::json;

json measure_json(const Measure& measure, const char* key, std::optional<Millionths> amount) {
  const double value = from_millionths(amount.value_or(0));
  if (measure.kind <= MeasureKind::Memory)
    return {{to_text(measure), measured_text(measure, value)}};
  json out = measure.kind == MeasureKind::Metric
                 ? json{{"metric", measure.query}, {"path", measure.place}}
             : measure.kind == MeasureKind::Traffic
                 ? json{{"traffic", measure.query}}
                 : json{{"prometheus", {{"url", measure.place}, {"query", measure.query}}}};
  if (measure.port != 0) out["port"] = measure.port;
  if (amount) out[key] = value;
  return out;
}

// Writes the keys that workloads/spec/workload_keys.h lists into one JSON object.
struct JsonKeys {
  json out = json::object();

  void name(const char* key, const std::string& value) { out[key] = value; }
  void text(const char* key, const std::string& value) {
    if (!value.empty()) out[key] = value;
  }
  void word(const char* key, const std::string& value) { text(key, value); }
  void port(const char* key, std::uint16_t value) {
    if (value != 0) out[key] = value;
  }
  void own_ports(const char* key, std::uint16_t main, bool chosen, const NamedPorts& named) {
    if (named.empty()) return chosen ? automatic(key, true) : port(key, main);
    for (const NamedPort& one : named)
      out[key].push_back(json::object({{one.name, one.port == 0 ? json("auto") : json(one.port)}}));
  }
  void port_numbers(const char* key, const NamedPorts& value) {
    for (const NamedPort& one : value) out[key][one.name] = one.port;
  }
  void headers(const char* key, const std::map<std::string, std::string>& value) {
    if (!value.empty()) out[key] = value;
  }
  void networks(const char* key, const std::vector<std::string>& value) { texts(key, value); }
  void automatic(const char* key, bool value) {
    if (value) out[key] = "auto";
  }
  void weight(const char* key, std::uint32_t value) { count(key, value); }
  void addresses(const char* key, const std::vector<Address>& value) {
    for (const Address& one : value) out[key].push_back(one.text());
  }
  void routes(const char* key, const std::vector<HttpRoute>& value) {
    for (const HttpRoute& one : value) {
      JsonKeys in;
      in.text("host", one.host);
      in.name("path", one.path);
      route_option_keys(one.options, in);
      out[key].push_back(std::move(in.out));
    }
  }
  void count(const char* key, std::uint32_t value) { out[key] = value; }
  void optional_number(const char* key, std::uint32_t value) { optional_count(key, value); }
  template <class Enum>
  void choice(const char* key, Enum value, Enum /*last*/) {
    if (value != Enum{}) out[key] = to_text(value);
  }
  template <class Enum>
  void choice(const char* key, std::optional<Enum> value, Enum /*last*/) {
    if (value) out[key] = to_text(*value);
  }
  void optional_count(const char* key, std::uint32_t value) {
    if (value != 0) out[key] = value;
  }
  void flag(const char* key, bool value) {
    if (value) out[key] = value;
  }
  void duration(const char* key, Duration value) { out[key] = duration_text(value); }
  void duration(const char* key, std::optional<Duration> value) {
    if (value) duration(key, *value);
  }
  void optional_duration(const char* key, Duration value) {
    if (value != Duration::zero()) duration(key, value);
  }
  void pause(const char* key, Duration value, bool never) {
    never ? duration(key, Duration{0}) : optional_duration(key, value);
  }
  void floating(const char* key, const std::optional<FloatingAddress>& first,
                const std::vector<FloatingAddress>& more) {
    if (!first) return;
    const auto object_of = [](const FloatingAddress& address) {
      JsonKeys in;
      in.text("ip", address.ip);
      in.text("interface", address.interface);
      return std::move(in.out);
    };
    out[key] = more.empty() ? object_of(*first) : json::array({object_of(*first)});
    for (const FloatingAddress& address : more) out[key].push_back(object_of(address));
  }
  void seconds(const char* key, Duration value) { out[key] = muster::seconds(value); }
  void grace(const char* key, Duration value) {
    if (value != Duration::zero()) seconds(key, value);
  }
  void cpu(const char* key, std::uint32_t millis) { out[key] = std::to_string(millis) + "m"; }
  void size(const char* key, std::uint64_t bytes) { out[key] = size_text(bytes); }
  void policy(const char* key, RestartWhen value) { out[key] = to_text(value); }
  void command(const char* key, const std::vector<std::string>& value) { out[key] = value; }
  void optional_command(const char* key, const std::vector<std::string>& value) {
    if (!value.empty()) out[key] = value;
  }
  void texts(const char* key, const std::vector<std::string>& value) {
    optional_command(key, value);
  }
  void environment(const char* key, const std::map<std::string, std::string>& value,
                   const std::map<std::string, std::string>& secrets) {
    out[key] = value;
    for (const auto& [variable, secret] : secrets) out[key][variable] = {{"secret", secret}};
  }
  void variables(const char* key, const std::map<std::string, std::string>& value,
                 const std::map<std::string, std::string>& secrets,
                 const std::map<std::string, std::string>& templates) {
    environment(key, value, secrets);
    for (const auto& [variable, text] : templates) out[key][variable] = {{"template", text}};
  }
  void secret(const char* key, const std::string& value) {
    if (!value.empty()) out[key] = {{"secret", value}};
  }
  void signal(const char* key, const std::string& value) { text(key, value); }
  void files(const char* key, const std::map<std::string, FileSpec>& value) {
    for (const auto& [called, file] : value) {
      json& one = out[key][called] = {{to_text(file.source), file.from}};
      if (file.mode != 0) one["mode"] = mode_text(file.mode);
      if (file.allow_empty) one["allowEmpty"] = true;
    }
  }
  void artifacts(const char* key, const Artifacts& value) {
    for (const Artifact& one : value) {
      JsonKeys in;
      in.text("url", one.url);
      in.text("sha256", one.sha256);
      in.explicit_flag("unpack", one.unpack);
      if (!one.headers.empty() || !one.secret_headers.empty())
        in.environment("headers", one.headers, one.secret_headers);
      out[key].push_back(std::move(in.out));
    }
  }
  void reaction(const char* key, const OnFileChange& value) {
    if (value.reaction == Reaction::None) out[key] = "none";
    if (value.reaction == Reaction::Signal) out[key] = {{"signal", value.signal}};
  }
  void number(const char* key, std::uint32_t value) { out[key] = value; }
  void number(const char* key, std::optional<std::uint32_t> value) {
    if (value) number(key, *value);
  }
  void explicit_flag(const char* key, bool value) { out[key] = value; }
  void flag(const char* key, std::optional<bool> value) {
    if (value) out[key] = *value;
  }
  void immediate(const char* key, Switch value, Duration delay) {
    flag(key, is_on(value, delay == kDefaultRestartDelay));
  }
  void threshold(const char* key, const Threshold& value) {
    if (value != Threshold{}) out[key] = value.is_off ? "off" : std::to_string(value.percent) + "%";
  }
  void portion(const char* key, const std::optional<Portion>& value) {
    if (value) out[key] = value->percent ? json(to_text(*value)) : json(value->value);
  }
  void gates(const char* key, const std::vector<Gate>& value) {
    for (const Gate& one : value) {
      json& gate = out[key].emplace_back(measure_json(one.measure, "max", one.max));
      if (one.min) gate["min"] = from_millionths(*one.min);
    }
  }
  void targets(const char* key, const std::vector<ScaleTarget>& value) {
    for (const ScaleTarget& one : value)
      out[key].push_back(measure_json(one.measure, "target", one.target));
  }
  void zone(const char* key, const std::string& value) { text(key, value); }
  void tolerations(const char* key, const std::vector<Toleration>& value) {
    for (const Toleration& one : value) out[key].push_back(to_text(one));
  }
  void labels(const char* key, const std::map<std::string, std::string>& value) {
    out[key] = value;
  }
  void constraints(const char* key, const std::vector<Constraint>& value) {
    out[key] = json::array();
    for (const Constraint& one : value) out[key].push_back(to_text(one));
  }
  void optional_constraints(const char* key, const std::vector<Constraint>& value) {
    if (!value.empty()) constraints(key, value);
  }

  void replica_count(std::uint32_t replicas, bool on_every_node) {
    if (on_every_node) {
      out["on"] = "every node";
    } else {
      out["replicas"] = replicas;
    }
  }
  template <class Optional, class Members>
  void part(const char* key, const Optional& value, Members members) {
    if (!value) return;
    JsonKeys in;
    members(*value, in);
    out[key] = std::move(in.out);
  }
  void resources(const char* key, const Resources& value) {
    JsonKeys in;
    resource_keys(value, in);
    out[key] = std::move(in.out);
  }
  void limits(const char* key, const Limits& value) {
    if (value == Limits{}) return;
    JsonKeys in;
    limit_keys(value, in);
    out[key] = std::move(in.out);
  }
  void restart(const char* key, const RestartSpec& value) {
    JsonKeys in;
    restart_keys(value, in);
    out[key] = std::move(in.out);
  }
  void fatal_probe(const char* key, const BoxedOptional<ProbeSpec>& value) {
    probe(key, value);
    if (!value) return;
    JsonKeys in;
    fatal_probe_keys(*value, in);
    out[key].update(in.out);
  }
  void probe(const char* key, const BoxedOptional<ProbeSpec>& value) {
    if (value) out[key] = to_json(*value);
  }
};

}  // namespace

json to_json(const WorkloadSpec& spec) {
  JsonKeys keys;
  workload_keys(spec, keys);
  if (spec.job) {  // `job` implies both of these keys
    keys.out.erase("replicas");
    keys.out.erase("restart");
  }
  return std::move(keys.out);
}

}  // namespace muster::workloads
