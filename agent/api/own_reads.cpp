#include "agent/api/own_reads.h"

#include <charconv>
#include <utility>

#include "agent/api/access.h"
#include "agent/api/openapi.h"
#include "agent/api/scrape_answer.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr std::string_view kYamlType = "application/yaml";

// The instance of /v1/logs/INSTANCE; 0: it is no instance's path.
InstanceId instance_in(std::string_view path) {
  const std::string_view text = path.substr(path.rfind('/') + 1);
  InstanceId id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  return error == std::errc() && end == text.data() + text.size() ? id : 0;
}

ApiResponse no_history() {
  return problem(404, "not found", "this node keeps no history",
                 "set history.interval in its configuration");
}

}  // namespace

ApiResponse metrics_text(Request& request) {
  return scrape_answer(request.agent.metrics,
                       {std::string(request.raw_query()), std::string(request.header("Accept")),
                        std::string(request.header("Accept-Encoding")),
                        std::string(request.header("X-Prometheus-Scrape-Timeout-Seconds"))});
}

ApiResponse api_description(Request& /*request*/) {
  return {200, std::string(kYamlType), std::string(openapi_text())};
}

ApiResponse caller_itself(Request& request) {
  return self_response(request.caller.actor, request.agent.authenticate != nullptr);
}

ApiResponse kept_logs(Request& request) { return log_list(request.agent.logs_kept()); }

ApiResponse one_log(Request& request) {
  const InstanceId instance = instance_in(request.path());
  if (instance == 0) {
    return problem(404, "not found", "no instance has the number " + in_quotes(request.name),
                   "GET /v1/workloads lists every instance");
  }
  const auto wanted = log_query(request.query);
  if (!wanted) return problem(wanted.error());
  auto text = request.agent.log_read(instance, *wanted);
  if (text) return log_response(std::move(*text), *wanted);
  const auto view = request.agent.view();
  if (text.error().code == Code::NotFound && view->master) {
    const auto& placements = view->master->state->placements;
    const auto placement = placements.find(instance);
    if (placement != placements.end() && placement->second.node != view->self.name) {
      text.error().text += ": ask node " + placement->second.node;
    }
  }
  return problem(text.error());
}

ApiResponse node_history(Request& request) {
  if (!request.agent.history) return no_history();
  const auto wanted = history_query(request.query);
  if (!wanted) return problem(wanted.error());
  const auto read = request.agent.history(*wanted);
  if (!read && read.error().code == Code::Unavailable) return no_history();
  return read ? history_response(request.agent.view()->self.name, *read) : problem(read.error());
}

ApiResponse recorded_series(Request& request) {
  if (!request.agent.history) return no_history();
  const auto series = request.agent.history_series();
  if (!series && series.error().code == Code::Unavailable) return no_history();
  return series ? series_response(request.agent.view()->self.name, *series)
                : problem(series.error());
}

}  // namespace muster::agent
