#include "agent/runtime/asio_network.h"

#include <utility>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/io/posix_socket_user.h"

namespace muster::agent {
namespace {

StreamPingEnded ended_ping(std::uint32_t sequence, const gossip::Packet* answer) {
  StreamPingEnded ended{sequence, std::nullopt};
  if (answer != nullptr) ended.answer = *answer;
  return ended;
}

}  // namespace

AsioNetwork::AsioNetwork(asio::io_context& io, collector::Instruments& instruments,
                         Happened happened)
    : io_(io), instruments_(instruments), happened_(std::move(happened)) {}

Status AsioNetwork::open(const Config& config, std::shared_ptr<health::OpensslSealer> sealer,
                         std::shared_ptr<identity::OpensslTls> tls) {
  if (Status status = open_gossip(config.listen, std::move(sealer)); !status) return status;
  return open_rpc(config, std::move(tls));
}

Status AsioNetwork::open_gossip(const ListenConfig& listen,
                                std::shared_ptr<health::OpensslSealer> sealer) {
  auto gossip = health::AsioGossip::open(
      io_, {listen.address, listen.gossip_port},
      {[this](const Address& from, const gossip::Packet& packet) {
         received_.count(packet);
         happened_(PacketArrived{from, packet});
       },
       [this](std::uint64_t exchange, const gossip::Sync& sync, const Address& from) {
         happened_(SyncArrived{exchange, sync, from});
       },
       [this](std::uint64_t id, const gossip::Sync& sync) {
         happened_(SyncEnded{id, sync});
       },
       [this](std::uint64_t id) {
         happened_(SyncEnded{id, std::nullopt});
       },
       [this](std::uint64_t exchange, const gossip::Packet& packet) {
         happened_(StreamPingArrived{exchange, packet});
       },
       [this](std::uint32_t sequence, const gossip::Packet* answer) {
         happened_(ended_ping(sequence, answer));
       },
       [this](const Address& to) { happened_(GossipUnreachable{to}); },
       [this](health::GossipDrop reason, const Address& from) { dropped(reason, from); },
       [this](const Address& to, const std::string& why) { on_send_failed(to, why); },
       [this](std::uint32_t sequence) { happened_(StreamPingConnected{sequence}); }},
      std::move(sealer));
  if (!gossip) return tl::unexpected(gossip.error());
  gossip_ = std::move(*gossip);
  return {};
}

Status AsioNetwork::open_rpc(const Config& config, std::shared_ptr<identity::OpensslTls> tls) {
  AsioRpc::Handlers handlers;
  handlers.on_reached = [this](StreamId stream) { happened_(StreamReached{stream}); };
  handlers.on_opened = [this](StreamId stream, const AsioRpc::Peer& peer) {
    happened_(StreamOpened{stream, peer});
  };
  handlers.on_accepted = [this](StreamId stream, const AsioRpc::Peer& peer) {
    happened_(StreamAccepted{stream, peer});
  };
  handlers.on_nobody_listens = [this](StreamId stream) { happened_(NobodyListens{stream}); };
  handlers.on_closed = [this](StreamId stream, const std::string& why) {
    happened_(StreamClosed{stream, why});
  };
  handlers.on_frame = [this](StreamId stream, rpc::Frame frame) {
    happened_(FrameArrived{stream, std::move(frame)});
  };
  handlers.on_progress = [this](StreamId stream, bool sending) {
    progress_at_ = control_now();
    happened_(StreamProgress{stream, sending});
  };
  handlers.on_delay = [this](Duration delay) { happened_(InputDelayed{delay}); };
  handlers.on_dropped = [this](const AsioRpc::Dropped& what) {
    instruments_.count("muster_rpc_dropped_total", {{"reason", what.reason}});
    say_dropped("RPC", what.reason, what.meaning, what.from);
  };
  if (config.trusts_by_user()) {  // an agent's requests and orders run programs
    handlers.admits = [](int socket, bool is_accepted) {
      return is_root_or_own_user(is_accepted ? user_of_client(socket) : user_of_server(socket));
    };
  }
  auto rpc = AsioRpc::open(io_, {config.listen.address, config.listen.rpc_port}, std::move(tls),
                           std::move(handlers));
  if (!rpc) return tl::unexpected(rpc.error());
  rpc_ = std::move(*rpc);
  return {};
}

void AsioNetwork::act(health::SendPacket& effect) {
  sent_.count(effect.packet);
  gossip_->send(effect.to, effect.packet);
}

void AsioNetwork::act(health::StartSync& effect) {
  gossip_->start_sync(effect.id, effect.to, effect.sync);
}

void AsioNetwork::act(health::AnswerSync& effect) {
  gossip_->answer_sync(effect.exchange, effect.sync);
}

void AsioNetwork::act(health::StartStreamPing& effect) {
  gossip_->start_stream_ping(effect.sequence, effect.to, effect.packet, effect.within);
}

void AsioNetwork::act(health::AnswerStreamPing& effect) {
  gossip_->answer_stream_ping(effect.exchange, effect.packet);
}

void AsioNetwork::act(OpenStream& effect) {
  rpc_->connect(effect.stream, effect.to, effect.urgent);
}

void AsioNetwork::act(SendFrame& effect) { rpc_->send(effect.stream, effect.frame); }

void AsioNetwork::act(CloseStream& effect) { rpc_->close(effect.stream); }

void AsioNetwork::flush() { rpc_->flush(); }

void AsioNetwork::dropped(health::GossipDrop reason, const Address& from) {
  instruments_.count("muster_gossip_dropped_total", {{"reason", std::string(to_text(reason))}});
  const auto line = drop_notices_.dropped(reason, from, control_now());
  if (line) say(Level::Warning, *line);
}

void AsioNetwork::on_send_failed(const Address& to, const std::string& why) {
  if (control_now() < next_send_warning_at_) return;
  next_send_warning_at_ = control_now() + DropNotices::kPause;
  say(Level::Warning, "gossip cannot be sent to " + to.text() + ": " + why);
}

void AsioNetwork::say_dropped(std::string_view port, const std::string& reason,
                              const std::string& meaning, const Address& from) {
  const auto line = drop_notices_.dropped(port, reason, meaning, from, control_now());
  if (line) say(Level::Warning, *line);
}

void AsioNetwork::log_pending_drops() {
  for (const std::string& line : drop_notices_.due(control_now())) say(Level::Warning, line);
}

void AsioNetwork::note_traffic() {
  streams_ = rpc_->streams();
  rpc_received_ = rpc_->traffic().bytes_received;
  rpc_sent_ = rpc_->traffic().bytes_sent;
}

AsioNetwork::Traffic AsioNetwork::traffic() const {
  return {streams_.load(), rpc_received_.load(), rpc_sent_.load()};
}

}  // namespace muster::agent
