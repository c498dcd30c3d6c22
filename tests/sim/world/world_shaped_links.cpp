// Simulates streams on links that have a bandwidth or a maximum packet size. Such streams carry
// real bytes.
#include <utility>
#include <vector>

#include "base/wire/protobuf_codec.h"
#include "world.h"

namespace muster::sim {

void World::shape_stream(HostId id, StreamEnd& end) {
  std::shared_ptr<agent::StreamContext>& context = hosts_[id].streams;
  if (context == nullptr) {
    context = std::make_shared<agent::StreamContext>(
        agent::StreamContext{[](const rpc::Frame& frame) { return encode(frame); }, decode_frame});
  }
  // The deleter closes the stream, so that its unfinished frames are kept for the peer's next
  // stream no matter how this end is destroyed.
  end.frames.reset(new agent::FramedStream(context), [opened = now()](agent::FramedStream* frames) {
    frames->close(opened);
    delete frames;
  });
  end.frames->set_peer(names_[end.peer]);
}

void World::send_bytes(HostId from, StreamId stream) {
  const auto frames = ends_.at({from, stream}).frames;
  while (true) {
    std::string bytes;
    frames->fill(bytes, now());
    if (bytes.empty()) return;
    carry(from, stream, std::move(bytes));
  }
}

void World::receive_bytes(HostId id, StreamId stream, const std::string& bytes) {
  const auto frames = ends_.at({id, stream}).frames;
  std::vector<agent::Event> events;
  const auto on_frame = [&](rpc::Frame frame) {
    events.emplace_back(agent::FrameArrived{stream, std::move(frame)});
    return true;
  };
  CHECK(!frames->receive(
      bytes, on_frame, [] { return agent::PathReading{}; }, now()));
  send_bytes(id, stream);
  if (frames->take_progress(now()))
    events.emplace_back(agent::StreamProgress{stream, frames->is_sending()});
  for (agent::Event& event : events) {
    if (ends_.contains({id, stream})) arrive(id, hosts_[id].life, std::move(event));
  }
}

}  // namespace muster::sim
