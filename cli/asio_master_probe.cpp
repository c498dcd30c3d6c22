#include "cli/asio_master_probe.h"

#include <memory>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "agent/net/asio_rpc.h"
#include "agent/runtime/posix_own_identity.h"

namespace muster::agent {
namespace {

constexpr Duration kMasterProbeTimeout = std::chrono::seconds(2);
constexpr StreamId kProbeStream = 1;

// Null in a plain cluster, or if the node's identity cannot be loaded. In a secured cluster the
// probe then learns only whether the connection is accepted.
std::shared_ptr<const identity::OpensslTls> tls_of(const Config& config) {
  if (!config.secured()) return nullptr;
  const auto own = OwnIdentity::open(config);
  return own ? (*own)->tls() : nullptr;
}

}  // namespace

MasterPresence probe_master(const Config& config, const std::string& cluster_id, MasterId self,
                            const Address& rpc) {
  rpc::Hello hello;
  hello.cluster = config.cluster;
  hello.from = config.node.name;
  hello.purpose = rpc::Purpose::Master;
  hello.cluster_id = cluster_id;
  hello.master_id = self;

  asio::io_context io;
  MasterPresence presence = MasterPresence::Absent;
  std::unique_ptr<AsioRpc> client;
  AsioRpc::Handlers handlers;
  handlers.on_reached = [&](StreamId) { presence = MasterPresence::Present; };
  handlers.on_opened = [&](StreamId stream, const AsioRpc::Peer&) {
    presence = MasterPresence::Present;
    client->send(stream, hello);
    client->flush();
  };
  handlers.on_frame = [&](StreamId, const rpc::Frame& frame) {
    if (const auto* reply = get_if<rpc::HelloReply>(&frame)) {
      const bool other_cluster =
          !cluster_id.empty() && !reply->cluster_id.empty() && reply->cluster_id != cluster_id;
      if (reply->blank) presence = MasterPresence::Emptied;
      if (other_cluster) presence = MasterPresence::Foreign;
    }
    io.stop();
  };
  handlers.on_closed = [&](StreamId, const std::string&) { io.stop(); };
  handlers.on_dropped = [](const AsioRpc::Dropped&) {};  // on_closed follows
  client = AsioRpc::client(io, tls_of(config), std::move(handlers));
  client->connect(kProbeStream, rpc);
  const auto work = asio::make_work_guard(io);  // a TLS handshake runs on another thread
  io.run_for(kMasterProbeTimeout);
  return presence;
}

}  // namespace muster::agent
