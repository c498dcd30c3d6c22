// Applies the content encoding (gzip or none) that a client accepts to a response.
//
// A driver (ISA-L). The server's threads may use it concurrently.
#pragma once

#include <mutex>
#include <string_view>

#include "api/response.h"
#include "collector/exposition/isal_gzip.h"

namespace muster::agent {

class Encoding {
 public:
  // Compresses JSON if the client accepts gzip, and decompresses stored gzip content if it does
  // not. Use only for reads: if a response has both a secret and client input, its compressed
  // length can leak the secret.
  void fit(ApiResponse& response, std::string_view accept_encoding);

 private:
  std::mutex mutex_;
  collector::Gzip gzip_;
};

}  // namespace muster::agent
