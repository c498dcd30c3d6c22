// Tracks which agents' heartbeats are overdue, and which agents were heard most recently.
//
// A core. A busy coordinator reads heartbeats late, so it cannot use its own clock for this.
// Instead, a heartbeat is overdue once the coordinator has read other heartbeats that arrived well
// after it was due. Each arrival time is estimated from the sender's clock.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "base/model/rpc.h"

namespace muster::agent {

class HeartbeatOrder {
 public:
  using Due = std::set<std::pair<Instant, StreamId>>;

  void on_heartbeat(StreamId stream, const rpc::Heartbeat& beat, Instant now);
  void on_closed(StreamId stream);
  // Returns each overdue stream only once, until it sends another heartbeat.
  [[nodiscard]] std::vector<StreamId> take_overdue(Duration grace);
  // The streams that are not overdue, sorted by when their next heartbeat is due.
  [[nodiscard]] const Due& due() const { return due_; }

 private:
  struct Last {
    Duration sent{};  // by the agent's clock
    Instant arrived{};
    Instant read{};
    Instant next_due{};
  };
  std::map<StreamId, Last> last_;
  Due due_;
  Instant read_up_to_{};  // all heartbeats that arrived before this time have been read
};

}  // namespace muster::agent
