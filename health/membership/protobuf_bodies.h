// What is a packet or a table on the wire, before it is sealed?
//
// Driver (protobuf), without state, for asio_gossip.cpp: the head of gossip_frame.h, then the
// message of base/wire/protobuf_codec.h.
#pragma once

#include <string>
#include <string_view>

#include "base/model/gossip.h"
#include "base/wire/protobuf_codec.h"
#include "health/membership/gossip_frame.h"

namespace muster::health {

// Its layout is that of the first version, whoever sends it.
[[nodiscard]] inline std::string body_of(const gossip::Sync& sync) {
  return with_head(kGossipMark, gossip::kProtocolMin, encode(sync));
}
[[nodiscard]] inline std::string body_of(char mark, const gossip::Packet& packet) {
  return with_head(mark, packet.version, encode(packet));
}

// Pre: its head is not refused.
[[nodiscard]] inline Result<gossip::Packet> packet_of(std::string_view body) {
  Result<gossip::Packet> packet = decode_packet(body.substr(kGossipHeadBytes));
  if (packet) packet->version = version_of(body);
  return packet;
}

}  // namespace muster::health
