// Socket options and operations that the networking libraries do not provide in the form needed.
//
// A driver (POSIX), without state. Any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/time.h"

namespace muster {

// Clears TCP_QUICKACK (tcp(7)). If this is called before connect(), the first data packet also
// completes the handshake.
void delay_acknowledgements(int socket);

// Sets TCP_WINDOW_CLAMP (tcp(7)). The kernel may raise the limit again with each read.
void limit_receive_window(int socket, std::size_t bytes);
[[nodiscard]] Duration round_trip_of(int socket);  // measured on sent data; 0 if unknown

// Blocks if the socket is blocking. If the peer has closed, this sets errno and never raises
// SIGPIPE.
[[nodiscard]] bool send_all(int socket, std::string_view bytes);

// Sends a datagram to a unix(7) socket, which is abstract if `name` starts with @. The datagram is
// lost if no process reads it.
void try_send_datagram(std::string_view name, std::string_view bytes);

}  // namespace muster
