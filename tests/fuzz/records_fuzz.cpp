// Fuzzes the records of an RPC stream. The input arrives in parts on two streams, one after the
// other, while a large frame is being sent in the other direction.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "agent/net/frame_head.h"
#include "agent/net/framed_stream.h"
#include "base/error.h"
#include "base/wire/protobuf_codec.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  using namespace muster::agent;
  const std::string_view all(reinterpret_cast<const char*>(data), size);
  const auto context = std::make_shared<StreamContext>(
      StreamContext{[](const rpc::Frame& frame) { return encode(frame); }, decode_frame});
  const auto on_frame = [](const rpc::Frame&) { return true; };
  const auto path = [] { return PathReading{}; };
  rpc::Hello hello;
  hello.protocol_max = 2;
  hello.cluster = "prod";
  hello.from = "n1";
  Instant now(std::chrono::hours(1));
  for (const std::size_t part : {size, 1 + fnv1a64(all) % 64}) {
    FramedStream stream(context);
    CHECK(!stream.receive(with_length(encode(rpc::Frame(hello))), on_frame, path, now));
    CHECK(stream.send(rpc::ReadReply{1, 200, std::string(100'000, 'x')}, now).has_value());
    std::size_t written = 0;
    for (std::size_t at = 0; at < size; at += part) {
      std::string out;
      stream.fill(out, now += std::chrono::milliseconds(1));
      written += out.size();
      if (stream.receive(all.substr(at, part), on_frame, path, now)) break;
      CHECK(stream.memory() <= 4 * size + 1024);
    }
    CHECK(written <= 110'000 + 2 * size);
    stream.close(now);
  }
  CHECK(context->transfers == 0);
  return 0;
}
