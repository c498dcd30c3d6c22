#include "alerting/receivers/openssl_digests.h"

#include <array>
#include <cstdint>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/base64.h"
#include "base/error.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

using Digest = std::array<unsigned char, 32>;

}  // namespace

std::optional<std::string> signing_key(std::string_view secret) {
  constexpr std::string_view kPrefix = "whsec_";
  auto key =
      secret.starts_with(kPrefix) ? from_base64(secret.substr(kPrefix.size())) : std::nullopt;
  return key && key->size() >= 24 && key->size() <= 64 ? key : std::nullopt;
}

std::string webhook_signature(std::string_view key, std::string_view id, std::string_view timestamp,
                              std::string_view body) {
  std::string text(id);
  text.append(1, '.').append(timestamp).append(1, '.').append(body);
  Digest mac{};
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(),
             nullptr));
  return "v1," + base64(std::string(mac.begin(), mac.end()));
}

std::string sha256_hex(std::string_view bytes) {
  Digest digest{};
  CHECK(EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_sha256(), nullptr) == 1);
  return to_hex(digest);
}

}  // namespace muster::alerting
