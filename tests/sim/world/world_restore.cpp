// Simulates `muster snapshot restore` and `muster recover`.
#include <utility>

#include "failover/consensus/found_anew.h"
#include "world.h"

namespace muster::sim {

ClusterState World::state_on_disk(const NodeName& name) const {
  Result<ClusterState> state = failover::replay(host(name).log.durable(), codec_);
  CHECK(state.has_value());
  return std::move(*state);
}

void World::refound_cluster(const NodeName& name, ClusterState state) {
  Host& founder = host(name);
  CHECK(!founder.node);
  trace_.add(now(), name, "** the cluster begins again");
  const MasterId id = master_id(name, std::to_string(rng_.next()));
  const Address& rpc = founder.options.info.rpc;
  const ClusterState begun =
      failover::found_anew(std::move(state), {name, id, rpc, wall(founder), "a snapshot"});
  raft::Stored log;
  log.self = log.voted_for = id;
  log.term = failover::kTermsAhead.of(begun.term, wall(founder));
  log.snapshot = {begun.index, log.term, begun.index, {{id, rpc.text()}}};
  log.snapshot_data = std::make_shared<const std::string>(codec_.encode_state(begun));
  log.first = begun.index + 1;
  founder.log.set_back(log);
  consensus_.begins_again(id_of(name), id, begun.index);
  start(name);
}

}  // namespace muster::sim
