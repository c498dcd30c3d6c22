// Keeps empty HAProxy backends ready for new services.
//
// Core. HAProxy cannot add a backend at runtime, and a reload leaves the old worker running for as
// long as it has connections. A spare serves any pool that has the same text.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "discovery/traffic/haproxy_backends.h"

namespace muster::discovery {

class SpareBackends {
 public:
  // Creates spares for the default settings, and for the most common other settings of `pools`.
  // Returns their sections of the configuration.
  [[nodiscard]] std::string create(const std::vector<const Pool*>& pools);
  // Lends a spare to each of the pools, or to none of them and returns false.
  [[nodiscard]] bool lend(const std::vector<Pool>& pools);
  // Pre: the pool has a spare, without routes or servers.
  void take_back(const Pool& pool);
  void stop_lending() { free_.clear(); }

  [[nodiscard]] bool has_spare(const Pool& pool) const { return lent_.contains(pool.name); }
  [[nodiscard]] const std::string& backend_of(const Pool& pool) const;
  // Returns the value in kRoutesFile for an entry of ServiceLayout::routes.
  [[nodiscard]] std::string route_value(const std::string& entry) const;

 private:
  std::map<std::string, std::deque<std::string>> free_;  // by Pool::text
  std::map<std::string, std::string> lent_;              // by Pool::name
};

// Returns the pools that each spare serves. `answers` is the output of `show map` for kRoutesFile,
// from one or more workers.
[[nodiscard]] std::multimap<std::string, std::string> pools_of_spares(const std::string& answers);

}  // namespace muster::discovery
