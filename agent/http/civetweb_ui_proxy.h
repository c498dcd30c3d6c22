// A local proxy that lets a browser open the web UI of a secured cluster without a token or the CA
// certificate.
//
// A driver (civetweb, libcurl), for `muster page`. It listens on loopback, serves the web UI's
// files from this binary, and forwards API requests to an agent with the CLI's credentials.
//
// Every user of the machine can reach the port, so the API requires a session key. The browser gets
// the key in exchange for a one-time code (POST /session). The code is in the fragment of the URL,
// which appears in no request or log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::agent {

class CivetwebUiProxy {
 public:
  struct Ports {  // called concurrently on the proxy's threads
    // Builds a request with the user's credentials. `target` is a path with its query.
    std::function<Result<HttpRequest>(const char* method, const std::string& target)> request;
    // Shows a URL with a new code, at the start and whenever a code has been used. Calls do not
    // overlap.
    std::function<void(const std::string& address)> invite;
  };

  // `port` 0 means any free port. Fails with Unavailable if the port is in use.
  [[nodiscard]] static Result<std::unique_ptr<CivetwebUiProxy>> open(std::uint16_t port,
                                                                     Ports ports);
  ~CivetwebUiProxy();
  CivetwebUiProxy(const CivetwebUiProxy&) = delete;
  CivetwebUiProxy& operator=(const CivetwebUiProxy&) = delete;

 private:
  class Impl;
  explicit CivetwebUiProxy(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::agent
