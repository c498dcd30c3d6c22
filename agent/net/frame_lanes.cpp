#include "agent/net/frame_lanes.h"

namespace muster::agent {
namespace {

template <class... Kinds, class Any>
bool is_one_of(const Any& value) {
  return (holds_alternative<Kinds>(value) || ...);
}

}  // namespace

Lane lane_of(const rpc::Frame& frame, std::size_t encoded_bytes) {
  if (const auto* consensus = get_if<rpc::Consensus>(&frame)) {
    const bool follows_log =
        is_one_of<raft::AppendEntries, raft::SnapshotChunk, raft::TimeoutNow>(consensus->message);
    return follows_log ? Lane::State : Lane::Control;
  }
  if (is_one_of<rpc::Hello, rpc::HelloReply, rpc::Heartbeat, rpc::HeartbeatAck, rpc::WitnessRequest,
                rpc::WitnessReport>(frame))
    return Lane::Control;
  if (is_one_of<ServiceUpdate, NodeUpdate>(frame)) return Lane::Services;
  if (is_one_of<ConfigUpdate>(frame)) return Lane::Config;
  const bool is_large_request =
      is_one_of<rpc::Write, rpc::ReadReply>(frame) && encoded_bytes > kPieceBytesMax;
  return is_large_request ? Lane::Requests : Lane::State;
}

}  // namespace muster::agent
