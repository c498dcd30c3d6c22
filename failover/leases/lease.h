// Until when may a node act on what the coordinator told it?
//
// Pure. The holder counts from before it SENT the renewal, the granter from after it RECEIVED one
// (Gray and Cheriton 1989, "Leases"); so the holder always stops first, whatever the network did.
#pragma once

#include <cstdint>

#include "base/model/workload.h"
#include "base/time.h"

namespace muster::failover {

inline constexpr Duration kLease = kDefaultLeaseDuration;
// Bound on how much faster one clock may run than another, in thousandths.
inline constexpr int kDriftPerMille = 10;

// The moments of one lease, from the heartbeat that renewed it: docs/reference/leases.md has the
// reasons.
struct LeaseTimes {
  Duration lease;
  [[nodiscard]] constexpr Duration renew_every() const { return lease / 10; }
  // After this time without a renewal, the holder asks the other instances of its workload.
  [[nodiscard]] constexpr Duration overdue() const { return lease / 4; }
  // When the instance is paused, or gets SIGTERM.
  [[nodiscard]] constexpr Duration terminate() const { return lease * 15 / 20; }
  [[nodiscard]] constexpr Duration kill() const { return lease * 17 / 20; }   // SIGKILL
  [[nodiscard]] constexpr Duration guard() const { return lease * 18 / 20; }  // the second fencer's
  // The granter's: then another may have it.
  [[nodiscard]] constexpr Duration wait() const { return lease + lease * kDriftPerMille / 1000; }
};

// Of the node as a whole, for people: copies go by failover/leases/workload_lease.h.
class LeaseHolder {
 public:
  // An older epoch (a coordinator that was replaced) and an answer out of order change nothing.
  void on_granted(std::uint64_t epoch, Instant sent_at, Duration lease) {
    if (epoch < epoch_) return;
    epoch_ = epoch;
    if (lease > Duration::zero() && sent_at + lease > until_) until_ = sent_at + lease;
  }
  [[nodiscard]] bool held(Instant now) const { return now < until_; }
  [[nodiscard]] Instant until() const { return until_; }
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }

 private:
  std::uint64_t epoch_ = 0;
  Instant until_{};
};

}  // namespace muster::failover
