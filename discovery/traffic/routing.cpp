#include "discovery/traffic/routing.h"

#include <algorithm>
#include <iterator>

#include "discovery/traffic/haproxy_config.h"

namespace muster::discovery {
namespace {

// The ring of a consistent hash is built from the servers' IDs, of which 20 bits count. The IDs are
// derived from the addresses, so the ring is the same after a reload and on every load balancer.
constexpr std::uint64_t kServerNumbers = (1 << 20) - 1;
std::uint64_t number_of(const Backend& backend) {
  return 1 + fnv1a64(backend.ip.text() + "_" + std::to_string(backend.port)) % kServerNumbers;
}

std::string server_options(const Backend& backend, const Pool& pool, std::uint64_t number) {
  return " " + backend.text() + " weight " + std::to_string(backend.weight) + pool.server_options +
         (pool.numbered ? " id " + std::to_string(number) : "");
}

std::vector<Backend> servers_of(const ServiceList& list, const std::string& name,
                                const Pool& pool) {
  const Service* service = list.find(name);
  if (service == nullptr || (pool.tcp ? service->terms.listen == 0 : service->terms.routes.empty()))
    return {};
  return backends_of(list, *service, pool.port);
}

// A backend that is no longer needed may stay, but a TCP port has to be closed.
bool needs_reload(const ServiceLayout& loaded, const ServiceLayout& wanted) {
  return loaded.listen != wanted.listen || std::ranges::any_of(wanted.pools, [&](const Pool& pool) {
           return std::ranges::find(loaded.pools, pool) == loaded.pools.end();
         });
}

std::map<std::string, std::string> routes_only_in(const ServiceLayout& one,
                                                  const ServiceLayout& other) {
  std::map<std::string, std::string> routes;
  std::ranges::set_difference(one.routes, other.routes, std::inserter(routes, routes.end()));
  return routes;
}

}  // namespace

ServiceLayout Routing::usable_layout(const std::string& name, const Service* service) const {
  if (service == nullptr) return {};
  if (!service->terms.tls || !unreadable_.contains(service->terms.tls->ca))
    return layout_of(name, service->terms);
  ServiceSettings terms = service->terms;
  terms.routes.clear();
  return layout_of(name, terms);
}

Routing::Files Routing::load(const ServiceList& list,
                             const std::function<bool(const std::string&)>& is_readable) {
  Files files;
  *this = {};
  applied_ = list;
  for (const auto& [name, service] : list.services) {
    const std::optional<BackendTls>& tls = service.terms.tls;
    if (tls && !tls->ca.empty() && is_readable && !is_readable(tls->ca)) {
      unreadable_.insert(tls->ca);
      files.trouble = "service " + name + " has no routes: its service.tls.ca is damaged";
    }
    ServiceLayout layout = usable_layout(name, &service);
    if (layout.pools.empty()) continue;
    for (const Pool& pool : layout.pools) {
      files.backends += "backend " + pool.name + "\n" + pool.text;
      // Make the IDs unique. At runtime HAProxy refuses a duplicate ID, which causes a reload and
      // so leads here.
      std::set<std::uint64_t> numbers;
      for (const Backend& one : servers_of(list, name, pool)) {
        std::uint64_t number = number_of(one);
        while (!numbers.insert(number).second) ++number;
        files.backends +=
            "  server " + pool.server_name(one) + server_options(one, pool, number) + "\n";
      }
    }
    for (const auto& [key, entry] : layout.routes)
      files.routes.append(key).append(" ").append(entry).append("\n");
    if (layout.listen != 0) files.listeners[layout.listen] = layout.pools.back().name;
    if (!layout.ca.empty()) files.cas[ca_file_name(layout.ca)] = layout.ca;
    add_backends(name, layout);
    loaded_[name] = std::move(layout);
  }
  return files;
}

void Routing::add_backends(const std::string& name, const ServiceLayout& layout) {
  for (const Pool& pool : layout.pools) {
    services_[spares_.backend_of(pool)] = name;
    if (pool.tls) tls_pools_.insert(spares_.backend_of(pool));
  }
}

std::string Routing::add_spares() {
  std::vector<const Pool*> pools;
  for (const auto& [name, layout] : loaded_) {
    for (const Pool& pool : layout.pools) pools.push_back(&pool);
  }
  return spares_.create(pools);
}

bool Routing::borrow_spares(const std::string& name, ServiceLayout layout) {
  if (!spares_.lend(layout.pools)) return false;
  add_backends(name, layout);
  layout.routes.clear();
  loaded_[name] = std::move(layout);
  return true;
}

bool Routing::has_servers(const std::string& name, const Pool& pool) const {
  const std::string prefix = spares_.backend_of(pool) + "/";
  const auto retired = retired_.lower_bound(prefix);
  return (retired != retired_.end() && retired->starts_with(prefix)) ||
         !servers_of(applied_, name, pool).empty();
}

// A spare is free again only after HAProxy has deleted its routes and its last server. So the next
// service gets neither the requests nor the counts of the previous one.
void Routing::return_spares() {
  for (const std::string& name : std::set(leaving_)) {
    const std::vector<Pool>& pools = loaded_.at(name).pools;
    if (std::ranges::any_of(pools, [&](const Pool& pool) { return has_servers(name, pool); }))
      continue;
    for (const Pool& pool : pools) {
      services_.erase(spares_.backend_of(pool));
      tls_pools_.erase(spares_.backend_of(pool));
      spares_.take_back(pool);
    }
    loaded_.erase(name);
    leaving_.erase(name);
  }
}

Routing::RuntimeChanges Routing::follow(const ServiceList& list) {
  RuntimeChanges changes;
  std::set<std::string> removed_routes;
  std::map<std::string, std::string> added_routes;
  const ServiceList nothing;
  return_spares();
  list.changes_since(applied_, [&](const std::string& name) {
    ServiceLayout wanted = usable_layout(name, list.find(name));
    const bool is_new = !loaded_.contains(name);
    if (is_new && wanted.pools.empty()) return;
    if (is_new && !borrow_spares(name, wanted)) {
      changes.reload = true;
      return;
    }
    ServiceLayout& loaded = loaded_.at(name);
    for (const Pool& pool : loaded.pools)
      follow_servers(name, pool, is_new ? nothing : applied_, list, changes.commands);
    // A route must not become active before its rules are loaded.
    if (needs_reload(loaded, wanted)) {
      changes.reload = true;
      return;
    }
    for (const auto& [key, entry] : routes_only_in(loaded, wanted)) removed_routes.insert(key);
    for (const auto& [key, entry] : routes_only_in(wanted, loaded))
      added_routes[key] = spares_.route_value(entry);
    loaded.routes = std::move(wanted.routes);
    leaving_.erase(name);
    if (loaded.routes.empty() && spares_.has_spare(loaded.pools.front())) leaving_.insert(name);
  });
  const std::string map = std::string(" map ") + kRoutesFile + " ";
  for (const auto& [key, backend] : added_routes) {
    std::string command = removed_routes.erase(key) != 0 ? "set" : "add";
    changes.commands.push_back(command.append(map).append(key).append(" ").append(backend));
  }
  for (const std::string& key : removed_routes)
    changes.commands.push_back(("del" + map).append(key));
  applied_ = list;
  return changes;
}

const std::string* Routing::service_of(std::string_view backend) const {
  const auto found = services_.find(backend);
  return found == services_.end() ? nullptr : &found->second;
}

std::map<std::string, EndpointId> Routing::endpoints_of(const std::string& backend,
                                                        const ServiceList& list) const {
  const std::string* name = service_of(backend);
  const Service* service = name != nullptr ? list.find(*name) : nullptr;
  if (service == nullptr) return {};
  const Pool& pool = *std::ranges::find_if(
      loaded_.at(*name).pools, [&](const Pool& one) { return spares_.backend_of(one) == backend; });
  std::map<std::string, EndpointId> endpoints;
  for (const auto& [id, endpoint] : service->endpoints) {
    const std::optional<IpAddress> ip = parse_ip(endpoint.address.host);
    if (!ip) continue;
    // An instance that has exited may still be listed at the address of its successor.
    EndpointId& owner = endpoints[pool.server_name({*ip, endpoint.port_named(pool.port)})];
    if (owner == 0 || endpoint.state == EndpointState::Ready) owner = id;
  }
  return endpoints;
}

// Adds servers before it disables any, so that the service is never left without servers.
void Routing::follow_servers(const std::string& name, const Pool& pool, const ServiceList& previous,
                             const ServiceList& list, std::vector<std::string>& commands) {
  std::map<std::string, std::uint32_t> before;
  for (const Backend& one : servers_of(previous, name, pool))
    before[pool.server_name(one)] = one.weight;
  const std::string backend = spares_.backend_of(pool) + "/";
  for (const Backend& one : servers_of(list, name, pool)) {
    const std::string server = backend + pool.server_name(one);
    const auto had = before.extract(pool.server_name(one));
    if (had && had.mapped() == one.weight) continue;
    const bool fresh = !had && retired_.erase(server) == 0;
    commands.push_back(fresh ? "add server " + server + server_options(one, pool, number_of(one))
                             : "set server " + server + " weight " + std::to_string(one.weight));
    if (!had) commands.push_back("enable server " + server);
  }
  for (const auto& [gone, weight] : before) {
    commands.push_back(("disable server " + backend).append(gone));
    retired_.insert(backend + gone);
  }
}

}  // namespace muster::discovery
