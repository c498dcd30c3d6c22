// What is asked of a socket that a library makes, or does not make as it is needed?
//
// A driver (POSIX), without state. Any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/time.h"

namespace muster {

// tcp(7), TCP_QUICKACK: before connect(), the first bytes then end the handshake.
void delay_acknowledgements(int socket);

// tcp(7), TCP_WINDOW_CLAMP. The kernel may raise it again with each read.
void limit_receive_window(int socket, std::size_t bytes);
[[nodiscard]] Duration round_trip_of(int socket);  // of what it has sent; 0: not known

// Blocks as the socket does. A peer that has closed is an error in errno, never a SIGPIPE.
[[nodiscard]] bool send_all(int socket, std::string_view bytes);

// To a socket of unix(7), an abstract one where `name` begins with @. It is lost when nobody reads.
void offer_datagram(std::string_view name, std::string_view bytes);

}  // namespace muster
