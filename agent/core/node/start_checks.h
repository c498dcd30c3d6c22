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

class StartChecks {
 public:
  void on_asked(const rpc::StartChecks& asked, Instant now);
  void on_ended(const rpc::StartChecked& result, Instant now);
  [[nodiscard]] std::vector<CheckStart> take_due(const configuration::Stock& stock,
                                                 const NodeInfo& node, Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<rpc::StartChecked> results() const;

 private:
  struct Check {
    rpc::StartCheck asked;
    Instant due = kNever;
    std::optional<rpc::StartChecked> result{};
  };
  std::map<std::string, Check> checks_;  // by workload
};

}  // namespace muster::agent
