// Carries gossip and RPC streams between this agent and the others.
//
// A driver (Asio around health/membership/asio_gossip and agent/net/asio_rpc). Called on the
// control thread, which also receives its Events. A scrape may call traffic() from any thread.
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

  // Binds both ports. Gossip is unencrypted without `sealer`, and streams are unencrypted without
  // `tls`. All functions below require that this call has succeeded.
  Status open(const Config& config, std::shared_ptr<health::OpensslSealer> sealer,
              std::shared_ptr<identity::OpensslTls> tls);

  void act(health::SendPacket& effect);
  void act(health::StartSync& effect);
  void act(health::AnswerSync& effect);
  void act(health::StartStreamPing& effect);
  void act(health::AnswerStreamPing& effect);
  void act(OpenStream& effect);
  void act(SendFrame& effect);
  void act(CloseStream& effect);
  void flush();  // sends the frames of one loop turn together

  // Logs that input was dropped at a port. Repeated messages are rate-limited.
  void say_dropped(std::string_view port, const std::string& reason, const std::string& meaning,
                   const Address& from);
  void log_pending_drops();  // logs the messages that were held back; call every few seconds

  struct Traffic {
    std::size_t streams = 0;
    std::uint64_t received = 0;  // bytes over streams, since the start
    std::uint64_t sent = 0;
  };
  void note_traffic();                    // updates the values that traffic() returns
  [[nodiscard]] Traffic traffic() const;  // any thread
  [[nodiscard]] bool has_room_for_answer(StreamId stream, std::size_t bytes) const {
    return rpc_->has_room_for_answer(stream, bytes);
  }
  // When the transfer of a large frame last made progress. Any thread.
  [[nodiscard]] Instant progress_at() const { return progress_at_; }

 private:
  Status open_gossip(const ListenConfig& listen, std::shared_ptr<health::OpensslSealer> sealer);
  Status open_rpc(const Config& config, std::shared_ptr<identity::OpensslTls> tls);
  void dropped(health::GossipDrop reason, const Address& from);
  void on_send_failed(const Address& to, const std::string& why);

  asio::io_context& io_;
  collector::Instruments& instruments_;
  Happened happened_;
  PacketCounters sent_{instruments_, "sent"};
  PacketCounters received_{instruments_, "received"};
  DropNotices drop_notices_;
  Instant next_send_warning_at_{};
  std::unique_ptr<health::AsioGossip> gossip_;
  std::unique_ptr<AsioRpc> rpc_;
  std::atomic<Instant> progress_at_{Instant{}};
  std::atomic<std::size_t> streams_{0};
  std::atomic<std::uint64_t> rpc_received_{0};
  std::atomic<std::uint64_t> rpc_sent_{0};
};

}  // namespace muster::agent
