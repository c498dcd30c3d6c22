// A wrapper that proves that this node's settings allow an order, such as starting a program.
//
// Plain values. Only agent::Gate (agent/runtime/workloads/gate.h), which applies those settings,
// can create a Permitted. A driver that requires a Permitted therefore cannot be called unchecked.
#pragma once

#include <string>
#include <utility>

namespace muster {
namespace agent {
class Gate;
}

// The rights with which a driver acts.
struct Permit {
  // Empty means the agent's own user, or the user `nobody` if the agent is root and root is not
  // allowed.
  std::string user{};
  // If false, the driver refuses a user that resolves to root or to the agent's own user.
  bool may_be_root = true;
  bool operator==(const Permit&) const = default;
};

template <class Order>
class Permitted {
 public:
  [[nodiscard]] const Order& order() const { return order_; }
  [[nodiscard]] const Permit& permit() const { return permit_; }

 private:
  friend class agent::Gate;
  Permitted(Order order, Permit permit) : order_(std::move(order)), permit_(std::move(permit)) {}

  Order order_;
  Permit permit_;
};

}  // namespace muster
