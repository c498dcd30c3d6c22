// How does a browser on this machine look at a secured cluster without a token or an authority?
//
// A driver (civetweb, libcurl), for `muster page`. It listens on loopback, serves the page's files
// from this binary, and passes requests for the API on to an agent as the command line would send
// them. Every user of the machine reaches that port: so the API is only for a key, which a code
// buys once (POST /session). The code follows the # of an address, which no request or log has.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::agent {

class CivetwebPageDoor {
 public:
  struct Ports {  // called on its threads, several at once
    // With everything that proves who asks. `target`: a path with its query.
    std::function<Result<HttpRequest>(const char* method, const std::string& target)> request;
    // An address with a new code: at the start, and whenever one was used. One at a time.
    std::function<void(const std::string& address)> invite;
  };

  // `port` 0: any. Unavailable: it is taken.
  [[nodiscard]] static Result<std::unique_ptr<CivetwebPageDoor>> open(std::uint16_t port,
                                                                      Ports ports);
  ~CivetwebPageDoor();
  CivetwebPageDoor(const CivetwebPageDoor&) = delete;
  CivetwebPageDoor& operator=(const CivetwebPageDoor&) = delete;

 private:
  class Door;
  explicit CivetwebPageDoor(std::unique_ptr<Door> door);
  std::unique_ptr<Door> door_;
};

}  // namespace muster::agent
