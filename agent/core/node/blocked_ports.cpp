#include "agent/core/node/blocked_ports.h"

#include <algorithm>
#include <utility>

namespace muster::agent {
namespace {

constexpr Duration kUpdateInterval = std::chrono::seconds(5);
constexpr Duration kBlockedAfter = std::chrono::seconds(10);
constexpr int kRoundsWithoutUdpMin = 3;

bool sees(const health::Swim& swim, const NodeName& name) {
  const health::Member* member = swim.members().find(name);
  return member != nullptr && member->state == gossip::MemberState::Alive;
}

}  // namespace

std::string BlockedPorts::of_rpc(const Session& session, const health::Swim& swim, Instant now) {
  for (const auto& [master, failure] : session.unreached()) {
    if (now - failure.since < kBlockedAfter || (swim.joined() && !sees(swim, master))) continue;
    return "cannot reach master " + master + " at " + failure.address.text() +
           " (TCP): " + failure.why + (swim.joined() ? ", although it answers gossip" : "");
  }
  return "";
}

std::string BlockedPorts::of_gossip(const Session& session, const health::Swim& swim, Instant now) {
  const bool unseen = session.registered() && !sees(swim, session.coordinator());
  unseen_since_ = unseen ? std::min(unseen_since_, now) : kNever;
  if (!unseen || now - unseen_since_ < kBlockedAfter) return "";
  return "cannot reach the gossip port of " + session.coordinator() +
         " (UDP and TCP), although its RPC port answers";
}

// A probe that gets no UDP reply is repeated over TCP, so many TCP replies mean that UDP is
// blocked.
void BlockedPorts::count_datagrams(const health::SwimCounters& counters) {
  const health::SwimCounters before = std::exchange(counted_, counters);
  const std::uint64_t by_tcp = counters.stream_acks - before.stream_acks;
  const bool without = by_tcp != 0 && 2 * by_tcp > counters.probes - before.probes;
  rounds_without_udp_ = without ? std::min(rounds_without_udp_ + 1, kRoundsWithoutUdpMin) : 0;
}

bool BlockedPorts::update(const Session& session, const health::Swim& swim, Instant now) {
  if (now < next_update_ && (text_.empty() || session.registered() == registered_)) return false;
  registered_ = session.registered();
  if (now >= next_update_) count_datagrams(swim.counters());
  next_update_ = now + kUpdateInterval;
  std::string text = of_gossip(session, swim, now);
  if (text.empty()) text = of_rpc(session, swim, now);
  if (text.empty() && rounds_without_udp_ == kRoundsWithoutUdpMin)
    text = "UDP does not get through to or from its gossip port; only TCP does";
  return std::exchange(text_, text) != text;
}

}  // namespace muster::agent
