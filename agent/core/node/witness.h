// Pings other nodes for the coordinator, and reports which of them were reached.
//
// A core; owned by Membership. agent/core/coordinator/witnesses.h sends the requests and decides. A
// ping has the timeout of a membership probe, which is longer while this node or the cluster is
// overloaded.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/model/rpc.h"
#include "health/membership/swim.h"

namespace muster::agent {

class Witness {
 public:
  // Pre: `swim` outlives this object.
  explicit Witness(health::Swim& swim) : swim_(swim) {}

  void on_request(const rpc::WitnessRequest& request, Instant now);
  void on_heard(const NodeName& node);  // call for any gossip packet from the node
  // Counts the node as reached. A stalled agent answers nothing, but its kernel still accepts
  // connections.
  void on_connected(std::uint32_t sequence);
  void on_coordinator_lost();

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<rpc::WitnessReport> take_reports() {
    return std::exchange(reports_, {});
  }

 private:
  struct Job {
    rpc::WitnessReport report;
    std::map<std::uint32_t, NodeName> unanswered;  // by the ping's sequence number
    Instant ends{};
    Duration lateness_max{};
  };
  template <class Matches>
  void note_reached(const Matches& matches);

  health::Swim& swim_;
  std::vector<Job> jobs_;
  std::vector<rpc::WitnessReport> reports_;
};

}  // namespace muster::agent
