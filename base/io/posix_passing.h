// How does one process of muster hand another one bytes and a descriptor?
//
// A driver (unix(7), cmsg(3)). Free functions without state that block; any thread. None raises
// SIGPIPE; what fails leaves its reason in errno.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/io/posix_file.h"

namespace muster::workloads {

// All of `bytes`, at least one, with an instance of `descriptor`; -1: without.
[[nodiscard]] bool send_with(int socket, std::span<const std::byte> bytes, int descriptor);
// Fills all of `bytes`; returns the descriptor that came with them, if any. Empty: the other side
// has gone first.
[[nodiscard]] std::optional<Descriptor> receive_with(int socket, std::span<std::byte> bytes);

// On a stream, behind its length.
struct Parcel {
  std::string bytes;
  Descriptor descriptor;
};
// The longest command and environment that a workload may have take half of it.
inline constexpr std::size_t kParcelBytesMax = std::size_t{32} << 20;
[[nodiscard]] bool send_parcel(int socket, std::string_view bytes, int descriptor = -1);
[[nodiscard]] std::optional<Parcel> receive_parcel(int socket);

}  // namespace muster::workloads
