#include "agent/core/master_addresses.h"

namespace muster::agent {
namespace {

bool replace(MasterAddresses::ByName& known, const std::vector<rpc::MasterAddress>& masters) {
  MasterAddresses::ByName next;
  for (const rpc::MasterAddress& master : masters) next.emplace(master.name, master.rpc);
  if (next == known) return false;
  known = std::move(next);
  return true;
}

// Empty if the name is not listed.
Address address_in(const MasterAddresses::ByName& masters, const NodeName& name) {
  const auto found = masters.find(name);
  return found == masters.end() ? Address{} : found->second;
}

}  // namespace

bool MasterAddresses::set_gossiped(const std::vector<rpc::MasterAddress>& masters) {
  return replace(gossiped_, masters);
}

bool MasterAddresses::set_reported(const std::vector<rpc::MasterAddress>& masters) {
  return replace(reported_, masters);
}

void MasterAddresses::apply(ByName& masters, bool trusts_gossip) {
  const ByName before = std::exchange(followed_, {});
  for (auto& [name, address] : masters) {
    const Address followed = address_in(before, name);
    const Address seen = gossiped_.contains(name) ? gossiped_.at(name) : followed;
    if (seen == Address{} || seen == address) continue;
    if (trusts_gossip || seen == followed || seen == address_in(reported_, name) ||
        seen == address_in(configured_, name)) {
      followed_[name] = seen;
      address = seen;
    }
  }
}

}  // namespace muster::agent
