// The encoding of the Raft messages between masters: field lists (base/wire/fields.h) for their
// messages in base/wire/wire.proto.
#pragma once

#include "base/model/raft_types.h"
#include "base/model/rpc.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

inline constexpr std::uint32_t kEntriesMax = 100'000;
inline constexpr Text kWholeFrame{rpc::kFrameBytesMax};  // limited only by the frame size

ENUMERATORS(raft::EntryType, Command, Barrier, Change);

MESSAGE(raft::Entry,
        "entry",
        field(1, "term", &T::term),
        field(2, "type", &T::type),
        field(3, "data", &T::data, kWholeFrame));

MESSAGE(raft::Server,
        "server",
        field(1, "id", &T::id, Fixed{}),
        field(2, "address", &T::address, Text{kHostBytesMax + 6}),
        field(3, "voter", &T::voter));

MESSAGE(raft::SnapshotMeta,
        "snapshot_meta",
        field(1, "index", &T::index),
        field(2, "term", &T::term),
        field(3, "configuration_index", &T::configuration_index),
        list(4, "configuration", &T::configuration, kServersMax));

MESSAGE(raft::Reached,
        "reached",
        field(1, "master", &T::master, Fixed{}),
        field(2, "term", &T::term),
        field(3, "index", &T::index));

MESSAGE(raft::RequestVote,
        "request_vote",
        field(1, "term", &T::term),
        field(2, "candidate", &T::candidate, Fixed{}),
        field(3, "last_index", &T::last_index),
        field(4, "last_term", &T::last_term),
        field(5, "disrupt_leader", &T::disrupt_leader),
        field(6, "pre_vote", &T::pre_vote),
        list(7, "reached", &T::reached, kServersMax));

MESSAGE(raft::RequestVoteResult,
        "request_vote_result",
        field(1, "term", &T::term),
        field(2, "granted", &T::granted),
        field(3, "pre_vote", &T::pre_vote),
        field(4, "features", &T::features),
        field(5, "capacity", &T::capacity),
        list(6, "reached", &T::reached, kServersMax));

MESSAGE(raft::AppendEntries,
        "append_entries",
        field(1, "term", &T::term),
        field(2, "prev_index", &T::prev_index),
        field(3, "prev_term", &T::prev_term),
        field(4, "leader_commit", &T::leader_commit),
        list(5, "entries", &T::entries, kEntriesMax),
        list(6, "reached", &T::reached, kServersMax));

MESSAGE(raft::AppendEntriesResult,
        "append_entries_result",
        field(1, "term", &T::term),
        field(2, "rejected", &T::rejected),
        field(3, "last_index", &T::last_index),
        field(4, "features", &T::features),
        field(5, "capacity", &T::capacity));

MESSAGE(raft::SnapshotChunk,
        "snapshot_chunk",
        field(1, "term", &T::term),
        field(2, "meta", &T::meta, Required{}),
        field(3, "total", &T::total),
        field(4, "offset", &T::offset),
        field(5, "data", &T::bytes, kWholeFrame),
        field(6, "checksum", &T::checksum, Fixed{}));

MESSAGE(raft::SnapshotAck,
        "snapshot_ack",
        field(1, "term", &T::term),
        field(2, "index", &T::index),
        field(3, "offset", &T::offset));

MESSAGE(raft::TimeoutNow,
        "timeout_now",
        field(1, "term", &T::term),
        field(2, "last_index", &T::last_index),
        field(3, "last_term", &T::last_term));

MESSAGE(raft::ReadProbe, "read_probe", field(1, "term", &T::term), field(2, "round", &T::round));
MESSAGE(raft::ReadEcho, "read_echo", field(1, "term", &T::term), field(2, "round", &T::round));

inline constexpr auto kMessageNumbers = numbers_of(static_cast<const raft::Message*>(nullptr),
                                                   as<raft::AppendEntries>(1),
                                                   as<raft::AppendEntriesResult>(2),
                                                   as<raft::RequestVote>(3),
                                                   as<raft::RequestVoteResult>(4),
                                                   as<raft::TimeoutNow>(6),
                                                   as<raft::ReadProbe>(7),
                                                   as<raft::ReadEcho>(8),
                                                   as<raft::SnapshotChunk>(9),
                                                   as<raft::SnapshotAck>(10));
MESSAGE(rpc::Consensus, "consensus", one_of("message", &T::message, kMessageNumbers));

}  // namespace muster::protobuf
