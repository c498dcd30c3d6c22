// Proof that the gate of this node (agent/runtime/workloads/gate.h) has allowed an order.
//
// Plain values. Only the gate can make a Permitted, so a driver that takes one cannot be reached
// without the node's settings being applied.
#pragma once

#include <string>
#include <utility>

namespace muster {
namespace agent {
class Gate;
}

// The rights with which a driver acts.
struct Permit {
  std::string user{};  // empty: the agent's own user, or nobody if that is root and may not be used
  // False: the driver refuses a user that turns out to be root or the agent's own.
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
