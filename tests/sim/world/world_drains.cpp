// Simulates how load balancers and service IPs confirm that an instance has drained.
#include "world.h"

namespace muster::sim {
namespace {

constexpr Duration kDrainsCheckedEvery = std::chrono::milliseconds(100);

}  // namespace

void World::act(HostId id, Host& host, agent::InspectDrains& effect) {
  host.drain_round = effect.round;
  check_drains(id, host.life, std::move(effect), true);
}

void World::check_drains(HostId id, std::uint64_t life, agent::InspectDrains order, bool is_new) {
  const Host& host = hosts_[id];
  if (host.life != life || host.node == nullptr || host.drain_round != order.round) return;
  const auto is_closed = [&](const Drain& drain) {
    return !has_request_to || !has_request_to(names_[id], drain.instance);
  };
  if (std::erase_if(order.items, is_closed) != 0 || is_new) {
    agent::DrainsInspected checked{order.round};
    for (const Drain& drain : order.items) checked.open.insert(drain.id);
    post(id, life, options_.exec, std::move(checked));
  }
  if (order.items.empty()) return;
  at(now() + kDrainsCheckedEvery, [=, this] { check_drains(id, life, order, false); });
}

}  // namespace muster::sim
