// Tests the log lines of a Node that is not a master, and the node or instance to which each line
// refers.
#include "tests/unit/agent/core/node/agent_fixture.h"

namespace muster::agent {
namespace {

using Notices = AgentTest;

TEST_F(Notices, ALineAboutTheCoordinatorNamesItsNode) {
  EXPECT_EQ(lines.back().text, "registered with coordinator n1");
  EXPECT_EQ(lines.back().about.node, "n1");
  inject(StreamClosed{stream, "reset"});
  EXPECT_EQ(lines.back().text, "lost coordinator n1: reset");
  EXPECT_EQ(lines.back().about.node, "n1");
}

TEST_F(Notices, ALineAboutAnInstanceNamesItsWorkload) {
  assign_web();
  inject(InstanceSaved{7, {}});
  inject(ProcessStarted{7, 1, 42, 5});
  EXPECT_EQ(lines.back().text, "instance 7 of web is ready, pid 42");
  EXPECT_EQ(lines.back().about.workload, "web");
  EXPECT_EQ(lines.back().about.instance, 7U);
  EXPECT_EQ(lines.back().about.node, "");
  inject(FrameArrived{stream, rpc::Assignments{1, {}}});
  inject(ProcessExited{7, 42, false, "signal 15"});
  EXPECT_TRUE(node->supervisor().instances().empty()) << "nothing is kept of it, and yet:";
  EXPECT_TRUE(lines.back().text.starts_with("instance 7 of web is stopped")) << lines.back().text;
}

TEST_F(Notices, AnInstanceThatFailsIsAWarning) {
  assign_web();
  inject(InstanceSaved{7, {}});
  inject(ProcessStarted{7, 1, 42, 5});
  EXPECT_EQ(lines.back().level, Level::Info);
  inject(ProcessExited{7, 42, true, "exit 1"});
  EXPECT_EQ(lines.back().text, "instance 7 of web is backoff: exit 1, next start after 10s");
  EXPECT_EQ(lines.back().level, Level::Warning);
}

TEST_F(Notices, AnInstanceThatIsNoLongerReadyIsAWarning) {
  rpc::Assignments assignments{1, {{}}};
  assignments.items[0].instance = 7;
  assignments.items[0].spec.name = "web";
  assignments.items[0].spec.readiness.emplace().failure_threshold = 1;
  inject(FrameArrived{stream, assignments});
  inject(InstanceSaved{7, {}});
  inject(ProcessStarted{7, 1, 42, 5});
  inject(Tick{});
  inject(ProbeEnded{7, health::ProbeRole::Readiness, 1, health::CheckResult::Passed, ""});
  EXPECT_EQ(lines.back().text, "instance 7 of web is ready, pid 42");
  EXPECT_EQ(lines.back().level, Level::Info) << "nor was it a warning that it was not ready before";
  now += 10s;
  inject(Tick{});
  inject(ProbeEnded{7, health::ProbeRole::Readiness, 2, health::CheckResult::Failed, "HTTP 503"});
  EXPECT_EQ(lines.back().text, "instance 7 of web is running, pid 42: not ready: HTTP 503");
  EXPECT_EQ(lines.back().level, Level::Warning);
}

TEST_F(Notices, ALineAboutAFailedSaveNamesTheWorkloadToo) {
  assign_web();
  lines.clear();
  inject(InstanceSaved{7, fail(Code::Internal, "disk full")});
  ASSERT_FALSE(lines.empty());
  EXPECT_EQ(lines[0].text, "instance 7 of web cannot be saved, nothing new is started: disk full");
  EXPECT_EQ(lines[0].about.workload, "web");
}

}  // namespace
}  // namespace muster::agent
