// Composes the heartbeats of an agent, and keeps what the coordinator's answers say: the node's
// lease, the coordinator's clock, and how much more time a large cluster needs.
//
// A core; owned by Session, which sends the heartbeats.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/model/rpc.h"
#include "base/time.h"
#include "failover/leases/lease.h"
#include "failover/leases/workload_lease.h"

namespace muster::agent {

class Heartbeats {
 public:
  // The coordinator's wall clock and the local one, at the last answer.
  struct Clocks {
    WallTime there{};
    WallTime here{};
  };

  // `usual_interval` and `silence_max` are the values for a small cluster. See SessionOptions.
  Heartbeats(Duration usual_interval, Duration silence_max)
      : usual_interval_(usual_interval), silence_max_(silence_max) {}

  void on_registered(Instant now);
  void on_stream_lost() { clocks_.reset(); }

  // --- the content of heartbeats; a result of true means that one is due at once ---
  void set_vitals(std::uint64_t applied, bool disk_failing);
  void set_wall(const WallAnchor& wall) { wall_ = wall; }
  [[nodiscard]] bool set_health(rpc::NodeHealth health);
  [[nodiscard]] bool want(const failover::WantLease& lease);
  [[nodiscard]] const rpc::NodeHealth& health() const { return health_; }
  [[nodiscard]] bool wants_leases() const { return !wanted_.empty(); }

  [[nodiscard]] rpc::Heartbeat take_next(Instant now);
  [[nodiscard]] std::uint64_t sequence() const { return sequence_; }  // of the last heartbeat
  [[nodiscard]] Duration interval() const;                            // until the next heartbeat

  // --- answers ---
  [[nodiscard]] bool is_valid(const rpc::HeartbeatAck& ack, Instant now) const;
  // Returns true if a heartbeat is due at once. Pre: is_valid().
  [[nodiscard]] bool on_ack(const rpc::HeartbeatAck& ack, Instant now);
  // A large frame is arriving, and answers may be queued behind it.
  void on_progress(Instant now) { last_progress_ = now; }
  [[nodiscard]] bool is_coordinator_silent(Instant now) const;
  [[nodiscard]] Instant last_ack() const { return last_ack_; }
  [[nodiscard]] const failover::LeaseHolder& lease() const { return lease_; }
  [[nodiscard]] const std::optional<Clocks>& clocks() const { return clocks_; }

  // About how long to wait before reconnecting. Zero in a small cluster, or if leases are wanted.
  [[nodiscard]] Duration reconnect_wait() const {
    return wanted_.empty() ? reconnect_wait_ : Duration{0};
  }
  void cancel_reconnect_wait() { reconnect_wait_ = {}; }
  // Added to timeouts, because thousands of agents that give up on a slow master and come back
  // make it slower still.
  [[nodiscard]] Duration busy_allowance() const { return 5 * reconnect_wait(); }

 private:
  Duration usual_interval_;
  Duration silence_max_;
  std::uint64_t sequence_ = 0;
  std::uint64_t applied_ = 0;
  bool disk_failing_ = false;
  WallAnchor wall_;
  rpc::NodeHealth health_;
  std::map<InstanceId, failover::WantLease> wanted_;
  Instant last_ack_{};
  Instant last_progress_{};
  Duration slack_{};           // HeartbeatAck::slack_ms
  Duration silence_slack_{};   // added to `silence_max_`
  Duration reconnect_wait_{};  // HeartbeatAck::reconnect_ms
  std::optional<Clocks> clocks_;
  failover::LeaseHolder lease_;
};

}  // namespace muster::agent
