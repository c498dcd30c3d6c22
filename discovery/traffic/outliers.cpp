#include "discovery/traffic/outliers.h"

namespace muster::discovery {

TrafficReport Outliers::on_counts(const ServiceList& list, CountsByService counts, Instant now) {
  for (const auto& [name, some] : counts) services_.try_emplace(name);
  std::erase_if(services_, [&](const auto& one) {
    return list.find(one.first) == nullptr ||
           (!counts.contains(one.first) && one.second.can_be_forgotten(now));
  });
  TrafficReport report;
  for (auto& [name, comparison] : services_) {
    const Service& service = *list.find(name);
    CountsByEndpoint& own = counts[name];
    comparison.on_counts(list, service, own, now);
    comparison.add_outliers(service, report);
    for (const auto& [id, some] : own) {
      if (some.counts != RequestCounts{})
        report.counts.push_back({service.endpoints.at(id).workload, id, some.counts});
    }
  }
  return report;
}

void Outliers::on_reload() {
  for (auto& [name, comparison] : services_) comparison.forget_open_requests();
}

ServiceList Outliers::applied_to(const ServiceList& list) {
  ServiceList applied = list;
  ++version_;
  for (auto& [name, comparison] : services_) {
    const Service* service = comparison.is_undisturbed() ? nullptr : list.find(name);
    if (service == nullptr) continue;
    comparison.follow(list, *service);
    for (const auto& [id, weight] : comparison.weights(*service)) {
      Endpoint& endpoint = applied.services[name].endpoints[id];
      if (weight == 0) endpoint.state = EndpointState::NotReady;
      if (weight != 0) endpoint.weight = weight;
    }
    // Marks the service as changed. version_ never equals a real index, which is far higher.
    applied.changed.put(name, version_);
  }
  return applied;
}

}  // namespace muster::discovery
