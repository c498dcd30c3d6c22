#include "agent/net/framed_stream.h"

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "agent/net/frame_head.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

// A minimal encoding with three kinds of frames: Hello (H), ReadReply (R) and Heartbeat (B).
std::string test_encode(const rpc::Frame& frame) {
  if (const auto* hello = get_if<rpc::Hello>(&frame))
    return "H" + std::to_string(hello->protocol_max);
  const auto* reply = get_if<rpc::ReadReply>(&frame);
  return reply != nullptr ? "R" + reply->body : "B";
}

Result<rpc::Frame> test_decode(std::string_view bytes) {
  if (bytes[0] == 'R') return rpc::ReadReply{0, 200, std::string(bytes.substr(1))};
  if (bytes[0] != 'H') return rpc::Heartbeat{};
  rpc::Hello hello;
  hello.protocol_max = static_cast<std::uint32_t>(bytes.at(1) - '0');
  return hello;
}

std::shared_ptr<StreamContext> test_context() {
  return std::make_shared<StreamContext>(StreamContext{test_encode, test_decode});
}

rpc::ReadReply reply_of(std::size_t size, char last = 'z') {
  std::string body(size, last);
  for (std::size_t i = 0; i < size / 2; ++i) body[i] = static_cast<char>('a' + i % 23);
  return {0, 200, std::move(body)};
}

// A link with 10 Mbit/s, a round trip of 50 ms, and an unbounded queue.
struct FramedStreamOnSlowLink : testing::Test {
  struct End {
    std::shared_ptr<StreamContext> context = test_context();
    std::unique_ptr<FramedStream> stream;
    std::deque<std::pair<Instant, std::string>> in_transit;
    Instant sends_until{};
    std::size_t bytes_sent = 0;
    std::vector<rpc::Frame> frames;
    int progress = 0;
  };

  FramedStreamOnSlowLink() { connect(); }
  void connect(const std::string& sender_name = "sender") {
    for (End* end : {&sender, &receiver}) {
      if (end->stream) end->stream->close(now);
      end->stream = std::make_unique<FramedStream>(end->context);
      end->in_transit.clear();
    }
    receiver.stream->set_peer(sender_name);
    send(rpc::Hello{});
    run(200ms);
    receiver.frames.clear();
  }
  void send(const rpc::Frame& frame) const { EXPECT_TRUE(sender.stream->send(frame, now)); }
  void step(End& from, End& to) {
    for (std::string bytes; from.stream->fill(bytes, now), !bytes.empty(); bytes.clear()) {
      from.sends_until = std::max(from.sends_until, now) + 800ns * bytes.size();
      from.bytes_sent += bytes.size();
      from.in_transit.emplace_back(from.sends_until + 25ms + foreign_queue, bytes);
    }
    const auto keep = [&](rpc::Frame frame) {
      to.frames.push_back(std::move(frame));
      return true;
    };
    const auto path = [] { return PathReading{0ms, 50ms}; };
    for (; !from.in_transit.empty() && from.in_transit.front().first <= now;
         from.in_transit.pop_front()) {
      EXPECT_FALSE(to.stream->receive(from.in_transit.front().second, keep, path, now));
      to.progress += to.stream->take_progress(now);
    }
  }
  void run(Duration time) {
    for (const Instant until = now + time; now < until; now += 1ms) {
      step(sender, receiver);
      step(receiver, sender);
    }
  }
  Duration time_until_frames(std::size_t count) {
    const Instant began = now;
    while (receiver.frames.size() < count && now - began < 120s) run(1ms);
    return now - began;
  }

  Instant now{1h};
  Duration foreign_queue{0};
  End sender;
  End receiver;
};

TEST_F(FramedStreamOnSlowLink, ALargeFrameFillsTheLinkAndDelaysNoHeartbeat) {
  const Instant began = now;
  send(reply_of(5'000'000));
  for (std::size_t beats = 1; beats <= 10; ++beats) {
    run(200ms);
    send(rpc::Heartbeat{});
    EXPECT_LT(time_until_frames(beats), 120ms);
  }
  time_until_frames(11);
  EXPECT_TRUE(receiver.frames.back() == rpc::Frame(reply_of(5'000'000)));
  EXPECT_LT(now - began, 4500ms);
  EXPECT_GT(sender.progress, 10);
  EXPECT_GT(receiver.progress, 10);
}

TEST_F(FramedStreamOnSlowLink, SmallFramesKeepTheirOrderAndReportNoProgress) {
  const std::vector<rpc::Frame> frames{reply_of(10), rpc::Heartbeat{}, reply_of(9000), reply_of(3)};
  for (const rpc::Frame& frame : frames) send(frame);
  run(1s);
  EXPECT_TRUE(receiver.frames == frames);
  EXPECT_EQ(sender.progress + receiver.progress, 0);
}

TEST_F(FramedStreamOnSlowLink, ASmallFrameOvertakesALargeOneOnlyIfThatIsSlow) {
  for (const auto& [size, first] : {std::pair(60'000U, 60'000U), std::pair(2'000'000U, 10U)}) {
    receiver.frames.clear();
    send(reply_of(size));
    send(reply_of(10));
    EXPECT_LT(time_until_frames(1), 400ms);
    EXPECT_TRUE(receiver.frames.at(0) == rpc::Frame(reply_of(first)));
    time_until_frames(2);
  }
}

TEST_F(FramedStreamOnSlowLink, OtherTrafficDoesNotStarveTheStream) {
  foreign_queue = 100ms;
  send(reply_of(1'000'000));
  EXPECT_LT(time_until_frames(1), 10s);
}

TEST_F(FramedStreamOnSlowLink, TheSameFrameContinuesOnTheNextStream) {
  for (int stream = 0; stream < 3; ++stream) {
    send(reply_of(5'000'000));
    run(1200ms);
    connect();
  }
  send(reply_of(5'000'000));
  time_until_frames(1);
  EXPECT_TRUE(receiver.frames.at(0) == rpc::Frame(reply_of(5'000'000)));
  EXPECT_LT(sender.bytes_sent, 5'800'000U);
}

TEST_F(FramedStreamOnSlowLink, ADifferentFrameOrPeerStartsFromTheBeginning) {
  for (const auto& [peer, last] : {std::pair("sender", 'y'), std::pair("stranger", 'z')}) {
    connect();
    send(reply_of(2'000'000));
    run(1400ms);
    connect(peer);
    sender.bytes_sent = 0;
    send(reply_of(2'000'000, last));
    time_until_frames(1);
    EXPECT_TRUE(receiver.frames.at(0) == rpc::Frame(reply_of(2'000'000, last)));
    EXPECT_GT(sender.bytes_sent, 2'000'000U);
  }
}

std::optional<BrokenStream> receive_bytes(FramedStream& stream, const std::string& bytes) {
  return stream.receive(
      bytes, [](const rpc::Frame&) { return true; }, [] { return PathReading{}; }, {});
}

TEST(FramedStream, AnOlderPeerGetsWholeFramesInOrder) {
  FramedStream stream(test_context());
  EXPECT_FALSE(receive_bytes(stream, with_length("H1")));
  EXPECT_TRUE(stream.send(reply_of(300'000), {}) && stream.send(rpc::Heartbeat{}, {}));
  std::string all;
  for (std::string bytes; stream.fill(bytes, {}), !bytes.empty(); bytes.clear()) all += bytes;
  EXPECT_TRUE(all == with_length(test_encode(reply_of(300'000))) + with_length("B"));
}

TEST(FramedStream, InvalidRecordsEndTheStream) {
  const auto reason_for = [](const char* hello, const std::vector<StreamRecord>& records) {
    FramedStream stream(test_context());
    std::string bytes = with_length(hello);
    for (const StreamRecord& record : records) append_record(bytes, record);
    return receive_bytes(stream, bytes).value_or(BrokenStream{}).reason;
  };
  const FramePiece first{Lane::State, 4, 0, "Ra"};
  EXPECT_EQ(reason_for("H2", {first, FramePiece{Lane::State, 4, 2, "bc"}}), "");
  EXPECT_EQ(reason_for("H1", {first}), "malformed");
  EXPECT_EQ(reason_for("H2", {first, FramePiece{Lane::State, 4, 3, "c"}}), "malformed");
  EXPECT_EQ(reason_for("H2", {first, FramePiece{Lane::State, 4, 2, "bcd"}}), "malformed");
  EXPECT_EQ(reason_for("H2", {first, FramePiece{Lane::State, 5, 2, "b"}}), "malformed");
  EXPECT_EQ(reason_for("H2", {FramePiece{Lane{9}, 4, 0, "Ra"}}), "malformed");
  EXPECT_EQ(reason_for("H2", {FramePiece{Lane::State, 1U << 30, 0, "Ra"}}), "oversized");
  EXPECT_EQ(reason_for("H2", {Receipt{1}}), "malformed");
}

}  // namespace
}  // namespace muster::agent
