// The listener for the public status page (agent/api/status_page.h).
//
// A driver (Asio) with a thread of its own. It asks the coordinator every few seconds, and answers
// all requests with the same bytes. So no request causes work anywhere else.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <asio/steady_timer.hpp>

#include "agent/api/http_ports.h"
#include "agent/api/status_page.h"
#include "agent/http/asio_http_server.h"

namespace muster::agent {

class StatusServer {
 public:
  // Unavailable: the port is taken. Pre: `at` is numeric.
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
  std::shared_ptr<Inbox> inbox_;  // a read may end after this object has
  std::optional<PublicStatus> status_;
  Instant received_at_{};
  Instant ask_at_{};
  std::shared_ptr<const std::string> response_;  // with its head
};

}  // namespace muster::agent
