// What is asked of a socket that a library makes, or does not make as it is needed?
//
// A driver (POSIX), without state. Any thread; nothing blocks, and nothing may depend on it.
#pragma once

#include <string_view>

namespace muster {

// tcp(7), TCP_QUICKACK: before connect(), the first bytes then end the handshake.
void delay_acknowledgements(int socket);

// To a socket of unix(7), an abstract one where `name` begins with @. It is lost when nobody reads.
void offer_datagram(std::string_view name, std::string_view bytes);

}  // namespace muster
