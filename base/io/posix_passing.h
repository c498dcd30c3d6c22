// Passes bytes and a file descriptor from one muster process to another.
//
// A driver (unix(7), cmsg(3)). Blocking free functions without state; any thread. They never raise
// SIGPIPE, and they set errno on failure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/io/posix_file.h"

namespace muster::workloads {

// Sends all of `bytes`, which must not be empty, with a duplicate of `descriptor`. Pass -1 to send
// no descriptor.
[[nodiscard]] bool send_with(int socket, std::span<const std::byte> bytes, int descriptor);
// Fills all of `bytes`, and returns the descriptor that came with them, if any. Returns nullopt if
// the peer closed the connection first.
[[nodiscard]] std::optional<Descriptor> receive_with(int socket, std::span<std::byte> bytes);

// A message that is sent on a stream with a length prefix.
struct Parcel {
  std::string bytes;
  Descriptor descriptor;
};
// The largest command and environment that a workload may have take half of this limit.
inline constexpr std::size_t kParcelBytesMax = std::size_t{32} << 20;
[[nodiscard]] bool send_parcel(int socket, std::string_view bytes, int descriptor = -1);
[[nodiscard]] std::optional<Parcel> receive_parcel(int socket);

}  // namespace muster::workloads
