// The listener for the public status page (api/status_page.h).
//
// A driver (Asio) with its own thread. It polls the coordinator every few seconds, and sends the
// same cached response to all clients. So a request causes no work anywhere else.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <asio/steady_timer.hpp>

#include "agent/http/asio_http_server.h"
#include "api/http_ports.h"
#include "api/status_page.h"

namespace muster::agent {

class StatusServer {
 public:
  // Fails with Unavailable if the port is in use. Pre: `at` is numeric.
  [[nodiscard]] static Result<std::unique_ptr<StatusServer>> open(const Address& at,
                                                                  std::string title,
                                                                  HttpPorts agent);
  ~StatusServer();  // NOLINT(bugprone-exception-escape): see the definition
  StatusServer(const StatusServer&) = delete;
  StatusServer& operator=(const StatusServer&) = delete;

 private:
  class Client;
  struct Inbox;
  StatusServer(std::string title, HttpPorts agent);
  void tick();
  void render();

  const std::string title_;
  const HttpPorts agent_;
  AsioHttpServer server_;
  asio::steady_timer timer_{server_.io()};
  std::shared_ptr<Inbox> inbox_;  // shared, because a read may outlive this object
  std::optional<PublicStatus> status_;
  Instant received_at_{};
  Instant ask_at_{};
  std::shared_ptr<const std::string> response_;  // including the HTTP head
};

}  // namespace muster::agent
