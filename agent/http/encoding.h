// In which encoding does an answer travel?
//
// A driver (ISA-L), for the server's threads, several at once.
#pragma once

#include <mutex>
#include <string_view>

#include "agent/api/response.h"
#include "collector/exposition/isal_gzip.h"

namespace muster::agent {

class Encoding {
 public:
  // JSON is compressed for who accepts it; what is stored compressed is unpacked for who does not.
  // Only for reads: beside a secret, what a client sends would show in the length.
  void fit(ApiResponse& response, std::string_view accept_encoding);

 private:
  std::mutex mutex_;
  collector::Gzip gzip_;
};

}  // namespace muster::agent
