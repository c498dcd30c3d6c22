// Sends requests to podman's API without blocking the control thread.
//
// A driver (libcurl, through base/io/curl_transfers, on podman's socket). Called on the control
// thread. Callbacks run on that thread too, but never during a call to the driver. The contents of
// requests and responses are in workloads/podman/podman_api.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/io/curl_transfers.h"
#include "base/time.h"

namespace asio {
class io_context;
}

namespace muster::agent {

struct PodmanQuestion {
  std::string method = "GET";
  std::string path;  // below /libpod, with the query
  std::string body{};
  Duration timeout = std::chrono::seconds(60);  // podman may be busy with other clients
  // Receives the body of a successful response as it arrives, on another thread.
  std::function<void(std::string_view)> on_body{};
  std::string registry_login{};  // X-Registry-Auth; a secret
};

struct PodmanAnswer {
  int status = 0;  // 0 if there was no response
  std::string body;
  std::string error;  // a readable reason if !good()
  // 304: already in that state
  [[nodiscard]] bool good() const { return status >= 200 && status < 400; }
};

class AsioPodman {
 public:
  using Then = std::function<void(const PodmanAnswer&)>;

  // `io` outlives this object.
  AsioPodman(asio::io_context& io, std::string socket) : io_(io), socket_(std::move(socket)) {}

  void ask(PodmanQuestion question, Then then);
  [[nodiscard]] const std::string& socket() const { return socket_; }  // empty: podman is not used

 private:
  asio::io_context& io_;
  std::string socket_;
  CurlTransfers transfers_;
};

// Whether the socket accepts connections. Does not block.
[[nodiscard]] bool podman_listens(const std::string& socket);

}  // namespace muster::agent
