// The listener for Consul's clients, of which thousands may wait in blocking queries.
//
// A driver (Asio) with a thread of its own: a request that waits costs a socket, not a thread.
// Plain HTTP without bodies, on loopback. agent/api/consul.h says what is answered.
#pragma once

#include <cstddef>
#include <memory>

#include "agent/api/view.h"
#include "base/error.h"
#include "base/ids.h"

namespace muster::agent {

class AsioHttpServer;

class ConsulServer {
 public:
  static constexpr std::size_t kClientsMax = 4096;  // one more is answered 429

  // Unavailable: the port is taken. Pre: `at` is numeric, `view` not null.
  [[nodiscard]] static Result<std::unique_ptr<ConsulServer>> open(const Address& at,
                                                                  std::shared_ptr<const View> view);
  ~ConsulServer();  // NOLINT(bugprone-exception-escape): see the definition
  ConsulServer(const ConsulServer&) = delete;
  ConsulServer& operator=(const ConsulServer&) = delete;

  void published(std::shared_ptr<const View> view);  // any thread

 private:
  class Client;
  explicit ConsulServer(std::shared_ptr<const View> view);

  std::shared_ptr<const View> view_;  // on the server's thread
  std::unique_ptr<AsioHttpServer> server_;
};

}  // namespace muster::agent
