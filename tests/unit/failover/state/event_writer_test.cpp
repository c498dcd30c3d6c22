#include "failover/state/event_writer.h"

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct EventWriterTest : StateTest {
  void start(std::uint32_t version) {
    rules = version;
    node("n1");
    ASSERT_TRUE(put(PutWorkload{spec("web", 2)}));
    settle();
  }
  // Instance 1 exits and is started again.
  void crash(std::uint32_t restarts) {
    for (const Phase phase : {Phase::Backoff, Phase::Starting, Phase::Ready}) {
      InstanceStatus status = placement(1).status;
      status.phase = phase;
      status.restarts = restarts;
      status.at = wall;
      status.why = phase == Phase::Backoff ? "exit " + std::to_string(restarts) : "";
      ASSERT_TRUE(put(ReportInstances{{status}}));
    }
  }
  std::vector<EventRecord> of_kind(const std::string& kind) const {
    std::vector<EventRecord> found;
    std::ranges::copy_if(state.events, std::back_inserter(found),
                         [&](const EventRecord& event) { return event.kind == kind; });
    return found;
  }
};

TEST_F(EventWriterTest, StoresFieldsAndNoSentence) {
  start(kRelease0_10);
  crash(1);
  const EventRecord event = of_kind("instance-backoff").at(0);
  EXPECT_EQ(event.stored_text, "");
  EXPECT_EQ(std::tuple(event.instance(), event.workload(), event.node(), event.reason()),
            std::tuple(1U, "web", "n1", "exit 1"));
}

TEST_F(EventWriterTest, StoresTheSentenceWhileAnOlderMasterReadsIt) {
  start(kRelease0_9);
  for (std::uint32_t restarts = 1; restarts <= 10; ++restarts) crash(restarts);
  ASSERT_EQ(of_kind("instance-backoff").size(), 10U) << "that master folds nothing";
  const EventRecord event = of_kind("instance-backoff").at(0);
  EXPECT_EQ(event.stored_text, "instance 1 of web on n1 is backoff: exit 1");
  EXPECT_TRUE(event.stored_fields.empty());
}

TEST_F(EventWriterTest, ACrashLoopEvictsNoOtherEvents) {
  start(kRelease0_10);
  for (std::uint32_t restarts = 1; restarts < kRestartsUntilFolded; ++restarts) crash(restarts);
  EXPECT_EQ(of_kind("instance-backoff").size(), kRestartsUntilFolded - 1);
  const std::size_t decisions = state.decisions.size();
  for (std::uint32_t restarts = kRestartsUntilFolded; restarts <= 400; ++restarts) crash(restarts);
  EXPECT_EQ(of_kind("node-up").size(), 1U);
  EXPECT_EQ(of_kind("instance-ready").size(), 2U) << "one of each instance";
  ASSERT_EQ(of_kind("instance-backoff").size(), 1U);
  EXPECT_EQ(of_kind("instance-backoff")[0].number("repeats"), 400U);
  EXPECT_EQ(of_kind("instance-backoff")[0].reason(), "exit 400");
  EXPECT_EQ(state.decisions.size(), decisions);
}

TEST_F(EventWriterTest, AFoldedEventEvictsNothingFromAFullList) {
  start(kRelease0_10);
  for (std::size_t i = 0; i < kEventsMax; ++i) ASSERT_TRUE(put(NodeSuspected{"n1", "silent"}));
  crash(kRestartsUntilFolded);
  const std::uint64_t oldest = state.events.front().sequence;
  crash(kRestartsUntilFolded + 1);
  EXPECT_EQ(state.events.front().sequence, oldest);
}

TEST_F(EventWriterTest, RestartsThatAreFarApartStaySeparate) {
  start(kRelease0_10);
  crash(20);
  wall += kFoldedWithin + 1min;
  crash(21);
  EXPECT_EQ(of_kind("instance-backoff").size(), 2U);
}

}  // namespace
}  // namespace muster::failover
