// How do virtual addresses get into the kernel, and stay there?
//
// A driver (the program `nft`, netlink). One thread, which it blocks. `nft` runs for each change,
// so that its crash harms nobody, and is never asked what there is: an older one crashes on what a
// newer one has made. The table outlives this object.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/error.h"
#include "discovery/traffic/nat_rules.h"

namespace muster::discovery {

class PosixNat {
 public:
  // `directory` is there, and this agent's alone. Pre: naming.range.
  PosixNat(const Naming& naming, std::string directory);

  // To be called with every change and from time to time: a table that somebody has flushed or
  // replaced is made anew. True: it was. NotFound: nft is not installed.
  [[nodiscard]] Result<bool> follow(const ServiceList& list, const Containers& containers);

 private:
  bool six_;
  std::string directory_;
  NatRules rules_;
  std::uint64_t table_ = 0;  // the kernel's handle of the one that was made here; 0: none
};

// Of the network in which this process lives; nothing: it has none of this kind, or has ended.
[[nodiscard]] std::optional<IpAddress> address_of_container(std::int64_t pid, bool six);

// Success also where there is no table.
[[nodiscard]] Status remove_nat(const std::string& directory);

}  // namespace muster::discovery
