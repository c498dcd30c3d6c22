#include "tests/unit/failover/state/configured_fixture.h"

namespace muster::failover {
namespace {

struct ConfigSetCommands : ConfiguredTest {
  // Returns the config set version that is assigned to each wanted instance.
  std::string versions() {
    std::string all;
    for (const InstanceId id : copies("app")) {
      for (const rpc::Assignment& one : assignments_for(state, node_of(id))) {
        if (one.instance == id) all += std::to_string(one.pins.front().version);
      }
    }
    return all;
  }
};

TEST_F(ConfigSetCommands, ContentsAreStoredOnceAndDeletedWithTheirLastVersion) {
  for (const char* name : {"a", "b"}) ASSERT_TRUE(set(name, "same"));
  EXPECT_EQ(state.config_bytes, 4U);
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(set("a", std::to_string(i)));
  EXPECT_EQ(state.sets.at("a").versions.front().version, 2U);
  ASSERT_TRUE(put(DeleteConfig{"b"}));
  EXPECT_EQ(state.config_bytes, 10U);
  ASSERT_TRUE(put(DeleteConfig{"a"}));
  EXPECT_EQ(state.config_bytes, 0U);
  EXPECT_TRUE(state.contents.empty());
}

TEST_F(ConfigSetCommands, AnOldInstanceKeepsTheVersionsOfItsOwnRevision) {
  ASSERT_TRUE(set("app", "one"));
  run(2, Reaction::Restart);
  ASSERT_TRUE(set("app", "two"));
  step();
  EXPECT_EQ(versions(), "112");
  agents_obey();
  roll_out("app", 2);
  EXPECT_EQ(versions(), "22");
}

TEST_F(ConfigSetCommands, InstancesThatKeepRunningGetANewVersionOneAtATime) {
  ASSERT_TRUE(set("app", "one"));
  run(3, Reaction::None);
  ASSERT_TRUE(set("app", "two"));
  for (const char* expected : {"211", "221", "222"}) {
    std::vector<GrantTurn> turns;
    for (int round = 0; round < 5 && turns.empty(); ++round, wall += 10s)
      turns = only<GrantTurn>(step());
    ASSERT_EQ(turns.size(), 1U);
    const InstanceId next = turns.front().instance;
    EXPECT_TRUE(only<GrantTurn>(plan(state, wall).commands).empty());
    EXPECT_EQ(versions(), expected);
    InstanceStatus status = placement(next).status;
    status.files.turn = placement(next).turn;
    ASSERT_TRUE(put(ReportInstances{{status}}));
  }
}

TEST_F(ConfigSetCommands, ASecretInATemplateCountsAsUsedAndANewValueCreatesARevision) {
  ASSERT_TRUE(secret("db", "one"));
  ASSERT_TRUE(set("app", "text", {.secrets = {"db"}}));
  run(1, Reaction::Restart);
  EXPECT_EQ(put(DeleteSecret{"db"}).error().code, Code::Conflict);
  ASSERT_TRUE(secret("db", "two"));
  EXPECT_EQ(state.workloads.at("app").revision, 2U);
}

TEST_F(ConfigSetCommands, TheNumberOfSecretsOfAWorkloadIsLimited) {
  TemplateNames many;
  for (int i = 1000; i < 1256; ++i) many.secrets.push_back(std::to_string(i));
  ASSERT_TRUE(set("app", "many", many));
  WorkloadSpec app = spec("app", 1);
  app.files = {{"a", {FileSource::Template, "app/conf"}}, {"b", {FileSource::Template, "b/conf"}}};
  EXPECT_TRUE(put(PutWorkload{app}).value().text.ends_with("until there is a set b"));
  EXPECT_EQ(set("b", "one more", {.secrets = {"db"}}).error().code, Code::InvalidArgument);
  app.secret_env["DSN"] = "db";
  EXPECT_EQ(put(PutWorkload{app}).error().code, Code::InvalidArgument);
}

TEST_F(ConfigSetCommands, AStepOfAnEarlierAttemptIsRefusedAndAFailedVersionNeverCountsAsGood) {
  node("n1");
  ASSERT_TRUE(set("agents", "one"));
  const std::uint64_t first = state.rollout.attempt;
  ASSERT_TRUE(put(StepConfig{first, Stage::Canary, {"n1"}}));
  ASSERT_TRUE(put(StepConfig{first, Stage::Done}));
  for (const char* text : {"two", "three"}) ASSERT_TRUE(set("agents", text));
  EXPECT_FALSE(put(StepConfig{first, Stage::Reverted}));
  ASSERT_TRUE(put(StepConfig{state.rollout.attempt, Stage::Reverted}));
  EXPECT_EQ(state.rollout.good(), 1U);
  ASSERT_TRUE(put(PutConfig{.name = "agents", .like = 0}));
  EXPECT_EQ(state.sets.at("agents").versions.back().comment, "as version 1");
}

}  // namespace
}  // namespace muster::failover
