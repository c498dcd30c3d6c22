// Prepares the starts that the coordinator asks about (rpc::StartChecks).
//
// A core; owned by Node. A check that has failed is repeated for as long as it is asked for.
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
  [[nodiscard]] std::vector<RunPreflight> take_due(const configuration::ConfigCache& stock,
                                                 const NodeInfo& node, Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<rpc::PreflightResult> results() const;

 private:
  struct Entry {
    rpc::Preflight asked;
    Instant due = kNever;
    std::optional<rpc::PreflightResult> result{};
  };
  std::map<std::string, Entry> checks_;  // by workload
};

}  // namespace muster::agent
