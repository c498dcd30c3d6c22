#include "api/local_reads.h"

#include <charconv>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/access.h"
#include "api/config_sets.h"
#include "api/json.h"
#include "api/scrape_answer.h"
#include "api/web_ui.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

ApiResponse no_history() {
  return problem(404, "not found", "this node keeps no history",
                 "set history.interval in its configuration");
}

ApiResponse log_of(const HttpPorts& agent, std::string_view number, const Query& query) {
  InstanceId instance = 0;
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), instance);
  if (error != std::errc() || end != number.data() + number.size() || instance == 0) {
    return problem(404, "not found", "no instance has the number " + in_quotes(number),
                   "GET /v1/workloads lists every instance");
  }
  const auto wanted = log_query(query);
  if (!wanted) return problem(wanted.error());
  auto text = agent.log_read(instance, *wanted);
  if (text) return log_response(std::move(*text), *wanted);
  const auto view = agent.view();
  if (text.error().code == Code::NotFound && view->master) {
    const auto& placements = view->master->state->placements;
    const auto placement = placements.find(instance);
    if (placement != placements.end() && placement->second.node != view->self.name) {
      text.error().text += ": ask node " + placement->second.node;
    }
  }
  return problem(text.error());
}

ApiResponse history_of(const HttpPorts& agent, const Query& query) {
  if (!agent.history) return no_history();
  const auto wanted = history_query(query);
  if (!wanted) return problem(wanted.error());
  const auto read = agent.history(*wanted);
  if (!read && read.error().code == Code::Unavailable) return no_history();
  return read ? history_response(agent.view()->self.name, *read) : problem(read.error());
}

ApiResponse series_of(const HttpPorts& agent) {
  if (!agent.history) return no_history();
  const auto series = agent.history_series();
  if (!series && series.error().code == Code::Unavailable) return no_history();
  return series ? series_response(agent.view()->self.name, *series) : problem(series.error());
}

// Usage of the whole machine, as fractions from 0 to 1. `disk` is for the fullest filesystem.
nlohmann::json machine_usage(const collector::Measured& measured) {
  constexpr std::string_view kFilesystem = "filesystem_used:";
  nlohmann::json out{
      {"cpu", nullptr}, {"memory", nullptr}, {"disk", nullptr}, {"mountpoint", nullptr}};
  float fullest = -1;
  for (const auto& [series, value] : measured) {
    if (series == "cpu_busy") out["cpu"] = value;
    if (series == "memory_used") out["memory"] = value;
    if (!series.starts_with(kFilesystem) || value <= fullest) continue;
    out["disk"] = fullest = value;
    out["mountpoint"] = series.substr(kFilesystem.size());
  }
  return out;
}

ApiResponse usage_of(const HttpPorts& agent) {
  using nlohmann::json;
  const auto view = agent.view();
  const bool is_measured = agent.usage && view->self.history_keep > Duration{0};
  const collector::InstanceUsages measured =
      is_measured ? agent.usage() : collector::InstanceUsages();
  json list = json::array();
  for (const auto& [id, instance] : view->instances) {
    const auto usage = measured.find(id);
    const bool is_known = usage != measured.end();
    list.push_back({{"instance", id},
                    {"workload", instance.workload},
                    {"restarts", instance.status.restarts},
                    {"series", is_known ? json(usage->second.series) : json()},
                    {"cpu", is_known && usage->second.cpu ? json(*usage->second.cpu) : json()},
                    {"memory_bytes", is_known ? json(usage->second.memory_bytes) : json()}});
  }
  return ok_json({{"node", view->self.name},
                  {"machine", machine_usage(is_measured && agent.measured ? agent.measured()
                                                                          : collector::Measured())},
                  {"instances", std::move(list)}});
}

}  // namespace

ApiResponse metrics_text(Request& request) {
  return scrape_answer(request.agent.metrics,
                       {std::string(request.raw_query()), std::string(request.header("Accept")),
                        std::string(request.header("Accept-Encoding")),
                        std::string(request.header("X-Prometheus-Scrape-Timeout-Seconds"))});
}

ApiResponse api_description(Request& request) { return embedded_file(request.path()); }

ApiResponse web_ui_file(Request& request) {
  if (request.agent.page.mode != "off") return embedded_file(request.path());
  return problem(404, "not found", "the web UI is switched off on this agent",
                 "set page.mode to read or full in its configuration, and restart it");
}

ApiResponse live_stream(Request& request) {
  const auto topics = live_topics(request.query.text("topics"));
  return topics ? request.follow(*topics) : problem(topics.error());
}

ApiResponse caller_identity(Request& request) {
  return self_response(request.caller.actor, request.agent.authenticate != nullptr);
}

ApiResponse stored_log_list(Request& request) { return log_list(request.agent.logs_kept()); }

ApiResponse one_log(Request& request) { return log_of(request.agent, request.name, request.query); }

ApiResponse node_history(Request& request) { return history_of(request.agent, request.query); }

ApiResponse recorded_series(Request& request) { return series_of(request.agent); }

ApiResponse answer_as_node(const HttpPorts& agent, std::string_view path, std::string_view query) {
  const auto parsed = Query::parse(query);
  if (!parsed) return problem(parsed.error());
  if (path.ends_with("/usage")) return usage_of(agent);
  if (path.ends_with("/settings")) return settings_of(agent);
  if (path.ends_with("/diagnosis"))
    return agent.diagnose ? agent.diagnose()
                          : problem(Error{Code::Unavailable, "this agent cannot do that"});
  if (path.ends_with("/history"))
    return parsed->has("series") ? history_of(agent, *parsed) : series_of(agent);
  return parsed->has("instance") ? log_of(agent, parsed->text("instance"), *parsed)
                                 : log_list(agent.logs_kept());
}

ApiResponse read_from_node(Request& request) {
  if (request.name == request.agent.view()->self.name)
    return answer_as_node(request.agent, request.path(), request.raw_query());
  if (!valid_name(request.name))
    return problem(Error{Code::NotFound, "no node is named " + in_quotes(request.name)});
  return request.read(
      {std::string(request.path()), std::string(request.raw_query()), request.caller});
}

}  // namespace muster::agent
