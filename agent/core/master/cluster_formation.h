// Decides whether a founding master with an empty disk forms a new cluster or joins an existing
// one.
//
// A core; owned by Master until it has decided. Such a master may be new, or may have lost a log
// with its votes and acknowledged entries. So it asks the other founders first.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "agent/core/master/master_links.h"
#include "agent/core/master/master_options.h"

namespace muster::agent {

class ClusterFormation {
 public:
  enum class Verdict {
    Wait,
    Found,  // start the Raft engine as one of the founders
    Join,   // the cluster exists without this master, which joins like any later master
  };

  // `founders` includes this master. `cluster_id` is from the data directory, and may be empty.
  ClusterFormation(NodeName self, std::size_t founders, std::string cluster_id, MasterLinks& links,
                   Emit emit)
      : self_(std::move(self)),
        founders_(founders),
        cluster_id_(std::move(cluster_id)),
        links_(links),
        emit_(std::move(emit)) {}

  [[nodiscard]] Verdict tick(Instant now);
  [[nodiscard]] Verdict on(const LinkAnswered& answered, Instant now);
  [[nodiscard]] Verdict on(const LinkRefused& refused);
  [[nodiscard]] Instant deadline() const { return greet_at_; }

 private:
  void note_log(const NodeName& master, const rpc::HelloReply& reply);
  [[nodiscard]] bool is_without_us(const rpc::HelloReply& reply) const;
  void explain_waiting(const NodeName& master, const rpc::HelloReply& reply);

  NodeName self_;
  std::size_t founders_;
  std::string cluster_id_;
  MasterLinks& links_;
  Emit emit_;
  std::set<NodeName> blank_;  // founders that know of no cluster either
  std::set<NodeName> logs_;   // founders that have a log
  bool waits_for_coordinator_ = false;
  Instant greet_at_{};
  Instant found_at_ = kNever;  // when to form the cluster without the missing founders
};

}  // namespace muster::agent
