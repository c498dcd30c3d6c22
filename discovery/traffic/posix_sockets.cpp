#include "discovery/traffic/posix_sockets.h"

#include "workloads/addresses/posix_connections.h"

namespace muster::discovery {

Result<std::size_t> end_connections(const std::set<Peer>& peers, const std::set<Flow>& flows) {
  const auto should_end = [&](const workloads::TcpConnection& one) {
    const Flow flow{{one.local_ip, one.local_port}, {one.remote_ip, one.remote_port}};
    return peers.contains(flow.to) || (!one.is_connecting && flows.contains(flow));
  };
  return workloads::end_tcp_connections(should_end, std::chrono::minutes(1));
}

}  // namespace muster::discovery
