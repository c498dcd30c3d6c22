#include "agent/runtime/host/prometheus_stale_series.h"

#include <optional>
#include <string_view>
#include <utility>

#include "agent/runtime/host/prometheus_request_metrics.h"

namespace muster::agent {
namespace {

constexpr Duration kSweepEvery = std::chrono::seconds(25);

std::set<std::string> endpoint_labels(const Services& services) {
  std::set<std::string> labels;
  for (const auto& [name, service] : services) {
    for (const auto& [id, endpoint] : service.endpoints) labels.insert(endpoint_label(id));
  }
  return labels;
}

}  // namespace

void StaleSeries::sweep_if_due(const View& view, Instant now) {
  if (now < sweep_at_) return;
  sweep_at_ = now + kSweepEvery;
  std::set<std::string_view> workloads;
  for (const auto& [id, instance] : view.instances) workloads.insert(instance.workload);
  std::optional<std::set<std::string>> endpoints;  // only a load balancer needs them
  const auto has_subject = [&](const collector::Labels& labels) {
    const auto endpoint = labels.find("copy");
    if (endpoint == labels.end()) return workloads.contains(labels.at("workload"));
    if (!endpoints) endpoints = endpoint_labels(view.services.services);
    return endpoints->contains(endpoint->second);
  };
  const std::set<collector::Labels> missed_before = std::exchange(missed_, {});
  instruments_.remove_if("workload", [&](const collector::Labels& labels) {
    if (has_subject(labels)) return false;
    missed_.insert(labels);
    return missed_before.contains(labels);
  });
}

}  // namespace muster::agent
