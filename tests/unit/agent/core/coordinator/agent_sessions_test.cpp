// Tests the classes that Coordinator is composed of, without a Coordinator.
#include "agent/core/coordinator/agent_sessions.h"

#include <gtest/gtest.h>

#include "agent/core/coordinator/agent_updates.h"
#include "agent/core/coordinator/failure_verdicts.h"
#include "failover/state/commands.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct AgentSessionsTest : testing::Test {
  void SetUp() override {
    sessions.begin(1, now);
    verdicts.begin(now);
  }
  void connect(StreamId stream, const std::string& host) {
    rpc::Register registration;
    registration.info.name = "n2";
    registration.info.rpc = {host, 7947};
    sessions.on_agent(stream, "n2", now);
    sessions.on_register(stream, registration, now);
  }
  void see(gossip::MemberState as) {
    sightings["n2"] = {as, "evidence", {"10.0.0.2", 7947}};
    verdicts.on_sighting("n2", sightings["n2"]);
  }
  // Registers n2 on stream 2, and admits it into the state.
  void admit() {
    see(gossip::MemberState::Alive);
    connect(2, "10.0.0.2");
    const failover::LeaseTable leases(state, now);
    CommandBatch batch(state, {}, kStateVersion, leases, now);
    ASSERT_EQ(sessions.add_registrations(batch, 1), std::vector<StreamId>{2});
    state = batch.scratch();
    sessions.on_batch_done(1, false);
  }
  template <class Frame>
  std::ptrdiff_t take_sent() {
    return std::ranges::count_if(std::exchange(effects, {}), [](const CoordinatorEffect& effect) {
      const auto* send = get_if<SendFrame>(&effect);
      return send != nullptr && holds_alternative<Frame>(send->frame);
    });
  }

  Instant now{100s};
  ClusterState state;
  CoordinatorOptions options;
  Sightings sightings;
  CoordinatorEffects effects;
  std::vector<StreamId> closed;
  AgentSessions sessions{
      options,
      "n1",
      sightings,
      effects,
      {[](auto&&...) {},
       [this](StreamId stream, const NodeName& /*node*/) { closed.push_back(stream); }}};
  FailureVerdicts verdicts{options, "n1", sightings, sessions};
  Witnesses witnesses{options, "n1", sightings, sessions, effects};
};

TEST_F(AgentSessionsTest, ANewStreamOfTheSameAgentReplacesTheOldOne) {
  admit();
  connect(4, "10.0.0.2");
  EXPECT_EQ(sessions.stream_of("n2"), 4U);
  EXPECT_EQ(closed, std::vector<StreamId>{2});
}

TEST_F(AgentSessionsTest, ADuplicateNameIsRefusedOnceItsHolderSendsAHeartbeat) {
  admit();
  connect(4, "10.0.0.9");
  EXPECT_TRUE(closed.empty());
  sessions.on_heartbeat(2, {}, now + 1s);
  EXPECT_EQ(sessions.stream_of("n2"), 2U);
  EXPECT_EQ(closed, std::vector<StreamId>{4});
}

TEST_F(AgentSessionsTest, AFailureVerdictWaitsWhileHeartbeatsContradictIt) {
  admit();
  sessions.on_heartbeat(2, {}, now);
  see(gossip::MemberState::Failed);
  EXPECT_TRUE(verdicts.take_verdicts(state, witnesses, now).empty());
  ASSERT_TRUE(verdicts.tick(state, {}, now + 1s));
  const std::vector<CommandBody> decided = verdicts.take_verdicts(state, witnesses, now + 1s);
  EXPECT_EQ(decided, (std::vector<CommandBody>{NodeFailed{"n2", "evidence"}}));
}

TEST_F(AgentSessionsTest, ANodeWithoutAStreamIsCutOffAfterAWhile) {
  admit();
  sessions.on_closed(2);
  EXPECT_TRUE(verdicts.take_cut_offs(state, now).empty());
  EXPECT_EQ(verdicts.unheard(), std::set<NodeName>{"n2"});
  EXPECT_EQ(verdicts.take_cut_offs(state, now + options.unheard_max),
            (std::vector<CommandBody>{NodeCutOff{"n2", true}}));
}

TEST_F(AgentSessionsTest, AssignmentsAreSentOnceForEachAdmission) {
  admit();
  const failover::Sampling sampling;
  AgentUpdates updates(options, "n1", sessions, sampling, effects);
  updates.on_admitting(2);
  for (const int expected : {1, 0}) {
    updates.push_assignments(state);
    EXPECT_EQ(take_sent<rpc::Assignments>(), expected);
  }
  updates.on_admitting(2);
  updates.push_assignments(state);
  EXPECT_EQ(take_sent<rpc::Assignments>(), 1);
}

}  // namespace
}  // namespace muster::agent
