// Fetches access tokens with the OAuth 2.0 client credentials grant (RFC 6749, 4.4), and caches
// them until they expire.
//
// Driver (libcurl). Any thread; token() blocks. Errors never contain a secret or a token.
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>
#include <string>
#include <vector>

#include "alerting/alerting_config.h"
#include "base/error.h"

namespace muster::alerting {

struct AccessToken {
  std::string text;
  bool is_reused = false;  // from the cache, so the server may have revoked it
};

class AccessTokens {
 public:
  // Pre: each secret of `client` has its value in Secret::text. Returns within a second after
  // `stop` is set.
  [[nodiscard]] Result<AccessToken> token(const OAuth2& client, Duration timeout,
                                          const std::atomic<bool>& stop);
  void forget(const std::string& token);

 private:
  struct CachedToken {
    OAuth2 client;
    std::string token;
    std::chrono::steady_clock::time_point until;
  };
  std::mutex mutex_;
  std::vector<CachedToken> cache_;  // guarded by mutex_; oldest first
};

}  // namespace muster::alerting
