// Generates the `nft` scripts that forward service IPs to ready endpoints.
//
// Core. There is one table, with a map from address and port to a chain. Each port of a service
// that has endpoints gets a chain, whose single rule picks an endpoint. All other traffic to the
// range is refused. Every script is one transaction.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "discovery/service_list.h"
#include "discovery/traffic/stale_peers.h"

namespace muster::discovery {

inline constexpr const char* kNatTable = "muster";

class NatRules {
 public:
  // Pre: naming.range is set.
  explicit NatRules(Naming naming) : naming_(std::move(naming)) {}

  // Returns a script that replaces the whole table.
  [[nodiscard]] std::string whole(const ServiceList& list, const Containers& containers = {});
  // Returns a script with the changes since the previous script, or "" if there are none. The cost
  // is proportional to the changes. Pre: the previous script was applied.
  [[nodiscard]] std::string changes(const ServiceList& list, const Containers& containers = {});
  // Returns a script that removes the table, if it exists.
  [[nodiscard]] static std::string removal(bool six);

 private:
  struct Chain {
    std::string key;  // the chain's key in the map
    std::string rule;
    bool operator==(const Chain&) const = default;
  };
  [[nodiscard]] Chain chain_of(const ServiceList& list, const Containers& containers,
                               const std::string& name, const std::string& port_name) const;

  Naming naming_;
  ServiceList applied_;  // the table's chains reflect this list and containers_
  Containers containers_;
};

// Returns one round of weighted round robin, as indices into `weights`. Each index occurs in
// proportion to its weight, spread as evenly as possible. Weights are rounded if the round would
// need more than 1,024 turns.
[[nodiscard]] std::vector<std::size_t> turns_of(std::vector<std::uint32_t> weights);

}  // namespace muster::discovery
