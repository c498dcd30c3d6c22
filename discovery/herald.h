// What does the coordinator tell agents of services, and when?
//
// Core; one for each term. All agents are told the same, so a change is worked out once.
#pragma once

#include <cstdint>
#include <optional>

#include "base/model/cluster_state.h"
#include "base/model/service.h"
#include "base/time.h"
#include "discovery/listing.h"

namespace muster::discovery {

class Herald {
 public:
  explicit Herald(const ClusterState& state);

  // For all who were greeted: what has changed since they were last told; at once after a calm, and
  // then every kServiceNewsEvery at most.
  [[nodiscard]] std::optional<ServiceUpdate> take_news(const ClusterState& state, Instant now);
  [[nodiscard]] Instant deadline() const { return untold_ ? not_before_ : kNever; }

  // For an agent that has registered with a list of this digest: what brings it to where the others
  // are. After an election thousands come at once, nearly all with the list that the term began
  // with: they are spared the whole.
  [[nodiscard]] ServiceUpdate greeting(std::uint64_t digest) const;

 private:
  Listing listing_;
  Services first_;
  std::uint64_t first_digest_ = 0;
  Services told_;
  bool untold_ = false;
  Instant not_before_ = Instant::min();
};

}  // namespace muster::discovery
