// Tests the commands for registered services, and how the service list follows them.
#include "discovery/directory.h"
#include "discovery/listing.h"
#include "discovery/updates.h"
#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct RegistrationCommands : StateTest {
  RegistrationCommands() {
    rules = kRelease0_10;
    node("n1");
    node("n2");
  }
  static CheckSpec ttl_check(const std::string& id, const std::string& service_id,
                             Duration deregister_after = {}) {
    ProbeSpec probe;
    probe.kind = ProbeKind::Heartbeat;
    return registered_check(
        {.node = "n1", .id = id, .service_id = service_id, .deregister_after = deregister_after},
        probe);
  }
  void report(const CheckSpec& check, CheckState result) {
    ASSERT_TRUE(put(ChangeChecks{{{check.name, state.checks.at(check.name).version, result}}}));
  }
  // Returns the services of the incrementally updated listing, which must equal a new listing.
  const Services& listed() {
    listing.follow(state);
    discovery::Listing fresh;
    fresh.follow(state);
    EXPECT_TRUE(listing.services() == fresh.services());
    EXPECT_TRUE(listing.nodes() == fresh.nodes());
    return listing.services();
  }
  EndpointState api_state() {
    return listed().at("api").endpoints.at(registered_endpoint_id("n1", "a")).state;
  }

  discovery::Listing listing;
};

TEST_F(RegistrationCommands, AnEndpointFollowsItsChecksThoseOfItsNodeAndTheNode) {
  const CheckSpec own = ttl_check("own", "a");
  ASSERT_TRUE(put(RegisterService{{"n1", "a", "API", "", 81}, {own}}));
  EXPECT_EQ(api_state(), EndpointState::NotReady);
  report(own, CheckState::Warning);
  EXPECT_EQ(api_state(), EndpointState::Ready);
  const CheckSpec disk = ttl_check("disk", "");
  ASSERT_TRUE(put(PutCheck{disk}));
  EXPECT_EQ(api_state(), EndpointState::NotReady);
  ASSERT_TRUE(put(DeleteCheck{disk.name}));
  EXPECT_EQ(api_state(), EndpointState::Ready);
  ASSERT_TRUE(put(NodeFailed{"n1", ""}));
  EXPECT_EQ(api_state(), EndpointState::NodeFailed);
  ASSERT_TRUE(put(ForgetNode{"n1"}));
  EXPECT_TRUE(listed().empty());
  EXPECT_TRUE(state.checks.empty());
  EXPECT_EQ(state.registered_bytes, 0U);
}

TEST_F(RegistrationCommands, AServiceIsSharedWithWorkloadsAndCanBeRenamed) {
  WorkloadSpec api = spec("api", 0);
  api.port = 80;
  ASSERT_TRUE(put(PutWorkload{api}));
  ASSERT_TRUE(put(RegisterService{{"n1", "a", "api", "", 81}}));
  EXPECT_EQ(listed().at("api").terms.port, 80);
  ASSERT_TRUE(put(StopWorkload{"api"}));
  EXPECT_EQ(listed().at("api").terms.port, 81);
  ASSERT_TRUE(put(RegisterService{{"n2", "a", "api", "", 82}}));
  EXPECT_EQ(listed().at("api").terms.port, 0);
  ASSERT_TRUE(put(RegisterService{{"n1", "a", "other", "", 81}}));
  EXPECT_EQ(listed().at("api").terms.port, 82);
  ASSERT_TRUE(put(DeregisterService{"n2", "a"}));
  EXPECT_FALSE(listed().contains("api"));
}

TEST_F(RegistrationCommands, ReplacingChecksKeepsMaintenance) {
  const Registration service{"n1", "a", "api"};
  const CheckSpec maintenance = ttl_check(maintenance_check_id("a"), "a");
  ASSERT_TRUE(put(RegisterService{service, {ttl_check("one", "a")}}));
  ASSERT_TRUE(put(RegisterService{service, {ttl_check("two", "a")}}));
  ASSERT_TRUE(put(PutCheck{maintenance}));
  EXPECT_EQ(state.checks.size(), 3U);
  ASSERT_TRUE(put(RegisterService{service, {}, true}));
  ASSERT_EQ(state.checks.size(), 1U);
  EXPECT_TRUE(state.checks.contains(maintenance.name));
}

TEST_F(RegistrationCommands, ACheckThatHasRecoveredKeepsItsService) {
  const CheckSpec own = ttl_check("own", "a", 1s);
  const DeregisterService reap{"n1", "a", own.name};
  ASSERT_TRUE(put(RegisterService{{"n1", "a", "api"}, {own}}));
  report(own, CheckState::Failing);
  EXPECT_FALSE(put(reap)) << "less than a minute has passed";
  wall += 1min;
  report(own, CheckState::Passing);
  EXPECT_FALSE(put(reap));
  report(own, CheckState::Failing);
  wall += 1min;
  ASSERT_TRUE(put(RegisterService{{"n1", "a", "api"}, {own}}));
  EXPECT_FALSE(put(reap)) << "it has just registered again";
  wall += 1min;
  EXPECT_TRUE(put(reap));
  EXPECT_TRUE(state.checks.empty());
}

TEST_F(RegistrationCommands, LimitsRefuseWithoutAChange) {
  RegisterService many{{"n1", "0", "api"}};
  for (std::size_t i = 0; i <= kOwnerChecksMax; ++i)
    many.checks.push_back(ttl_check(std::to_string(i), "0"));
  EXPECT_EQ(put(many).error().code, Code::Exhausted);
  EXPECT_TRUE(state.checks.empty() && state.registrations.empty());
  EXPECT_EQ(put(PutCheck{many.checks[0]}).error().code, Code::NotFound);
  for (std::size_t i = 0; i < kNodeRegistrationsMax; ++i)
    ASSERT_TRUE(put(RegisterService{{"n1", std::to_string(i), "api"}}));
  EXPECT_EQ(put(RegisterService{{"n1", "more", "api"}}).error().code, Code::Exhausted);
  EXPECT_TRUE(put(RegisterService{{"n1", "0", "api", "", 80}}));
  state.registered_bytes = kServiceListBytesMax;
  EXPECT_EQ(put(RegisterService{{"n2", "0", "api"}}).error().code, Code::Exhausted);
}

TEST_F(RegistrationCommands, ALongListOfNodesIsSeenOnlyWhenItIsComplete) {
  for (std::size_t i = 0; i < kNodesAtOnceMax; ++i) node("w" + std::to_string(i));
  listed();
  discovery::Directory directory(discovery::StoredServices{}, {});
  const std::vector<NodeUpdate> frames = discovery::node_updates({}, listing.nodes(), true);
  ASSERT_EQ(frames.size(), 2U);
  directory.on_nodes(frames[0], {});
  EXPECT_TRUE(directory.list().nodes.empty());
  directory.on_nodes(frames[1], {});
  EXPECT_TRUE(directory.list().nodes == listing.nodes());
  EXPECT_EQ(directory.list().nodes_index, directory.list().index);
}

}  // namespace
}  // namespace muster::failover
