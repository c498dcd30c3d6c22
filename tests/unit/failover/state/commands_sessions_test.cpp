#include <gtest/gtest.h>

#include "failover/leases/session_timers.h"
#include "failover/state/commands.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct LockSessionsTest : StateTest {
  void SetUp() override { node("n1"); }

  std::string create(SessionSpec spec) {
    const std::string number = std::to_string(++created);
    std::string id = "00000000-0000-0000-0000-" + std::string(12 - number.size(), '0') + number;
    spec.node = "n1";
    EXPECT_TRUE(put(CreateSession{id, std::move(spec)}));
    timers.on_state(state, now);
    return id;
  }
  Result<Outcome> change(KeyVerb verb, const std::string& key, const std::string& session = "") {
    return put(ChangeKey{verb, key, std::make_shared<const std::string>("v"), 0, {}, session});
  }
  // Advances the time, and applies the expiries that are due.
  void pass(Duration time) {
    timers.on_state(state, now);
    now += time;
    while (const auto due = timers.take_due(now)) {
      ASSERT_TRUE(put(*due));
      timers.on_state(state, now);
    }
  }

  int created = 0;
  Instant now{100s};
  SessionTimers timers{state, now};
};

TEST_F(LockSessionsTest, OneSessionHoldsAKeyAtATime) {
  const std::string a = create({});
  const std::string b = create({});
  ASSERT_TRUE(change(KeyVerb::Acquire, "k", a));
  const KeyRecord held = state.kv.at("k");
  EXPECT_TRUE(change(KeyVerb::Acquire, "k", b).error().precondition_failed);
  EXPECT_TRUE(change(KeyVerb::Release, "k", b).error().precondition_failed);
  EXPECT_EQ(change(KeyVerb::Acquire, "k", "nobody").error().code, Code::NotFound);
  EXPECT_TRUE(change(KeyVerb::Acquire, "k", a));
  EXPECT_EQ(state.kv.at("k"), held);
  ASSERT_TRUE(change(KeyVerb::Release, "k", a));
  ASSERT_TRUE(change(KeyVerb::Acquire, "k", b));
  EXPECT_EQ(state.kv.at("k").lock_index, 2U);
  ASSERT_TRUE(put(DestroySession{a}));
  EXPECT_EQ(state.kv.at("k").session, b);
}

TEST_F(LockSessionsTest, NativeKeyWritesKeepLocksAndNativeDeletesDropThem) {
  const std::string id = create({.lock_delay = 5s, .deletes = true});
  for (const char* key : {"a", "b", "c/d"}) ASSERT_TRUE(change(KeyVerb::Acquire, key, id));
  const auto value = std::make_shared<const std::string>("new");
  ASSERT_TRUE(put(PutKey{"a", value}));
  EXPECT_EQ(state.kv.at("a").session, id);
  ASSERT_TRUE(put(DeleteKey{"b"}));
  ASSERT_TRUE(put(DeletePrefix{"c/"}));
  ASSERT_TRUE(put(PutKey{"b", value}));
  ASSERT_TRUE(put(DestroySession{id}));
  EXPECT_EQ(state.kv.size(), 1U);
  EXPECT_EQ(state.kv_bytes, 4U);
  EXPECT_EQ(state.lock_delays.size(), 1U);
  EXPECT_TRUE(state.held_keys.entries.empty());
}

TEST_F(LockSessionsTest, ASessionLastsTwiceItsTtlAndItsKeysWaitForTheLockDelay) {
  const std::string id = create({.ttl = 10s, .lock_delay = 1h});
  const std::string next = create({});
  ASSERT_TRUE(change(KeyVerb::Acquire, "k", id));
  pass(19s);
  ASSERT_TRUE(put(RenewSession{id}));
  pass(20s);
  ASSERT_TRUE(state.sessions.contains(id));
  pass(1s);
  EXPECT_FALSE(state.sessions.contains(id));
  EXPECT_EQ(state.events.rbegin()->kind, "session-expired");
  pass(60s);
  EXPECT_FALSE(change(KeyVerb::Acquire, "k", next));
  pass(2s);
  EXPECT_TRUE(change(KeyVerb::Acquire, "k", next));
  EXPECT_EQ(timers.deadline(), kNever);
}

TEST_F(LockSessionsTest, ARenewalThatIsAppliedBeforeTheExpiryKeepsTheSession) {
  const std::string id = create({.ttl = 10s});
  const auto due = timers.take_due(now + 1min);
  ASSERT_TRUE(due);
  ASSERT_TRUE(put(RenewSession{id}));
  EXPECT_FALSE(put(*due));
  EXPECT_TRUE(state.sessions.contains(id));
}

TEST_F(LockSessionsTest, ALostExpiryIsDueAgain) {
  create({.ttl = 10s});
  ASSERT_TRUE(timers.take_due(now + 30s));
  EXPECT_FALSE(timers.take_due(now + 30s));
  EXPECT_TRUE(timers.take_due(now + 31s));
}

TEST_F(LockSessionsTest, OnlyTheChecksAndTheNodeThatASessionWatchesEndIt) {
  CheckSpec check{.name = "disk"};
  check.probe.kind = ProbeKind::File;
  ASSERT_TRUE(put(PutCheck{check}));
  const std::string checked = create({.service_checks = {"disk"}});
  const std::string watching = create({.node_checks = {"serfHealth"}});
  const std::string plain = create({});
  const std::string timed = create({.ttl = 1h});
  const auto ends = [&](CommandBody body, const std::string& id) {
    const std::size_t before = state.sessions.size();
    EXPECT_TRUE(put(std::move(body)));
    pass(0s);
    return !state.sessions.contains(id) && state.sessions.size() == before - 1;
  };
  const std::uint64_t version = state.checks.at("disk").version;
  EXPECT_TRUE(ends(ChangeChecks{{{"disk", version, CheckState::Failing}}}, checked));
  EXPECT_FALSE(ends(NodeFailed{"n1", "silent"}, watching));
  pass(kFailedNodeGrace - 1s);
  EXPECT_TRUE(state.sessions.contains(watching));
  pass(1s);
  EXPECT_FALSE(state.sessions.contains(watching));
  EXPECT_FALSE(put(CreateSession{watching, {.node = "n1", .node_checks = {"serfHealth"}}}));
  EXPECT_TRUE(ends(ForgetNode{"n1"}, plain));
  EXPECT_TRUE(state.sessions.contains(timed));
}

TEST_F(LockSessionsTest, ASessionFollowsACheckThatIsRegisteredAtItsNode) {
  const std::string id = "service:api 1";
  const auto registration = [&](Health initial) {
    ProbeSpec probe;
    probe.kind = ProbeKind::Heartbeat;
    return RegisterService{
        {"n1", "api 1", "api"},
        {registered_check({.node = "n1", .id = id, .service_id = "api 1", .initial = initial},
                          probe)}};
  };
  const auto ends = [&](CommandBody body) {
    create({.service_checks = {id}});
    pass(0s);
    EXPECT_EQ(state.sessions.size(), 1U);
    EXPECT_TRUE(put(std::move(body)));
    pass(0s);
    return state.sessions.empty();
  };
  ASSERT_TRUE(put(registration(Health::Passing)));
  EXPECT_TRUE(ends(registration(Health::Critical)));
  const CreateSession refused{"ffffffff-0000-0000-0000-000000000000",
                              {.node = "n1", .service_checks = {id}}};
  EXPECT_EQ(put(refused).error().text, "Check 'service:api 1' is in critical state");
  const std::string name = registered_check_name("n1", id);
  ASSERT_TRUE(put(ChangeChecks{{{name, state.checks.at(name).version, CheckState::Warning}}}));
  EXPECT_TRUE(ends(DeregisterService{"n1", "api 1"}));
}

TEST_F(LockSessionsTest, TheMaximumNumberOfSessionsCanExpireAtOnce) {
  for (std::size_t i = 0; i < kLockSessionsMax; ++i) create({.ttl = 10s});
  const CreateSession more{"ffffffff-0000-0000-0000-000000000000", {.node = "n1"}};
  EXPECT_EQ(put(more).error().code, Code::Exhausted);
  pass(21s);
  EXPECT_TRUE(state.sessions.empty());
}

}  // namespace
}  // namespace muster::failover
