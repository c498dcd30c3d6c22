// How does a machine that knows nothing but a token speak with a master of its cluster?
//
// Driver (OpenSSL, libcurl): one HTTPS request, blocking, any thread. Nothing is sent before the
// other side has shown a master's certificate of the authority whose pin the token carries.
#pragma once

#include <string>

#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster::identity {

struct PinnedPost {
  Address to;
  std::string pin;  // CertificateFacts::pin of the authority
  std::string path;
  std::string body;  // JSON
  WallTime now{};    // by this machine's clock
  // The numeric address of this machine that the other side shall see, if there is a way from it;
  // empty: any.
  std::string from{};
  std::string fallback_body{};  // if not empty, it is sent when there is no way from `from`
};

// The body of a 200 answer. Fails with PermissionDenied when the other side is not who the pin
// says, with Unavailable or Timeout when nobody answers, and as the answer's problem says.
// `proved`, unless null, is set when the other side is who the pin says. Pre: SIGPIPE is ignored.
[[nodiscard]] Result<std::string> post_pinned(const PinnedPost& post, bool* proved = nullptr);

}  // namespace muster::identity
