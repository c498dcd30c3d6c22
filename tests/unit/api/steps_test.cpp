// Tests the exact text that `muster why` shows for each kind of decision, and how long the steps
// are kept.
#include "api/steps.h"

#include <nlohmann/json.hpp>

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct Steps : failover::StateTest {
  void SetUp() override {
    node("n1");
    node("n2");
  }
  void put_all(const std::vector<CommandBody>& bodies) {
    for (const CommandBody& body : bodies) ASSERT_TRUE(put(body));
  }
  ReportInstances ready(InstanceId instance, Standing standing = Standing::Standby) const {
    return {{{.instance = instance,
              .phase = Phase::Ready,
              .at = wall + 1s,
              .why = {},
              .standing = standing}}};
  }
  static std::string steps_text(const nlohmann::json& steps) {
    std::string text;
    for (const auto& step : steps) {
      text += step["after_ms"].dump() + " " + step["text"].get<std::string>() + "\n";
      for (const auto& ground : step["grounds"]) text += "  " + ground.get<std::string>() + "\n";
    }
    return text;
  }
};

TEST_F(Steps, ListAnExclusiveInstanceThatMovesAfterTheBrakeIsReleased) {
  WorkloadSpec db = spec("db", 1);
  db.exclusive = true;
  put_all({PutWorkload{db}, PlaceInstance{"db", 1, "n1", 0, "room", {"n2: 1 % more reserved"}}});
  put_all({NoteCommit{state.next_event - 1, state.next_event - 1, wall + 7ms},
           NodeSuspected{"n2", "n1 accuses n2"}, NodeSuspected{"n1", "n2 accuses n1"},
           NodeFailed{"n1", "confirmed by n3"}, SetBrake{{"n1"}, "1 of 2 failed"}, ReleaseBrake{},
           PlaceInstance{"db", 1, "n2", 1, "the only one"}});
  EXPECT_EQ(
      steps_text(workload_steps(state, "db", "")),
      "null workload db created, revision 1\n"
      "1000 instance 1 of db on n1 placed: room\n"
      "  n2: 1 % more reserved\n"
      "7 instance 1: a quorum of the masters has committed that\n"
      "2993 n1: n2 accuses n1\n"
      "1000 n1 failed: confirmed by n3\n"
      "1000 the brake is engaged: 1 of 2 failed\n"
      "1000 the brake is released\n"
      "1000 instance 2 of db on n2 placed: the only one\n"
      "0 instance 1 of db on n1 is being stopped: it is exclusive, and instance 2 follows it\n");
}

TEST_F(Steps, ListTheDrainOfAGroupMembersNode) {
  WorkloadSpec db = spec("db", 2);
  db.group.emplace();
  put_all({PutWorkload{db}, PlaceInstance{"db", 1, "n1", 0, "room"}});
  put_all({ready(1),
           Activate{1, "none is active", false, {"instance 2 on n2 is not ready (pending)"}}});
  put_all({ready(1, Standing::Active), MaintainNode{"n1", Maintenance::Draining, 5min},
           StopInstance{1, "n1 is drained"}, ForgetInstance{1, "stopped"},
           NodeFailed{"n1", "nothing of db is there"}});
  EXPECT_EQ(steps_text(workload_steps(state, "db", "1")),
            "null workload db created, revision 1\n"
            "1000 instance 1 of db on n1 placed: room\n"
            "1000 instance 1 of db on n1 is ready\n"
            "1000 instance 1 of db on n1 is to be the active one: none is active\n"
            "  instance 2 on n2 is not ready (pending)\n"
            "1000 instance 1 of db on n1 is active\n"
            "1000 n1 is draining: its work goes elsewhere, and what is left after 5m is stopped\n"
            "1000 instance 1 of db on n1 is being stopped: n1 is drained\n"
            "1000 instance 1 of db on n1 ended: stopped\n");
}

TEST_F(Steps, ListAnAlertAndItsCauses) {
  const AlertRecord alert{{{"alertname", "NodeFailed"}, {"node", "n2"}},
                          {{"summary", "node n2 failed"}, {"description", "nothing ran there"}}};
  put_all({NodeFailed{"n2", "silent"}, AlertFiring{"f", alert}, AlertFiring{"f", alert},
           NodeLeft{"n1"}, AlertResolved{"f"}});
  EXPECT_EQ(steps_text(alert_steps(state, "NodeFailed")),
            "null n2 joined at 10.0.0.1:7947, version \n"
            "1000 n2 failed: silent\n"
            "1000 NodeFailed fires: node n2 failed; nothing ran there\n"
            "3000 NodeFailed is over: node n2 failed\n");
}

TEST_F(Steps, AreKeptForSevenDaysEvenAfterTheirEventsAreDropped) {
  put_all({PutWorkload{spec("web", 1)}});
  wall += 7 * 24h - 1h;
  for (std::size_t i = 0; i < kEventsMax; ++i) put_all({NodeSuspected{"n1", "late"}});
  EXPECT_EQ(workload_steps(state, "web", "").size(), 1U);
  wall += 1h;
  put_all({NodeSuspected{"n1", "late"}});
  EXPECT_EQ(workload_steps(state, "web", "").size(), 0U);
}

}  // namespace
}  // namespace muster::agent
