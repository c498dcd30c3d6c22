#include "agent/core/node/known_cluster.h"

namespace muster::agent {

bool KnownCluster::learn_id(const std::string& id) {
  if (id.empty() || id == id_) return false;
  id_ = id;
  session_.set_cluster_id(id);
  effects_.push(SaveClusterId{id});
  return true;
}

void KnownCluster::learn_masters(const std::vector<rpc::MasterAddress>& masters) {
  session_.on_masters(masters);
  if (masters.empty() || masters == masters_) return;
  masters_ = masters;
  effects_.push(SaveMasters{masters});
}

void KnownCluster::on_announced(const std::vector<discovery::Announcement>& found,
                                const std::string& id, Instant now) {
  if (session_.registered()) return;
  for (const discovery::Announcement& one : announcements_.due(found, name_, id, now)) {
    session_.try_once({one.node, one.rpc});
    tried_announced_ = true;
  }
}

std::vector<Address> KnownCluster::seeds(std::vector<Address> configured,
                                         std::uint16_t gossip_port) const {
  for (const rpc::MasterAddress& master : masters_)
    configured.push_back({master.rpc.host, gossip_port});
  return configured;
}

}  // namespace muster::agent
