// One end of a stream between two agents: frames become bytes, and bytes become frames.
//
// A core; the RPC driver and the simulator carry its bytes. It announces protocol 2 in the Hello
// that passes through it, and a peer that has it too answers with a receipt. Then large frames
// travel in pieces (frame_queue.h). Otherwise they travel whole, as older agents expect.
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

// What all streams of an agent share.
struct StreamContext {
  std::function<std::string(const rpc::Frame&)> encode;
  std::function<Result<rpc::Frame>(std::string_view)> decode;
  UnfinishedFrames unfinished{};
  std::weak_ptr<const std::string> last_large{};  // a thousand agents may get the same bytes
  std::size_t transfers = 0;                      // streams whose frames wait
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

  // Fails with InvalidArgument if the peer would refuse it for its size, and with Exhausted if
  // kQueueBytesMax would be waiting.
  [[nodiscard]] Status send(const rpc::Frame& frame, Instant now);
  // Appends what may be written now, if anything. To be asked after send() and receive(), and
  // whenever the last bytes have been written.
  void fill(std::string& out, Instant now);

  // Returns false if the stream has been closed, and nothing more is to be handed in.
  using OnFrame = std::function<bool(rpc::Frame)>;
  [[nodiscard]] std::optional<BrokenStream> receive(std::string_view bytes, const OnFrame& on_frame,
                                                    const ReadPath& read_path, Instant now);
  // True a few times a second while a large frame moves in either direction.
  [[nodiscard]] bool take_progress(Instant now);

  // Nothing more is received. What waits may be written at once.
  void close(Instant now);

  [[nodiscard]] bool is_greeted() const { return greeted_; }  // its first frame has come
  [[nodiscard]] bool is_sending() const { return queue_.bytes() != 0; }
  [[nodiscard]] bool expects_receipts() const;
  [[nodiscard]] std::size_t unsent_answers() const { return queue_.memory_of(Lane::Requests); }
  // For what has come, and is no whole frame yet.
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
  std::string answers_;  // receipts and offers
  std::uint64_t received_ = 0;
  std::uint64_t confirmed_ = 0;  // to the peer
  bool announced_ = false;       // protocol 2
  bool greeted_ = false;
  bool transfers_ = false;  // counted in the context
  bool moved_ = false;      // since take_progress()
  Instant progress_due_ = kNever;
};

}  // namespace muster::agent
