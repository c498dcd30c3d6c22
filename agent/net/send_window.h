// Limits how many bytes a stream may have in flight.
//
// A core. TCP sends until a queue on the path overflows, and every heartbeat and gossip packet then
// waits in that queue. This window stops growing when the round-trip time rises, as in TCP Vegas. A
// queue that other traffic has filled does not starve the stream, which may always add a small
// share of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/time.h"

namespace muster::agent {

// A receiver sends a receipt after this many bytes.
inline constexpr std::size_t kReceiptEveryBytes = 4096;

struct PathReading {
  Duration round_trip{};  // measured by the kernel, so a busy process adds no delay; 0 if unknown
  Duration shortest{};    // the kernel's minimum over the last minutes; 0 if unknown
  std::size_t transfers = 1;  // this agent's active transfers, which may all share one link
};
using ReadPath = std::function<PathReading()>;

class SendWindow {
 public:
  [[nodiscard]] bool has_room() const { return in_flight() < size_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::uint64_t in_flight() const { return sent_ - confirmed_; }

  void on_sent(std::size_t bytes, Instant now);
  // `received` counts bytes since the stream began. Returns false if that is more than was sent, or
  // less than in the previous receipt.
  [[nodiscard]] bool on_receipt(std::uint64_t received, const ReadPath& read_path, Instant now);

 private:
  static constexpr std::size_t kInitialBytes = std::size_t{32} << 10;
  struct Timed {  // the byte that filled the window; its receipt gives the round-trip time
    std::uint64_t position = 0;
    Instant sent_at{};
  };
  void adjust(Duration round_trip, const PathReading& path);

  std::size_t size_ = kInitialBytes;
  bool doubles_ = true;  // slow start, until a queueing delay appears
  std::uint64_t sent_ = 0;
  std::uint64_t confirmed_ = 0;
  std::optional<Timed> timed_;
  Instant adjusted_at_{};
  // The shortest round trip. It is reset for each transfer if the kernel measures the path's
  // minimum.
  Duration shortest_ = Duration::max();
  bool kernel_measures_ = false;
};

}  // namespace muster::agent
