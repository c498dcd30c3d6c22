#include "base/io/openssl_chain.h"

#include <algorithm>
#include <ctime>

#include <openssl/ssl.h>

namespace muster {
namespace {

WallTime wall_time_of(const ASN1_TIME* time) {  // 0 if the time is invalid
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  return WallTime(std::chrono::seconds(::timegm(&parts)));
}

// The first moment at which a certificate of the chain has only `ahead` left, or a sixth of its
// lifetime if that is less.
WallTime first_with(const STACK_OF(X509) * chain, WallTime::duration ahead) {
  WallTime first{};
  for (int i = 0; chain != nullptr && i < sk_X509_num(chain); ++i) {
    const X509* one = sk_X509_value(chain, i);
    const WallTime ends = wall_time_of(X509_get0_notAfter(one));
    const WallTime at =
        ends - std::min(ahead, std::chrono::abs(ends - wall_time_of(X509_get0_notBefore(one))) / 6);
    if (ends > WallTime{} && (first == WallTime{} || at < first)) first = at;
  }
  return first;
}

}  // namespace

ServerChain chain_of(const ssl_st* connection) {
  const bool is_verified = SSL_get_verify_result(connection) == X509_V_OK;
  const auto* sent = SSL_get_peer_cert_chain(connection);
  const auto* path = is_verified ? SSL_get0_verified_chain(connection) : nullptr;
  return {first_with(sent, {}), first_with(path, {}),
          first_with(path != nullptr ? path : sent, std::chrono::days(14)),
          10 + SSL_version(connection) - TLS1_VERSION};
}

}  // namespace muster
