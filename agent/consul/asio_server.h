// The listener for the Consul API, where thousands of clients may wait in blocking queries.
//
// A driver (Asio) with its own thread, so a waiting request costs a socket and no thread. Plain
// HTTP, on loopback. agent/consul/routes.h defines the routes.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "api/http_ports.h"
#include "api/view.h"
#include "base/error.h"
#include "base/ids.h"

namespace muster::agent {

class AsioHttpServer;
class ConsulContext;

class ConsulServer {
 public:
  static constexpr std::size_t kClientsMax = 4096;  // further clients get 429

  // Fails with Unavailable if the port is in use. `write` is consul.write. Pre: `at` is numeric.
  [[nodiscard]] static Result<std::unique_ptr<ConsulServer>> open(const Address& at, bool write,
                                                                  HttpPorts agent);
  ~ConsulServer();  // NOLINT(bugprone-exception-escape): see the definition
  ConsulServer(const ConsulServer&) = delete;
  ConsulServer& operator=(const ConsulServer&) = delete;

  void published(std::shared_ptr<const View> view);  // any thread

 private:
  class Client;
  ConsulServer(bool write, HttpPorts agent);
  void answer_waiting(std::vector<std::shared_ptr<Client>> clients);

  std::unique_ptr<AsioHttpServer> server_;
  std::shared_ptr<ConsulContext> context_;
};

}  // namespace muster::agent
