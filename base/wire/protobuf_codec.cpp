#include "base/wire/protobuf_codec.h"

#include "base/wire/frame_fields.h"
#include "base/wire/gossip_fields.h"
#include "base/wire/protobuf_engine.h"

namespace muster {
namespace protobuf {
namespace {

constexpr std::size_t kPacketBytesMax = 65535;

StoredRequests stored(const RememberedRequests& requests) {
  StoredRequests out{.ids = {}, .results = {}, .clock = requests.clock()};
  out.ids.reserve(requests.size());
  out.results.reserve(requests.size());
  std::size_t bytes = 0;
  requests.for_each([&](const RequestRecord& one) { bytes += one.id.size() + one.text.size(); });
  out.texts.reserve(bytes);  // so that it never moves
  const auto keep = [&](const std::string& text) {
    const auto kept = out.texts.insert(out.texts.end(), text.begin(), text.end());
    return std::string_view(kept, out.texts.end());
  };
  requests.for_each([&](const RequestRecord& one) {
    const auto& [id, index, text, token, error, asked, done_ms] = one;
    const auto position = static_cast<std::uint32_t>(out.ids.size());
    out.ids.push_back(keep(id));
    if (index != 0)
      out.results.push_back({position, index, keep(text), token, error, asked, done_ms});
  });
  return out;
}

RememberedRequests remembered(StoredRequests& stored, Reader& reader) {
  RememberedRequests out;
  auto result = stored.results.begin();
  for (std::size_t position = 0; position < stored.ids.size(); ++position) {
    RequestRecord record{.id = std::string(stored.ids[position])};
    if (out.contains(record.id)) {
      reader.refuse({"cluster_state", "requests"}, "has an id twice");
      return out;
    }
    if (result != stored.results.end() && result->position == position) {
      // Without an index it is a request that has no result, and would be written as that.
      if (result->index == 0) reader.refuse({"request_result", "index"}, "is 0");
      record = {.id = std::move(record.id),
                .index = result->index,
                .text = std::string(result->text),
                .token = result->token,
                .error = std::move(result->error),
                .asked = result->asked,
                .done_ms = result->done_ms};
      ++result;
    }
    out.remember(std::move(record), stored.ids.size());
  }
  if (result != stored.results.end()) {
    reader.refuse({"cluster_state", "request_results"}, "has a result of no request");
  }
  out.set_clock(stored.clock);
  return out;
}

Result<ClusterState> decode_state(std::string_view bytes) {
  Reader reader(Code::DataLoss, "cluster state");
  reader.accept_long_texts();
  Result<ClusterState> state(tl::in_place);
  StoredRequests requests;
  decode<ClusterState>(bytes, kStateBytesMax, *state, requests, reader);
  if (reader.failed()) state = reader.failure();
  return state;
}

}  // namespace

void Hooks<ClusterState>::arrive(ClusterState& state, StoredRequests& requests, Reader& reader) {
  state.requests = remembered(requests, reader);
  for (const Decision& decision : std::as_const(state).decisions)
    state.decision_bytes.total += DecisionBytes::of(decision);
  for (const auto& [key, record] : std::as_const(state).kv) {
    if (!record.session.empty())
      state.held_keys.entries.put(HeldKeys::entry(record.session, key), true);
  }
}

}  // namespace protobuf

std::string encode(const gossip::Packet& packet) {
  return protobuf::bytes_of<gossip::Packet>(packet);
}
Result<gossip::Packet> decode_packet(std::string_view bytes) {
  return protobuf::value_of<gossip::Packet>(
      bytes, protobuf::kPacketBytesMax, Code::InvalidArgument, "gossip packet");
}

std::string encode(const gossip::Sync& sync) { return protobuf::bytes_of<gossip::Sync>(sync); }
Result<gossip::Sync> decode_sync(std::string_view bytes) {
  return protobuf::value_of<gossip::Sync>(
      bytes, rpc::kFrameBytesMax, Code::InvalidArgument, "gossip sync");
}

std::string encode(const rpc::Frame& frame) { return protobuf::bytes_of<rpc::Frame>(frame); }
Result<rpc::Frame> decode_frame(std::string_view bytes) {
  return protobuf::value_of<rpc::Frame>(bytes, rpc::kFrameBytesMax, Code::InvalidArgument, "frame");
}

std::string encode(const rpc::Assignment& assignment) {
  return protobuf::bytes_of<protobuf::StoredAssignment>(assignment, protobuf::kFormatVersion);
}
Result<rpc::Assignment> decode_assignment(std::string_view bytes) {
  return protobuf::value_of<protobuf::StoredAssignment, rpc::Assignment, std::uint32_t>(
      bytes, rpc::kFrameBytesMax, Code::DataLoss, "assignment");
}

std::string encode(const StoredCheck& check) { return protobuf::bytes_of<StoredCheck>(check); }
Result<StoredCheck> decode_stored_check(std::string_view bytes) {
  return protobuf::value_of<StoredCheck>(bytes, rpc::kFrameBytesMax, Code::DataLoss, "check");
}

Codec protobuf_codec() {
  return {
      .encode_command = [](const Command& command) { return protobuf::bytes_of<Command>(command); },
      .decode_command =
          [](std::string_view bytes) {
            return protobuf::value_of<Command>(
                bytes, rpc::kFrameBytesMax, Code::DataLoss, "command");
          },
      .encode_state =
          [](const ClusterState& state) {
            constexpr std::size_t kBesideTexts = 40;  // of one key
            return protobuf::bytes_of<ClusterState>(
                state,
                protobuf::stored(state.requests),
                state.kv_bytes + state.kv.size() * kBesideTexts);
          },
      .decode_state = protobuf::decode_state,
  };
}

}  // namespace muster
