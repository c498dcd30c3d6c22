// The encoding of gossip packets and member tables: field lists (base/wire/fields.h) for their
// messages in base/wire/wire.proto.
#pragma once

#include "base/model/gossip.h"
#include "base/wire/fields.h"
#include "base/wire/reader.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

ENUMERATORS(gossip::MemberState, Alive, Suspect, Failed, Left);
ENUMERATORS(gossip::LeaseMessageKind, Request, Promise, Advertisement, GaveUp);
ENUMERATORS(gossip::PacketKind, Ping, IndirectPing, Ack, Nack, Gossip, NameQuery, NameReply);

// A range of only version 1 is not written, because the first release sent no range.
template <>
struct Hooks<gossip::ProtocolRange> {
  static gossip::ProtocolRange leave(const gossip::ProtocolRange& range, const auto& /*key*/) {
    return range == gossip::ProtocolRange{} ? gossip::ProtocolRange{0, 0} : range;
  }
  static void arrive(gossip::ProtocolRange& range, const auto& /*key*/, Reader& reader) {
    if (range == gossip::ProtocolRange{0, 0}) range = {};
    if (range.min == 0 || range.min > range.max) {
      reader.refuse({"", "protocol"}, "is no range of versions");
    }
  }
};

MESSAGE(gossip::Meta,
        "meta",
        field(1, "master", &T::master),
        field(2, "zone", &T::zone, Text{kMetaBytesMax}),
        field(3, "rpc", &T::rpc, Optional{}),
        field(4, "http", &T::http, Optional{}),
        field(5, "version", &T::version, Text{kMetaBytesMax}),
        field(6, "labels", &T::labels, Fixed{}),
        group(&T::protocol,
              field(7, "protocol_min", &gossip::ProtocolRange::min),
              field(8, "protocol_max", &gossip::ProtocolRange::max)),
        field(9, "cluster_id", &T::cluster_id, Fixed{}));

MESSAGE(gossip::Claim,
        "claim",
        field(1, "state", &T::state),
        field(2, "name", &T::name, Name{}),
        field(3, "incarnation", &T::incarnation),
        field(4, "accuser", &T::accuser, NameOrNone{}),
        group(&T::card,
              field(5, "gossip", &gossip::Card::gossip),
              field(6, "meta", &gossip::Card::meta, Optional{}),
              no_field(&gossip::Card::name)));
template <>
struct Hooks<gossip::Claim> {
  static void arrive(gossip::Claim& claim, const auto& /*key*/, Reader& /*reader*/) {
    if (!claim.card) return;
    // An address that cannot be sent to is treated as no address.
    const Address& address = claim.card->gossip;
    if (address.host.empty() || address.port == 0) return claim.card.reset();
    // The cast is safe: the card was created for this claim, and is not shared yet.
    std::const_pointer_cast<gossip::Card>(claim.card)->name = claim.name;
  }
};

MESSAGE(
    gossip::LeaseMessage,
    "lease_message",
    field(1, "kind", &T::kind),
    field(2, "from", &T::from),
    field(3, "to", &T::to),
    field(4, "token", &T::token),
    field(5, "sent_at_ns", &T::sent_at_ns, Range{0, std::numeric_limits<std::int64_t>::max() / 2}),
    field(6, "lease_ns", &T::lease));

MESSAGE(gossip::Packet,
        "packet",
        field(1, "kind", &T::kind),
        field(2, "cluster", &T::cluster, Fixed{}),
        field(3, "sequence", &T::sequence),
        field(4, "from", &T::from, Name{}),
        field(5, "target", &T::target, NameOrNone{}),
        field(6, "target_address", &T::target_address, Optional{}),
        list(7, "claims", &T::claims, 256),
        group(&T::protocol,
              field(8, "protocol_min", &gossip::ProtocolRange::min),
              field(9, "protocol_max", &gossip::ProtocolRange::max)),
        field(10, "digest", &T::digest, Fixed{}),
        field(11, "leads_term", &T::leads_term),
        field(12, "cluster_id", &T::cluster_id, Fixed{}),
        field(13, "lease", &T::lease),
        no_field(&T::version));  // comes from the datagram's header

MESSAGE(gossip::Sync,
        "sync",
        field(1, "cluster", &T::cluster, Fixed{}),
        field(2, "from", &T::from, Name{}),
        field(3, "joining", &T::joining),
        list(4, "members", &T::members, 20'000),
        group(&T::protocol,
              field(5, "protocol_min", &gossip::ProtocolRange::min),
              field(6, "protocol_max", &gossip::ProtocolRange::max)),
        field(7, "digest", &T::digest, Fixed{}),
        field(8, "answer", &T::answer),
        field(9, "cluster_id", &T::cluster_id, Fixed{}));

}  // namespace muster::protobuf
