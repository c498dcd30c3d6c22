// The commands of state version 11 in the golden log (see golden_log.h). They use a small range of
// service IPs.
#pragma once

#include <string>
#include <vector>

#include "base/model/command.h"

namespace muster::golden {

inline std::vector<CommandBody> limit_examples() {
  NodeInfo node;
  node.name = "ranged";
  node.state_version = kRelease0_10;
  node.service_ips = 4;
  const auto served = [](const std::string& name) {
    WorkloadSpec spec;
    spec.name = name;
    spec.command = {"/usr/bin/serve", name};
    spec.env = {{"MODE", "live"}};
    spec.auto_port = true;
    spec.service.emplace().address = true;
    return PutWorkload{spec};
  };
  return {NodeUp{node},
          served("first"),
          PlaceInstance{"first", 1, "ranged", 0, "the only one", {}, 20001},
          StopWorkload{"first"},
          served("second"),
          served("first"),
          StopWorkload{"second"},
          served("third")};
}

}  // namespace muster::golden
