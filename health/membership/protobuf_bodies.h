// Encodes gossip packets and member tables as they are before encryption, and decodes packets.
//
// Driver (protobuf), stateless, for asio_gossip.cpp. A body is the header of gossip_frame.h,
// followed by a message of base/wire/protobuf_codec.h.
#pragma once

#include <string>
#include <string_view>

#include "base/model/gossip.h"
#include "base/wire/protobuf_codec.h"
#include "health/membership/gossip_frame.h"

namespace muster::health {

// A member table always has the layout of the first protocol version, whatever the sender's
// version.
[[nodiscard]] inline std::string body_of(const gossip::Sync& sync) {
  return with_head(kGossipMark, gossip::kProtocolMin, encode(sync));
}
[[nodiscard]] inline std::string body_of(char mark, const gossip::Packet& packet) {
  return with_head(mark, packet.version, encode(packet));
}

// Pre: the header of `body` was accepted.
[[nodiscard]] inline Result<gossip::Packet> packet_of(std::string_view body) {
  Result<gossip::Packet> packet = decode_packet(body.substr(kGossipHeadBytes));
  if (packet) packet->version = version_of(body);
  return packet;
}

}  // namespace muster::health
