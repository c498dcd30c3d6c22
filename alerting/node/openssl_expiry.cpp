#include "alerting/node/openssl_expiry.h"

#include <algorithm>
#include <ctime>
#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

namespace muster::alerting {

std::optional<WallTime> first_expiry(std::string_view file) {
  std::optional<WallTime> first;
  const auto take = [&](X509* raw) {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(raw, X509_free);
    std::tm ends{};
    if (!certificate || ASN1_TIME_to_tm(X509_get0_notAfter(raw), &ends) != 1) return false;
    const WallTime at{std::chrono::seconds(::timegm(&ends))};
    first = std::min(first.value_or(at), at);
    return true;
  };
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(file.data(), static_cast<int>(file.size())), BIO_free);
  const auto no_password = [](char* /*into*/, int /*size*/, int /*writes*/, void* /*own*/) {
    return -1;
  };
  while (text && take(PEM_read_bio_X509_AUX(text.get(), nullptr, no_password, nullptr))) {
  }
  const auto* bytes = reinterpret_cast<const unsigned char*>(file.data());
  if (!first) take(d2i_X509(nullptr, &bytes, static_cast<long>(file.size())));
  ERR_clear_error();  // reaching the end of the text also queues an error
  return first;
}

}  // namespace muster::alerting
