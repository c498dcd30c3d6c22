// Reports whether one traffic path of this node still uses instances that are about to stop.
//
// A driver. Runs on the thread of that path, which is the HTTP load balancer or the service IPs. A
// Drain is the connection draining of one instance. It is open while the path still sends traffic
// to the instance, and confirmed afterwards.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "base/published.h"

namespace muster::agent {

class DrainWatch {
 public:
  using Report = std::function<void(DrainsInspected)>;  // any thread
  using FindOpen = std::function<std::set<std::uint64_t>(const std::vector<Drain>&)>;

  // `path` selects the relevant drains. `orders` outlives this object, and never holds null.
  DrainWatch(const Published<InspectDrains>& orders, bool Drain::*path, Report report)
      : orders_(orders), path_(path), report_(std::move(report)) {}

  // Reports the open drains for each new InspectDrains::round, and again whenever one of them is
  // confirmed. A confirmed drain stays confirmed.
  void poll(const FindOpen& find_open) {
    const std::shared_ptr<const InspectDrains> order = orders_.read();
    const bool is_new = std::exchange(round_, order->round) != order->round;
    if (is_new) {
      open_ = order->items;
      std::erase_if(open_, [&](const Drain& drain) { return !(drain.*path_); });
    }
    DrainsInspected checked{round_, open_.empty() ? std::set<std::uint64_t>() : find_open(open_)};
    const auto is_closed = [&](const Drain& drain) { return !checked.open.contains(drain.id); };
    if (std::erase_if(open_, is_closed) != 0 || is_new) report_(std::move(checked));
  }

 private:
  const Published<InspectDrains>& orders_;
  bool Drain::*path_;
  Report report_;
  std::uint64_t round_ = 0;
  std::vector<Drain> open_;
};

}  // namespace muster::agent
