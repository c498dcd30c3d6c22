// Runs the preflights that the coordinator requests (rpc::Preflights). A preflight prepares a
// workload's start on this node, and finds out whether the start can succeed.
//
// A core; owned by OwnHealth. A failed preflight is repeated for as long as it is requested.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/effects.h"
#include "base/model/rpc.h"

namespace muster::agent {

class Preflights {
 public:
  void on_asked(const rpc::Preflights& asked, Instant now);
  void on_ended(const rpc::PreflightResult& result, Instant now);
  [[nodiscard]] std::vector<RunPreflight> take_due(const configuration::ConfigCache& cache,
                                                   const NodeInfo& node, Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<rpc::PreflightResult> results() const;

 private:
  struct Entry {
    rpc::Preflight asked;
    Instant due = kNever;
    std::optional<rpc::PreflightResult> result{};
  };
  std::map<std::string, Entry> entries_;  // by workload
};

}  // namespace muster::agent
