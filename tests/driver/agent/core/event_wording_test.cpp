// Tests that the wording of an event affects only the text that people read.
#include "alerting/rules.h"
#include "base/model/legacy_texts.h"
#include "base/wire/protobuf_codec.h"
#include "failover/state/failovers.h"
#include "tests/driver/failover/state/golden_examples.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct EventWordingTest : StateTest {
  // The coordinator's node fails, and its instance is replaced.
  void SetUp() override {
    for (const char* name : {"n1", "n2", "n3"}) node(name);
    ASSERT_TRUE(put(CoordinatorElected{"n1", 1, ""}));
    ASSERT_TRUE(put(PutWorkload{spec("web", 3)}));
    settle();
    ASSERT_TRUE(put(CoordinatorElected{"n2", 2, "silence"}));
    ASSERT_TRUE(put(NodeFailed{"n1", "silence"}));
    step();
    agents_obey();
  }

  // Returns a copy of the state in which all events have the same misleading text.
  [[nodiscard]] ClusterState reworded() const {
    ClusterState other = state;
    other.events.clear();
    other.decisions.clear();
    const auto reword = [](EventRecord event) {
      event.stored_text = "x, after n9 (asked ); replaces instance 99 of y on z";
      return event;
    };
    for (const EventRecord& event : state.events) other.events.push_back(reword(event));
    for (const Decision& decision : state.decisions)
      other.decisions.push_back({reword(decision.event), decision.workload, decision.grounds});
    return other;
  }
};

TEST_F(EventWordingTest, TheStoredStateHasNoTextOfAnEvent) {
  const std::string bytes = protobuf_codec().encode_state(state);
  ASSERT_GT(state.events.size(), 10U);
  for (const EventRecord& event : state.events)
    EXPECT_EQ(bytes.find(event.text()), std::string::npos) << event.text();
  EXPECT_EQ(protobuf_codec().decode_state(bytes).value(), state);
}

TEST_F(EventWordingTest, AlertsAreTheSame) {
  const auto alerts = [&](const ClusterState& of) {
    std::vector<std::pair<AlertTexts, AlertTexts>> all;
    for (const auto& alert : alerting::evaluate(of, wall, {}))
      all.emplace_back(alert.labels, alert.annotations);
    return all;
  };
  ASSERT_EQ(alerts(state).size(), 2U) << "CoordinatorChanged and NodeFailed";
  EXPECT_EQ(alerts(reworded()), alerts(state));
}

TEST_F(EventWordingTest, FailoversAreTheSame) {
  const ClusterState other = reworded();
  const Failover failover = failovers(other, "", 10).at(0);
  ASSERT_NE(failover.elected, nullptr);
  EXPECT_EQ(failover.elected->event.node(), "n2");
  ASSERT_EQ(failover.takeovers.size(), 1U);
  ASSERT_NE(failover.takeovers[0].ready, nullptr);
  EXPECT_EQ(failover.takeovers[0].ready->event.instance(), 4U);
}

TEST(EventWording, EachEventOfTheGoldenExamplesHasAMessage) {
  ClusterState state;
  state.version = kStateVersion;
  std::uint64_t index = 0;
  const golden::Examples examples;
  for (const Command& command : examples.all()) static_cast<void>(apply(state, ++index, command));
  ASSERT_GT(state.events.size(), 100U);
  for (const EventRecord& event : state.events) {
    EXPECT_NE(message_for(event_messages(), event.kind, event.stored_fields), nullptr)
        << event.text();
    if (event.kind.starts_with("check-")) continue;  // older masters stored no text for these
    if (event.kind == "session-expired") continue;
    if (event.kind == "service-registered" || event.kind == "service-deregistered") continue;
    EXPECT_NE(message_for(frozen_event_messages(), event.kind, event.stored_fields), nullptr)
        << event.text();
  }
}

}  // namespace
}  // namespace muster::failover
