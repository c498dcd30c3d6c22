// How are Consul's clients served, of which a thousand may wait for news at once?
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

class AsioConsulDoor {
 public:
  static constexpr std::size_t kClientsMax = 4096;  // one more is answered 429

  // Unavailable: the port is taken. Pre: `at` is numeric, `view` not null.
  [[nodiscard]] static Result<std::unique_ptr<AsioConsulDoor>> open(
      const Address& at, std::shared_ptr<const View> view);
  ~AsioConsulDoor();
  AsioConsulDoor(const AsioConsulDoor&) = delete;
  AsioConsulDoor& operator=(const AsioConsulDoor&) = delete;

  void published(std::shared_ptr<const View> view);  // any thread

 private:
  struct Hall;
  class Client;
  AsioConsulDoor();
  std::unique_ptr<Hall> hall_;
};

}  // namespace muster::agent
