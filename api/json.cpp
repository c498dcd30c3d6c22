#include "api/json.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"

namespace muster::agent {

using nlohmann::json;

std::string json_text(const json& value) { return write_json(value) + "\n"; }

ApiResponse ok_json(const json& body) { return {200, std::string(kJsonType), json_text(body)}; }

json time_json(WallTime at) { return at == WallTime{} ? json() : json(rfc3339(at)); }

json event_json(const EventRecord& event) {
  json out{{"sequence", event.sequence},
           {"at", rfc3339(event.at)},
           {"at_ms", event.at.time_since_epoch().count()},
           {"kind", event.kind},
           {"subject", event.subject},
           {"text", event.text()}};
  for (const auto& [name, value] : event.fields()) {
    const std::string key(name);
    if (name == "instance" || name == "replaces" || name == "repeats") {
      out[key] = event.number(name);
    } else if (name == "workload" || name == "node" || name == "reason") {
      out[key] = value;
    } else {
      out["details"][key] = value;
    }
  }
  return out;
}

json setbacks_json(const Setbacks& setbacks) {
  json list = json::array();
  for (const Setback& one : setbacks) list.push_back({{"at", rfc3339(one.at)}, {"what", one.what}});
  return list;
}

nlohmann::json versions_json(const Pins& pins) {
  nlohmann::json out{{"sets", nlohmann::json::object()}, {"secrets", nlohmann::json::object()}};
  for (const Pin& pin : pins) {
    out[pin.source == FileSource::Secret ? "secrets" : "sets"][std::string(set_of(pin.name))] =
        pin.version;
  }
  return out;
}

nlohmann::json ports_json(const NamedPorts& ports) {
  nlohmann::json out = nlohmann::json::object();
  for (const auto& [name, port] : ports)
    out[name] = port == 0 ? nlohmann::json() : nlohmann::json(port);
  return out;
}

ApiResponse indexed(ApiResponse response, const ClusterState& state) {
  return std::move(response).with(kIndexHeader, std::to_string(state.index));
}

ApiResponse listing(const char* name, json list, const MasterView& master) {
  return listing(name, std::move(list), master, json::object());
}

ApiResponse listing(const char* name, json list, const MasterView& master, json body) {
  body[name] = std::move(list);
  body["stale"] = !master.has_leader;
  body["index"] = master.state->index;
  return indexed(ok_json(body), *master.state);
}

}  // namespace muster::agent
