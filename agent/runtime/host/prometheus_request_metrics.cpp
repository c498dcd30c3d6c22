#include "agent/runtime/host/prometheus_request_metrics.h"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/model/alert_record.h"
#include "base/model/service.h"

namespace muster::agent {
namespace {

struct Counter {
  const char* name;
  std::uint64_t RequestCounts::*count;
  double scale = 1;
};
constexpr std::array kCounters{
    Counter{"muster_router_requests_total", &RequestCounts::requests},
    Counter{"muster_router_responses_total", &RequestCounts::answers},
    Counter{"muster_router_errors_total", &RequestCounts::errors},
    Counter{"muster_router_failed_connections_total", &RequestCounts::failed_connections},
    Counter{"muster_router_response_seconds_total", &RequestCounts::response_ms, 0.001},
};

collector::Labels labels_of(const std::string& workload, EndpointId id) {
  return {{"workload", workload}, {"copy", endpoint_label(id)}};
}

}  // namespace

std::string endpoint_label(EndpointId id) {
  return (id & kNotAnInstance) != 0 ? hex16(id) : std::to_string(id);
}

void RequestMetrics::add(const TrafficReport& report) {
  for (const EndpointCounts& row : report.counts) {
    const collector::Labels labels = labels_of(row.workload, row.endpoint);
    for (const Counter& counter : kCounters)
      instruments_.count(counter.name, labels,
                         counter.scale * static_cast<double>(row.counts.*counter.count));
  }
  std::vector<std::pair<collector::Labels, double>> taken_out;
  taken_out.reserve(report.outliers.size());
  for (const Outlier& one : report.outliers)
    taken_out.emplace_back(labels_of(one.workload, one.endpoint), 1);
  instruments_.replace("muster_router_taken_out", taken_out);
}

}  // namespace muster::agent
