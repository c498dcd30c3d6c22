#include "discovery/updates.h"

#include <utility>

namespace muster::discovery {
namespace {

class Digest {
 public:
  template <class... Each>
  void add(const Each&... each) {
    (take(each), ...);
  }
  [[nodiscard]] std::uint64_t value() const { return value_ == 0 ? 1 : value_; }

 private:
  void take(const std::string& text) { value_ = fnv1a64("\n", fnv1a64(text, value_)); }
  template <class Number>
  void take(Number number) {
    take(std::to_string(static_cast<std::uint64_t>(number)));
  }
  std::uint64_t value_ = kFnvOffset;
};

void add_options(Digest& digest, const RouteOptions& options) {
  const auto& [redirect, rewrite, request_headers, response_headers, timeout, allow, port, protocol,
               certificate] = options;
  digest.add(redirect, rewrite, timeout.count(), port, request_headers.size(), allow.size());
  for (const auto& [name, value] : request_headers) digest.add(name, value);
  for (const auto& [name, value] : response_headers) digest.add(name, value);
  for (const std::string& network : allow) digest.add(network);
  if (protocol != RouteProtocol::OfService || !certificate.empty())
    digest.add(protocol, certificate);
}

void add_checks(Digest& digest, const std::vector<ListedCheck>& checks) {
  digest.add(checks.size());
  for (const auto& [id, name, notes, kind, health, output] : checks)
    digest.add(id, name, notes, kind, health, output);
}

void add_registration(Digest& digest, const ListedRegistration& listed) {
  const auto& [node, id, name, host, port, tags, meta, tagged_addresses, passing_weight,
               warning_weight, tag_override] = listed.service;
  digest.add(node, id, name, host, port, tags, meta, tagged_addresses, passing_weight,
             warning_weight, tag_override);
  add_checks(digest, listed.checks);
}

void apply_changes(Services& services, const ServiceUpdate& update) {
  for (const std::string& name : update.ended) services.erase(name);
  for (const auto& [name, id] : update.gone) {
    if (Service* service = services.edit(name)) service->endpoints.erase(id);
  }
  for (const auto& [name, changed] : update.changed) {
    Service* service = services.edit(name);
    if (service == nullptr) {
      services.put(name, changed);
      continue;
    }
    service->terms = changed.terms;
    for (const auto& [id, endpoint] : changed.endpoints) service->endpoints.put(id, endpoint);
  }
}

}  // namespace

ServiceUpdate update_between(const Services& before, const Services& now) {
  ServiceUpdate update;
  now.changes_since(before, [&](const auto* was, const auto* is) {
    if (is == nullptr) return update.ended.push_back(was->first);
    if (was == nullptr) return static_cast<void>(update.changed.put(is->first, is->second));
    Service changed{is->second.terms};
    is->second.endpoints.changes_since(was->second.endpoints,
                                       [&](const auto* old, const auto* one) {
                                         if (one == nullptr)
                                           return update.gone.push_back({is->first, old->first});
                                         if (old == nullptr || old->second != one->second) {
                                           changed.endpoints.put(one->first, one->second);
                                         }
                                       });
    if (changed.endpoints.empty() && changed.terms == was->second.terms) return;
    update.changed.put(is->first, std::move(changed));
  });
  return update;
}

void apply_update(Services& services, const ServiceUpdate& update) {
  if (!update.whole) return apply_changes(services, update);
  apply_changes(services, update_between(services, update.changed));
}

std::uint64_t digest_of(const Services& services) {
  Digest digest;
  for (const auto& [name, service] : services) {
    const auto& [port, number, address_port, balance, protocol, slow_start, routes, sticky, tls,
                 listen, publish_not_ready, ports, tagged, outlier_threshold, stop_grace] =
        service.terms;
    digest.add(name, port, number, address_port, balance, protocol, slow_start.count());
    digest.add(routes.size(), service.endpoints.size());
    // Fields that older agents do not know enter the digest only if they are set.
    for (const auto& [host, path, options] : routes) {
      digest.add(host, path);
      if (options != RouteOptions{}) add_options(digest, options);
    }
    if (sticky != Sticky::None || listen != 0 || publish_not_ready)
      digest.add(sticky, listen, publish_not_ready);
    if (outlier_threshold != Threshold{})
      digest.add(outlier_threshold.percent, outlier_threshold.is_off);
    if (stop_grace != Duration{0}) digest.add(stop_grace.count());
    if (tls) digest.add(tls->server_name, tls->ca, tls->verify);
    for (const NamedPort& one : ports) digest.add(one.name, one.port);
    for (const auto& [workload, tags, meta] : tagged) digest.add(workload, tags, meta);
    for (const auto& [id, endpoint] : service.endpoints) {
      const auto& [workload, node, address, weight, state, return_within_ms, own_ports, index,
                   registered, timed_out] = endpoint;
      digest.add(id, workload, node, address.host, address.port, weight, state, return_within_ms);
      for (const NamedPort& one : own_ports) digest.add(one.name, one.port);
      if (index) digest.add(*index);
      if (registered) add_registration(digest, *registered);
      if (timed_out) digest.add(timed_out);
    }
  }
  return digest.value();
}

std::uint64_t digest_of(const ListedNodes& nodes) {
  Digest digest;
  for (const auto& [name, node] : nodes) {
    const auto& [host, meta, alive, checks] = node;
    digest.add(name, host, meta, alive);
    add_checks(digest, checks);
  }
  return digest.value();
}

std::vector<NodeUpdate> node_updates(const ListedNodes& before, const ListedNodes& now,
                                     bool restart) {
  std::vector<NodeUpdate> frames;
  if (restart) frames.push_back({.restart = true});
  now.changes_since(before, [&](const auto* was, const auto* is) {
    if (was != nullptr && is != nullptr && was->second == is->second) return;
    if (frames.empty() ||
        frames.back().changed.size() + frames.back().gone.size() == kNodesAtOnceMax) {
      if (!frames.empty()) frames.back().more = true;
      frames.emplace_back();
    }
    if (is != nullptr) {
      frames.back().changed.put(is->first, is->second);
    } else if (was != nullptr) {
      frames.back().gone.push_back(was->first);
    }
  });
  return frames;
}

}  // namespace muster::discovery
