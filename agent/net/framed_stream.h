// One end of a stream between two agents. Converts frames to bytes, and bytes to frames.
//
// A core; the RPC driver and the simulator carry its bytes. It announces protocol 2 in the outgoing
// Hello, and a peer that supports protocol 2 responds with a receipt. Large frames are then sent in
// pieces (frame_queue.h). Otherwise they are sent whole, as older agents expect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/net/frame_assembler.h"
#include "agent/net/frame_queue.h"
#include "agent/net/stream_records.h"
#include "base/error.h"
#include "base/model/rpc.h"

namespace muster::agent {

// The state that all streams of an agent share.
struct StreamContext {
  std::function<std::string(const rpc::Frame&)> encode;
  std::function<Result<rpc::Frame>(std::string_view)> decode;
  UnfinishedFrames unfinished{};
  std::weak_ptr<const std::string> last_large{};  // shared: 1,000 agents may get the same frame
  std::size_t transfers = 0;                      // streams with unsent frames
};

class FramedStream {
 public:
  static constexpr std::size_t kQueueBytesMax = 2 * rpc::kFrameBytesMax;

  explicit FramedStream(std::shared_ptr<StreamContext> context) : context_(std::move(context)) {}
  ~FramedStream() { note_transfer(false); }
  FramedStream(const FramedStream&) = delete;
  FramedStream& operator=(const FramedStream&) = delete;

  // Only the same peer may continue an unfinished frame.
  void set_peer(std::string name) { peer_ = std::move(name); }

  // Fails with InvalidArgument if the frame is too large for the peer, and with Exhausted if the
  // queue would exceed kQueueBytesMax.
  [[nodiscard]] Status send(const rpc::Frame& frame, Instant now);
  // Appends the bytes that may be written now, if any. Call it after send() and receive(), and
  // whenever the previous bytes have been written.
  void fill(std::string& out, Instant now);

  // Returns false if the stream has been closed, so that no more frames are delivered.
  using OnFrame = std::function<bool(rpc::Frame)>;
  [[nodiscard]] std::optional<BrokenStream> receive(std::string_view bytes, const OnFrame& on_frame,
                                                    const ReadPath& read_path, Instant now);
  // Returns true a few times a second while a large frame is being transferred in either direction.
  [[nodiscard]] bool take_progress(Instant now);

  // Ends receiving. Queued frames may then be written without waiting for receipts.
  void close(Instant now);

  [[nodiscard]] bool is_greeted() const { return greeted_; }  // the peer's first frame has arrived
  [[nodiscard]] bool is_sending() const { return queue_.bytes() != 0; }
  [[nodiscard]] bool expects_receipts() const;
  [[nodiscard]] std::size_t unsent_answers() const { return queue_.memory_of(Lane::Requests); }
  // The memory used by partially received frames.
  [[nodiscard]] std::size_t memory() const { return reader_.memory() + assembler_.memory(); }

 private:
  using Step = tl::expected<std::optional<rpc::Frame>, BrokenStream>;
  [[nodiscard]] Step take(const StreamRecord& record, const ReadPath& read_path, Instant now);
  [[nodiscard]] Step take_piece(const FramePiece& piece);
  [[nodiscard]] Step take_frame(std::string_view bytes);
  void note_transfer(bool transfers);

  std::shared_ptr<StreamContext> context_;
  std::string peer_;
  FrameQueue queue_;
  RecordReader reader_;
  FrameAssembler assembler_;
  std::string answers_;  // receipts and offers to send
  std::uint64_t received_ = 0;
  std::uint64_t confirmed_ = 0;  // the count in the last receipt sent
  bool announced_ = false;       // protocol 2 was announced to the peer
  bool greeted_ = false;
  bool transfers_ = false;  // this stream counts in StreamContext::transfers
  bool moved_ = false;      // a transfer has progressed since the last take_progress()
  Instant progress_due_ = kNever;
};

}  // namespace muster::agent
