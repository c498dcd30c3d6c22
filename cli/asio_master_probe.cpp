#include "cli/asio_master_probe.h"

#include <memory>
#include <set>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>

#include "agent/net/asio_rpc.h"
#include "agent/runtime/posix_own_identity.h"

namespace muster::agent {
namespace {

constexpr Duration kMasterProbeTimeout = std::chrono::seconds(2);

// Null in a plain cluster, or if the node's identity cannot be loaded. In a secured cluster the
// probe then learns only whether the connection is accepted.
std::shared_ptr<const identity::OpensslTls> tls_of(const Config& config) {
  if (!config.secured()) return nullptr;
  const auto own = OwnIdentity::open(config);
  return own ? (*own)->tls() : nullptr;
}

}  // namespace

std::vector<MasterPresence> probe_masters(const Config& config, const std::string& cluster_id,
                                          MasterId self, const std::vector<Address>& others) {
  if (others.empty()) return {};
  rpc::Hello hello;
  hello.cluster = config.cluster;
  hello.from = config.node.name;
  hello.purpose = rpc::Purpose::Master;
  hello.cluster_id = cluster_id;
  hello.master_id = self;

  asio::io_context io;
  std::vector found(others.size(), MasterPresence::Absent);  // stream 1 is the first
  std::set<StreamId> ended;
  const auto end = [&](StreamId stream) {
    ended.insert(stream);
    if (ended.size() == others.size()) io.stop();
  };
  std::unique_ptr<AsioRpc> client;
  AsioRpc::Handlers handlers;
  handlers.on_reached = [&](StreamId stream) { found.at(stream - 1) = MasterPresence::Present; };
  handlers.on_opened = [&](StreamId stream, const AsioRpc::Peer&) {
    found.at(stream - 1) = MasterPresence::Present;
    client->send(stream, hello);
    client->flush();
  };
  handlers.on_frame = [&](StreamId stream, const rpc::Frame& frame) {
    if (const auto* reply = get_if<rpc::HelloReply>(&frame)) {
      const bool other_cluster =
          !cluster_id.empty() && !reply->cluster_id.empty() && reply->cluster_id != cluster_id;
      if (reply->blank) found.at(stream - 1) = MasterPresence::Emptied;
      if (other_cluster) found.at(stream - 1) = MasterPresence::Foreign;
    }
    end(stream);
  };
  handlers.on_closed = [&](StreamId stream, const std::string&) { end(stream); };
  handlers.on_dropped = [](const AsioRpc::Dropped&) {};  // on_closed follows
  client = AsioRpc::client(io, tls_of(config), std::move(handlers));
  for (StreamId stream = 0; const Address& rpc : others) client->connect(++stream, rpc);
  const auto work = asio::make_work_guard(io);  // a TLS handshake runs on another thread
  io.run_for(kMasterProbeTimeout);
  return found;
}

}  // namespace muster::agent
