#include "workloads/addresses/posix_duplicate_detection.h"

#include <algorithm>
#include <utility>

#include "workloads/addresses/posix_connections.h"

namespace muster::workloads {
namespace {

constexpr Duration kConnectEvery = std::chrono::milliseconds(500);

}  // namespace

Result<DuplicateDetection> DuplicateDetection::begin(const Interface& interface, const IpAddress& ip) {
  Result<Descriptor> listener = listen_to_neighbours(interface, ip);
  if (!listener) return tl::unexpected(listener.error());
  return DuplicateDetection(interface, ip, std::move(*listener));
}

void DuplicateDetection::step(NeighbourVoice& voice, Instant now) {
  if (const auto rival = rival_heard(listener_, interface_, ip_)) {
    rival_ = "another host, " + mac_text(rival->mac) +
             (rival->interest == Interest::Has ? ", answers for " : ", is about to take ") +
             ip_.text() + " on " + interface_.name;
    contested_since_ = std::min(contested_since_, now);
    unanswered_ = 0;
  }
  free_ = unanswered_ >= kProbes;
  // One that a full queue has dropped counts for nothing.
  if (!free_ && voice.probe(interface_, ip_)) ++unanswered_;
}

void DuplicateDetection::try_port(std::uint16_t port, Instant now) {
  if (take_answer(connection_)) contested_since_ = now;
  if (now < connect_at_) return;
  connect_at_ = now + kConnectEvery;
  Result<Descriptor> connection = begin_connecting(ip_, port);
  if (connection) connection_ = std::move(*connection);
  if (!connection) contested_since_ = now;  // nothing is known, so the probe decides
}

}  // namespace muster::workloads
