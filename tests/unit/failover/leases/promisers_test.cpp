#include "failover/leases/promisers.h"

#include <gtest/gtest.h>

#include "failover/consensus/found_anew.h"
#include "failover/reconcile.h"
#include "failover/removal.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

using Fence = HolderFence::Kind;
using Ids = std::vector<InstanceId>;

// Instance 1 on n1 is active. To stay active without a coordinator, it needs the promise of
// instance 2 on n2 not to take over.
struct PromisersTest : StateTest {
  void SetUp() override {
    state.version = kStateVersion;
    WorkloadSpec db = spec("db", 2);
    db.group.emplace();
    for (const char* name : {"n1", "n2", "n3"}) {
      node(name);
      state.nodes[name].info.state_version = kStateVersion;
    }
    ASSERT_TRUE(put(PutWorkload{db}));
    for (const char* name : {"n1", "n2"}) place(name);
    ASSERT_TRUE(put(Activate{1, "first"}));
    update();
    state.placements[1].status.newest_peer = 2;
    confirm();
  }
  void place(const NodeName& name) { ASSERT_TRUE(put(PlaceInstance{"db", 1, name, 0, "room"})); }
  [[nodiscard]] const Placement& holder() const { return state.placements.at(1); }
  void update() {
    const auto is_gone = [this](const NodeName&, InstanceId id) { return gone.contains(id); };
    const auto next = next_promisers(state, holder(), placements_of(state, "db"), is_gone);
    ASSERT_TRUE(put(SetPromisers{1, holder().token, next}));
  }
  void confirm() {
    state.placements[1].status.peer_list = assignment_of(state, holder())->peer_list;
    update();
  }
  [[nodiscard]] Ids asked() const {
    Ids ids;
    for (const auto assignment = assignment_of(state, holder());
         const auto& peer : assignment->peers)
      ids.push_back(peer.instance);
    return ids;
  }
  [[nodiscard]] Fence fence_for(InstanceId successor) const {
    return fence_of(state, holder(), state.placements.at(successor), placements_of(state, "db"))
        .kind;
  }
  void lose_both() {
    for (const char* name : {"n1", "n2"}) ASSERT_TRUE(put(NodeFailed{name, "silent"}));
    place("n3");
    update();
  }

  std::set<InstanceId> gone;
};

TEST_F(PromisersTest, AForgottenStandbyProvesNothing) {
  lose_both();
  ASSERT_TRUE(put(ForgetNode{"n2"}));
  ASSERT_TRUE(put(ForgetInstance{2, "its node left"}));
  update();
  EXPECT_TRUE(may_stay_active(holder()));
  EXPECT_EQ(fence_for(3), Fence::None);
}

TEST_F(PromisersTest, AnAgentsReportOutlivesTheInstancesRecord) {
  lose_both();
  ASSERT_TRUE(put(ForgetInstance{2, "its node is back and does not run it"}));
  gone = {2};
  update();
  gone.clear();
  update();
  EXPECT_EQ(fence_for(3), Fence::Withheld);
}

TEST_F(PromisersTest, ALostStandbyLeavesWhenTheHolderHasConfirmedItsReplacement) {
  ASSERT_TRUE(put(NodeFailed{"n2", "silent"}));
  update();
  confirm();
  EXPECT_EQ(asked(), Ids{2}) << "nobody else could fence the holder";
  place("n3");
  update();
  EXPECT_EQ(asked(), (Ids{2, 3}));
  EXPECT_NE(fence_for(3), Fence::Successor);
  confirm();
  EXPECT_EQ(asked(), Ids{3});
  EXPECT_EQ(fence_for(3), Fence::Successor);
  EXPECT_NE(fence_for(2), Fence::Successor);
}

TEST_F(PromisersTest, EvidenceIsDroppedOnceTheHolderNoLongerNeedsThatPromise) {
  ASSERT_TRUE(put(ForgetInstance{2, "stopped"}));
  gone = {2};
  place("n3");
  update();
  confirm();
  ASSERT_TRUE(put(NodeFailed{"n3", "silent"}));
  ASSERT_TRUE(put(NodeFailed{"n1", "silent"}));
  place("n2");
  update();
  EXPECT_EQ(fence_for(4), Fence::None);
}

TEST_F(PromisersTest, TheRemovalOfAPossibleHoldersNodeWaitsForTheOperator) {
  lose_both();
  for (const char* name : {"n1", "n2"}) ASSERT_TRUE(put(RetireNode{name, "", 1s}));
  EXPECT_EQ(removals(state, {}).commands, std::vector<CommandBody>{ForgetNode{"n2"}});
}

TEST_F(PromisersTest, AfterARestoreEveryMemberMayBeActiveAndHasANewToken) {
  const ClusterState begun = found_anew(state, {"n3", 1, {"10.0.0.3", 7947}, {}, "a snapshot"});
  EXPECT_TRUE(begun.workloads.at("db").holder_unknown);
  for (const auto& [id, member] : begun.placements) {
    EXPECT_FALSE(member.active);
    EXPECT_TRUE(may_stay_active(member));
    EXPECT_GT(member.token, kTokensAhead.ahead);
  }
}

TEST_F(PromisersTest, AfterARestoreOnlyAStandbyThatHasKeptRunningCounts) {
  state = found_anew(state, {"n3", 1, {"10.0.0.3", 7947}, {}, "a snapshot"});
  ASSERT_TRUE(put(NodeFailed{"n1", "silent"}));
  EXPECT_EQ(fence_for(2), Fence::None);
  state.placements[2].status.follows = 3;
  EXPECT_EQ(fence_for(2), Fence::Successor);
}

TEST_F(PromisersTest, AnotherMachineWithTheStandbysNameProvesNothing) {
  lose_both();
  ASSERT_TRUE(put(ForgetInstance{2, "its node is back and does not run it"}));
  state.nodes["n2"].info.gossip = {"10.9.9.9", 7946};
  gone = {2};
  update();
  EXPECT_EQ(fence_for(3), Fence::None);
}

TEST_F(PromisersTest, AStandbyThatWasForgottenBeforeTheUpgradeProvesNothing) {
  state.placements[1].promisers = {};
  ASSERT_TRUE(put(ForgetInstance{2, "its node left"}));
  lose_both();
  EXPECT_TRUE(may_stay_active(holder()));
  EXPECT_EQ(fence_for(3), Fence::None);
}

}  // namespace
}  // namespace muster::failover
