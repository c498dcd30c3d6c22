#include "base/io/openssl_chain.h"

#include <ctime>

#include <openssl/ssl.h>

namespace muster {
namespace {

WallTime first_expiry(const STACK_OF(X509) * chain) {
  WallTime first{};
  for (int i = 0; chain != nullptr && i < sk_X509_num(chain); ++i) {
    std::tm parts{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(sk_X509_value(chain, i)), &parts) != 1) continue;
    const WallTime ends{std::chrono::seconds(::timegm(&parts))};
    if (ends > WallTime{} && (first == WallTime{} || ends < first)) first = ends;
  }
  return first;
}

}  // namespace

ShownChain chain_of(const ssl_st* connection) {
  ShownChain chain{first_expiry(SSL_get_peer_cert_chain(connection))};
  if (SSL_get_verify_result(connection) == X509_V_OK)
    chain.verified = first_expiry(SSL_get0_verified_chain(connection));
  return chain;
}

}  // namespace muster
