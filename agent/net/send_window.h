// How many bytes a stream may have on their way.
//
// A core. TCP sends until a queue on the path overflows, and every heartbeat and gossip packet then
// waits in that queue. This window stops growing when the round trip gets longer, as in TCP Vegas.
// A queue that others have filled does not starve it: it may always add a small share of its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "base/time.h"

namespace muster::agent {

// A receiver confirms what it has got after so many bytes.
inline constexpr std::size_t kReceiptEveryBytes = 4096;

struct PathReading {
  Duration round_trip{};      // by the kernel, which no busy process delays; 0: not known
  Duration shortest{};        // likewise, of the last minutes
  std::size_t transfers = 1;  // of this agent, which may all share one link
};
using ReadPath = std::function<PathReading()>;

class SendWindow {
 public:
  [[nodiscard]] bool has_room() const { return in_flight() < size_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::uint64_t in_flight() const { return sent_ - confirmed_; }

  void on_sent(std::size_t bytes, Instant now);
  // `received`: since the stream began. False: that is more than was sent, or less than before.
  [[nodiscard]] bool on_receipt(std::uint64_t received, const ReadPath& read_path, Instant now);

 private:
  static constexpr std::size_t kInitialBytes = std::size_t{32} << 10;
  struct Timed {  // the byte that has filled the window
    std::uint64_t position = 0;
    Instant sent_at{};
  };
  void adjust(Duration round_trip, const PathReading& path);

  std::size_t size_ = kInitialBytes;
  bool doubles_ = true;  // until it has met a queue
  std::uint64_t sent_ = 0;
  std::uint64_t confirmed_ = 0;
  std::optional<Timed> timed_;
  Instant adjusted_at_{};
  Duration shortest_ = Duration::max();  // of this transfer, if the kernel knows it for the path
  bool kernel_measures_ = false;
};

}  // namespace muster::agent
