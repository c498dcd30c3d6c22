// The service commands of state version 8 in the golden log (see golden_log.h). Commands may only
// be added.
#pragma once

#include <vector>

#include "base/model/command.h"

namespace muster::golden {

inline std::vector<CommandBody> service_examples() {
  NodeInfo node;
  node.name = "r1";
  node.state_version = 8;
  node.router_metrics = {"10.0.0.7", 8405};
  WorkloadSpec front;
  front.name = "front";
  front.command = {"/usr/bin/front"};
  front.auto_port = true;
  front.uses = {"store"};
  front.service = ServiceSpec{"site",
                              20,
                              Balance::IpHash,
                              true,
                              443,
                              {{"shop.example", "/api"}},
                              HttpVersion::Http2,
                              std::chrono::seconds(10)};
  WorkloadSpec canary = front;
  canary.name = "canary";
  WorkloadSpec store;
  store.name = "store";
  store.replicas = 0;
  store.external = {{"10.0.0.50", 5432}};
  store.service = front.service;
  std::vector<CommandBody> all{NodeUp{node}, PutWorkload{front}, PutWorkload{canary},
                               PlaceInstance{"front", 1, "r1", 0, "the only one", {}, 20001},
                               PutWorkload{store}};  // refused: same service, other port
  store.service->name.clear();
  all.emplace_back(PutWorkload{store});  // refused: another service has the route
  store.service->routes.clear();
  all.emplace_back(PutWorkload{store});
  return all;
}

}  // namespace muster::golden
