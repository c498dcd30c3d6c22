// Finds out when the certificates of a TLS server expire.
//
// A driver (OpenSSL), without state.
#pragma once

#include "base/time.h"

struct ssl_st;

namespace muster {

struct ServerChain {           // a time of 0 means that there is no such certificate
  WallTime earliest{};         // first expiry among all certificates sent, needed or not
  WallTime verified{};         // first expiry on the path to a trusted CA, including the CA
  WallTime renewal_overdue{};  // 14 days before ends(), or a sixth of the lifetime if that is less
  int tls_version = 0;         // 13 is TLS 1.3
  // When the chain expires. An expired certificate that no client needs does not count.
  [[nodiscard]] WallTime ends() const { return verified != WallTime{} ? verified : earliest; }
};

// Pre: the client's handshake is done.
[[nodiscard]] ServerChain chain_of(const ssl_st* connection);

}  // namespace muster
