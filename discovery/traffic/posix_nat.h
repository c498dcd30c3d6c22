// Installs the nftables rules for service IPs, and restores them when they are lost.
//
// A driver (the program `nft`, and netlink). It blocks its one thread. `nft` runs as a separate
// process for each change, so a crash of it does no harm. It is never used to list rules, because
// an older `nft` crashes on rules that a newer one has created. The table outlives this object.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"
#include "discovery/traffic/nat_rules.h"

namespace muster::discovery {

class PosixNat {
 public:
  // `directory` must exist, and belong to this agent alone. Pre: naming.range is set.
  PosixNat(const Naming& naming, std::string directory);

  // Call this on every change, and periodically. It recreates a table that another program has
  // flushed or replaced. Returns true if it wrote the whole table. Fails with NotFound if nft is
  // not installed.
  [[nodiscard]] Result<bool> follow(const ServiceList& list, const Containers& containers);

 private:
  bool six_;
  std::string directory_;
  NatRules rules_;
  std::uint64_t table_ = 0;  // the kernel's handle of the table that this object created; 0 if none
};

// Returns the address of the process's network namespace. Returns nothing if it has no address of
// this family, or if the process has exited.
[[nodiscard]] std::optional<IpAddress> address_of_container(std::int64_t pid, bool six);

// Also succeeds if there is no table.
[[nodiscard]] Status remove_nat(const std::string& directory);

}  // namespace muster::discovery
