// Translates the service list into HAProxy's configuration and runtime commands.
//
// Core. It remembers the state of the running HAProxy, so the cost of an update is proportional to
// the services that have changed. Only changing a backend, or adding one for which there is no
// spare, needs a reload.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "discovery/service_list.h"
#include "discovery/traffic/haproxy_backends.h"
#include "discovery/traffic/spare_backends.h"

namespace muster::discovery {

class Routing {
 public:
  struct Files {
    std::string backends;                            // the last part of the configuration
    std::string routes;                              // the contents of kRoutesFile
    std::map<std::uint16_t, std::string> listeners;  // TCP ports, and the backend of each
    std::map<std::string, std::string> cas;          // CA certificates by file name
    std::string trouble;                             // an error message; empty if there is none
  };
  // Returns the files for a start or reload, and assumes that HAProxy will have exactly these. A
  // service whose CA fails `is_readable` gets no routes, because HAProxy would not start.
  [[nodiscard]] Files load(const ServiceList& list,
                           const std::function<bool(const std::string& pem)>& is_readable = {});

  // Returns more backends for the end of the configuration, which follow() gives to new services.
  // Call it at most once after load().
  [[nodiscard]] std::string add_spares();
  // Call this if HAProxy has not applied some commands, because a spare may then keep the routes or
  // servers of its last service.
  void stop_using_spares() { spares_.stop_lending(); }

  struct RuntimeChanges {
    std::vector<std::string> commands;  // for the runtime API, in this order
    bool reload = false;                // the commands are not enough
  };
  // Returns the changes since the previous list, and assumes that HAProxy will apply them.
  [[nodiscard]] RuntimeChanges follow(const ServiceList& list);

  // Returns the service of a backend, or null if the backend belongs to none.
  [[nodiscard]] const std::string* service_of(std::string_view backend) const;
  // Maps the server names of a backend to the endpoints in `list`.
  [[nodiscard]] std::map<std::string, EndpointId> endpoints_of(const std::string& backend,
                                                               const ServiceList& list) const;

  // The disabled servers, as "BACKEND/SERVER". HAProxy deletes a server only when it has no
  // connections.
  [[nodiscard]] const std::set<std::string>& retired() const { return retired_; }
  void deleted(const std::string& server) { retired_.erase(server); }
  [[nodiscard]] bool uses_tls(const std::string& server) const {
    return tls_pools_.contains(server.substr(0, server.find('/')));
  }

 private:
  [[nodiscard]] ServiceLayout usable_layout(const std::string& name, const Service* service) const;
  void add_backends(const std::string& name, const ServiceLayout& layout);
  // Returns false if there are not enough spares.
  [[nodiscard]] bool borrow_spares(const std::string& name, ServiceLayout layout);
  void return_spares();
  [[nodiscard]] bool has_servers(const std::string& name, const Pool& pool) const;
  void follow_servers(const std::string& name, const Pool& pool, const ServiceList& previous,
                      const ServiceList& list, std::vector<std::string>& commands);

  ServiceList applied_;                          // backends_of() this list are the enabled servers
  std::map<std::string, ServiceLayout> loaded_;  // by service
  std::set<std::string> unreadable_;             // CAs that cannot be read
  std::map<std::string, std::string, std::less<>> services_;  // by backend
  std::set<std::string> retired_;
  std::set<std::string> tls_pools_;  // by backend
  SpareBackends spares_;
  std::set<std::string> leaving_;  // services that have spares, but no routes any more
};

}  // namespace muster::discovery
