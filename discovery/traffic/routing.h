// What is HAProxy told of services: in its configuration, and while it runs?
//
// Core. It remembers what a running HAProxy has, and goes from one list to the next at the cost of
// the services that have changed. Only a backend cannot be added or changed without a reload.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "discovery/service_list.h"
#include "discovery/traffic/haproxy_backends.h"

namespace muster::discovery {

class Routing {
 public:
  struct Files {
    std::string backends;                            // the end of the configuration
    std::string routes;                              // kRoutesFile
    std::map<std::uint16_t, std::string> listeners;  // TCP ports, and the backend of each
    std::map<std::string, std::string> cas;          // by the names of their files
    std::string trouble;                             // for people; empty: none
  };
  // From now on HAProxy is taken to have these, and nothing else.
  // A service whose CA `is_readable` refuses gets no routes, because HAProxy would not start.
  [[nodiscard]] Files load(const ServiceList& list,
                           const std::function<bool(const std::string& pem)>& is_readable = {});

  struct Orders {
    std::vector<std::string> commands;  // for the runtime API, in this order
    bool reload = false;                // they do not suffice
  };
  // From now on HAProxy is taken to have obeyed.
  [[nodiscard]] Orders follow(const ServiceList& list);

  // The service of a backend; null: it belongs to none.
  [[nodiscard]] const std::string* service_of(std::string_view backend) const;
  // The endpoints of `list` behind the servers of a backend, by the names of these servers.
  [[nodiscard]] std::map<std::string, EndpointId> endpoints_of(const std::string& backend,
                                                               const ServiceList& list) const;

  // Servers that get nothing new, "BACKEND/SERVER". HAProxy deletes one only without connections.
  [[nodiscard]] const std::set<std::string>& retired() const { return retired_; }
  void deleted(const std::string& server) { retired_.erase(server); }
  [[nodiscard]] bool uses_tls(const std::string& server) const {
    return tls_pools_.contains(server.substr(0, server.find('/')));
  }

 private:
  [[nodiscard]] ServiceLayout usable_layout(const std::string& name, const Service* service) const;
  void follow_servers(const std::string& name, const Pool& pool, const ServiceList& list,
                      std::vector<std::string>& commands);

  ServiceList told_;                             // its backends are the servers that are enabled
  std::map<std::string, ServiceLayout> loaded_;  // by service
  std::set<std::string> unreadable_;             // CAs
  std::map<std::string, std::string, std::less<>> services_;  // by backend
  std::set<std::string> retired_;
  std::set<std::string> tls_pools_;
};

}  // namespace muster::discovery
