// How do gossip and streams get to other agents, and theirs to this one?
//
// A driver (Asio around health/membership/asio_gossip and agent/net/asio_rpc), for the control
// thread, on which its Events come too. A scrape may ask for traffic() from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/net/asio_rpc.h"
#include "agent/runtime/host/drop_notices.h"
#include "agent/runtime/prometheus_measures.h"
#include "base/error.h"
#include "collector/exposition/prometheus_exposition.h"
#include "health/membership/asio_gossip.h"
#include "health/membership/openssl_sealer.h"
#include "identity/openssl_tls.h"

namespace muster::agent {

class AsioNetwork {
 public:
  // Pre: `io` and `instruments` outlive this object.
  AsioNetwork(asio::io_context& io, collector::Instruments& instruments, Happened happened);

  // Binds both ports. Without a sealer gossip is plain, without TLS streams are. Pre, for all that
  // follows: it has succeeded.
  Status open(const ListenConfig& listen, std::shared_ptr<health::OpensslSealer> sealer,
              std::shared_ptr<identity::OpensslTls> tls);

  void act(health::SendPacket& effect);
  void act(health::StartSync& effect);
  void act(health::AnswerSync& effect);
  void act(health::StartStreamPing& effect);
  void act(health::AnswerStreamPing& effect);
  void act(OpenStream& effect);
  void act(SendFrame& effect);
  void act(CloseStream& effect);
  void flush();  // frames of one turn leave together

  // Something from outside was dropped at a port: said, though not each time.
  void say_dropped(std::string_view port, const std::string& reason, const std::string& meaning,
                   const Address& from);
  void say_due();  // what was kept back; to be called every few seconds

  struct Traffic {
    std::size_t streams = 0;
    std::uint64_t received = 0;  // bytes over streams, since the start
    std::uint64_t sent = 0;
  };
  void note_traffic();                    // for traffic(), from now on
  [[nodiscard]] Traffic traffic() const;  // any thread
  [[nodiscard]] bool has_room_for_answer(StreamId stream, std::size_t bytes) const {
    return rpc_->has_room_for_answer(stream, bytes);
  }
  // When a large frame was last seen to move. Any thread.
  [[nodiscard]] Instant progress_at() const { return progress_at_; }

 private:
  Status open_gossip(const ListenConfig& listen, std::shared_ptr<health::OpensslSealer> sealer);
  Status open_rpc(const ListenConfig& listen, std::shared_ptr<identity::OpensslTls> tls);
  void dropped(health::GossipDrop reason, const Address& from);
  void out_of_reach(const Address& to, const std::string& why);

  asio::io_context& io_;
  collector::Instruments& instruments_;
  Happened happened_;
  PacketCounters sent_{instruments_, "sent"};
  PacketCounters received_{instruments_, "received"};
  DropNotices drop_notices_;
  Instant reach_unsaid_until_{};
  std::unique_ptr<health::AsioGossip> gossip_;
  std::unique_ptr<AsioRpc> rpc_;
  std::atomic<Instant> progress_at_{Instant{}};
  std::atomic<std::size_t> streams_{0};
  std::atomic<std::uint64_t> rpc_received_{0};
  std::atomic<std::uint64_t> rpc_sent_{0};
};

}  // namespace muster::agent
