// The failover commands of state version 6 in the golden log (see golden_log.h). Commands may only
// be added.
#pragma once

#include <vector>

#include "base/model/command.h"

namespace muster::golden {

// These commands follow a log that has placed kPlacedBefore instances.
inline std::vector<CommandBody> failover_examples() {
  constexpr InstanceId kPlacedBefore = 6;
  constexpr InstanceId kFirst = kPlacedBefore + 1;
  std::vector<CommandBody> all;
  for (const char* name : {"f1", "f2"}) {
    NodeInfo node;
    node.name = name;
    node.state_version = 6;
    node.fencers = {"keeper"};
    node.volumes = {{"data", "/srv/data"}};
    all.emplace_back(NodeUp{node});
  }
  WorkloadSpec db;
  db.name = "db";
  db.command = {"/bin/db"};
  db.replicas = 2;
  db.group = GroupSpec{1, {"up"}, {"down"}, {"well"}, std::chrono::seconds(9), "f1", false};
  db.floating_address = {"10.0.0.50/24", "eth0"};
  db.host_volumes = {"data"};
  WorkloadSpec lone;
  lone.name = "lone";
  lone.command = {"/bin/lone"};
  lone.exclusive = true;
  lone.lease = std::chrono::seconds(5);
  lone.priority = 7;
  lone.strategy = Strategy::Binpack;
  lone.affinity = {{"workload", true, "db"}};
  lone.anti_affinity = {"shop"};
  lone.after = {"db"};
  WorkloadSpec rival = lone;
  rival.name = "rival";
  rival.floating_address = db.floating_address;
  const auto report = [](InstanceId instance, Standing standing) {
    return ReportInstances{
        {{.instance = instance, .phase = Phase::Ready, .why = {}, .standing = standing}}};
  };
  all.insert(
      all.end(),
      {PutWorkload{db},
       PutWorkload{lone},
       PutWorkload{rival},
       PlaceInstance{"db", 1, "f1", 0, "room", {"f2: ranked lower"}},
       PlaceInstance{"db", 1, "f2", 0, "room"},
       PlaceInstance{"lone", 1, "f1", 0, "room"},
       NoteCommit{1, 1'000'000, WallTime(std::chrono::hours(500'002))},
       report(kFirst, Standing::Standby),
       report(kFirst + 1, Standing::Standby),
       Activate{kFirst + 1, "none is active"},
       report(kFirst + 1, Standing::Unfit),
       SwitchOver{"db", "f1"},
       report(kFirst, Standing::Active),
       SwitchOver{"lone", "f1"},
       NodeFailed{"f1", "silent"},
       SetBrake{{"f1"}, "too many"},
       ReleaseBrake{"it is so"},
       ReleaseBrake{},
       Activate{kFirst + 1, "lost", true, {"none other"}},
       PlaceInstance{"lone", 1, "f2", kFirst + 2, "room"},
       AlertFiring{"f6",
                   {{{"alertname", "NodeFailed"}, {"node", "f1"}}, {{"summary", "f1 failed"}}}},
       AlertResolved{"f6"},
       Acknowledge{"db", ""},
       Acknowledge{"", "f1"},
       MaintainNode{"f2", Maintenance::Draining, std::chrono::minutes(5)},
       MaintainNode{"f1", Maintenance::Cordoned},
       MaintainNode{"f1", Maintenance::None},
       ManageWorkload{"lone", false},
       ManageWorkload{"nothing", true}});
  return all;
}

}  // namespace muster::golden
