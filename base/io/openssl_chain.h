// When do the certificates of a TLS server expire?
//
// A driver (OpenSSL), without state.
#pragma once

#include "base/time.h"

struct ssl_st;

namespace muster {

struct ShownChain {            // 0: there is none
  WallTime earliest{};         // of all that the server sent, needed or not
  WallTime verified{};         // of the path to a trusted CA, the CA included
  WallTime renewal_overdue{};  // 14 days before ends(), or a sixth of a shorter lifetime
  int tls_version = 0;         // 13 is TLS 1.3
  // An expired certificate that no client needs does not count.
  [[nodiscard]] WallTime ends() const { return verified != WallTime{} ? verified : earliest; }
};

// Pre: the client's handshake is done.
[[nodiscard]] ShownChain chain_of(const ssl_st* connection);

}  // namespace muster
