#include "agent/core/node/accepted_streams.h"

#include <chrono>
#include <cstddef>

namespace muster::agent {
namespace {

constexpr Duration kHelloTimeout = std::chrono::seconds(5);
constexpr std::size_t kPeersMax = 16384;
constexpr std::size_t kRefusalsMax = 1024;  // remembered, so that each is logged once
constexpr Duration kRefusalSilence = std::chrono::minutes(10);

}  // namespace

bool AcceptedStreams::accept(const StreamAccepted& event, Instant now) {
  if (peers_.size() >= kPeersMax) {
    close(event.stream, "too many streams");
    return false;
  }
  if (const std::string why = trust_.admit(event.stream, event.peer); !why.empty()) {
    effects_.push(Notice{Level::Warning, "a stream was not accepted: " + why});
    close(event.stream, why);
    return false;
  }
  const auto [peer, fresh] = peers_.try_emplace(event.stream);
  CHECK(fresh);  // IDs are never used twice
  peer->second.hello_due = now + kHelloTimeout;
  anonymous_.emplace(peer->second.hello_due, event.stream);
  return true;
}

const AcceptedStreams::Peer* AcceptedStreams::find(StreamId stream) const {
  const auto peer = peers_.find(stream);
  return peer == peers_.end() ? nullptr : &peer->second;
}

void AcceptedStreams::identify(StreamId stream, const rpc::Hello& hello) {
  Peer& peer = peers_.at(stream);
  anonymous_.erase({peer.hello_due, stream});
  peer.name = hello.from;
  peer.purpose = hello.purpose;
  peer.master_id = master_id_of(hello);
}

void AcceptedStreams::refuse(StreamId stream, const NodeName& from, rpc::HelloReply reply,
                             Instant now) {
  reply.refused = true;
  if (should_log_refusal(from, reply.why, now))
    effects_.push(
        Notice{Level::Warning, "refused agent \"" + from + "\": " + reply.why, {.node = from}});
  effects_.push(SendFrame{stream, std::move(reply)});
  close(stream, "refused");
}

// A refused agent keeps trying, so the same refusal is logged only once per kRefusalSilence.
bool AcceptedStreams::should_log_refusal(const NodeName& peer, const std::string& why,
                                         Instant now) {
  if (refusals_.size() >= kRefusalsMax) {
    std::erase_if(refusals_,
                  [&](const auto& one) { return now - one.second.logged_at >= kRefusalSilence; });
  }
  if (refusals_.size() >= kRefusalsMax && !refusals_.contains(peer)) return false;
  Refusal& last = refusals_[peer];
  if (last.why == why && now - last.logged_at < kRefusalSilence) return false;
  last = {why, now};
  return true;
}

// No StreamClosed follows for a stream that this agent closes.
void AcceptedStreams::close(StreamId stream, const std::string& why) {
  effects_.push(CloseStream{stream, why});
  trust_.forget(stream);
  forget(stream);
}

void AcceptedStreams::close_all(const std::string& why) {
  while (!peers_.empty()) close(peers_.begin()->first, why);
}

bool AcceptedStreams::forget(StreamId stream) {
  const auto peer = peers_.find(stream);
  if (peer == peers_.end()) return false;
  anonymous_.erase({peer->second.hello_due, stream});
  peers_.erase(peer);
  return true;
}

void AcceptedStreams::tick(Instant now) {
  while (!anonymous_.empty() && anonymous_.begin()->first <= now)
    close(anonymous_.begin()->second, "no Hello in time");
}

}  // namespace muster::agent
