// Runs a TLS client on the socket of a probe.
//
// A driver (OpenSSL); any thread. The error codes are those of health/probes/posix_connection.h.
#pragma once

#include <memory>

#include "base/io/openssl_chain.h"
#include "health/probes/posix_connection.h"

namespace muster::health {

struct TlsConnection {
  std::unique_ptr<ByteStream> stream;
  ServerChain chain;
};

// Performs the handshake. Pre: `socket` and `deadline` outlive the stream.
[[nodiscard]] Result<TlsConnection> start_tls(int socket, const ProbeOrder& order,
                                              const ProbeDeadline& deadline);

}  // namespace muster::health
