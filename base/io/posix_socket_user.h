// Finds the user at the other end of a TCP connection within this network namespace.
//
// A driver (sock_diag(7)), without state. Any thread; the kernel answers immediately.
#pragma once

#include <cstdint>
#include <optional>

namespace muster {

// For a socket that was accepted. Nothing if the client is elsewhere, or has closed its socket.
[[nodiscard]] std::optional<std::uint32_t> user_of_client(int socket);
// For a socket that has connected: the user who listens at its destination.
[[nodiscard]] std::optional<std::uint32_t> user_of_server(int socket);
[[nodiscard]] bool is_root_or_own_user(std::optional<std::uint32_t> user);

}  // namespace muster
