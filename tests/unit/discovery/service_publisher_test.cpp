#include "discovery/service_publisher.h"

#include <gtest/gtest.h>

#include "discovery/updates.h"
#include "failover/state/commands.h"

namespace muster::discovery {
namespace {

struct ServicePublisherTest : testing::Test {
  ServicePublisherTest() {
    for (const char* name : {"n1", "n2"}) {
      NodeInfo info;
      info.name = name;
      info.rpc = {std::string("10.0.0.") + name[1], 7947};
      EXPECT_TRUE(run(NodeUp{info}));
    }
    web.name = "web";
    web.port = 80;
    EXPECT_TRUE(run(PutWorkload{web}));
  }
  Result<Outcome> run(CommandBody body) {
    return failover::apply(state, state.index + 1,
                           {.body = std::move(body), .at = {}, .version = kStateVersion});
  }
  InstanceId place(const std::string& workload, const NodeName& node) {
    const InstanceId id = state.next_instance;
    EXPECT_TRUE(run(PlaceInstance{workload, state.workloads.at(workload).revision, node, 0, ""}));
    InstanceStatus status;
    status.instance = id;
    status.phase = Phase::Ready;
    EXPECT_TRUE(run(ReportInstances{{status}}));
    return id;
  }
  // Returns the services of the incrementally updated listing, which must equal those of a new
  // listing.
  const Services& listed() {
    listing.follow(state);
    Listing fresh;
    fresh.follow(state);
    EXPECT_TRUE(listing.services() == fresh.services());
    return listing.services();
  }
  EndpointState state_of(InstanceId id) { return listed().at("web").endpoints.at(id).state; }

  ClusterState state;
  WorkloadSpec web;
  Listing listing;
};

TEST_F(ServicePublisherTest, SendsTheFirstChangeAtOnceAndLaterOnesFourTimesASecond) {
  place("web", "n1");
  ServicePublisher publisher(state);
  const Instant now{};
  EXPECT_FALSE(publisher.take_update(state, now));
  const InstanceId second = place("web", "n2");
  const auto update = publisher.take_update(state, now);
  ASSERT_TRUE(update);
  EXPECT_EQ(update->changed.at("web").endpoints.size(), 1U);
  EXPECT_EQ(publisher.deadline(), kNever);
  ASSERT_TRUE(run(ForgetInstance{second, ""}));
  EXPECT_FALSE(publisher.take_update(state, now + kServiceUpdateInterval / 2));
  ASSERT_EQ(publisher.deadline(), now + kServiceUpdateInterval);
  EXPECT_EQ(publisher.take_update(state, publisher.deadline()),
            (ServiceUpdate{false, {}, {{"web", second}}}));
}

TEST_F(ServicePublisherTest, TheInitialUpdateIsCompleteUnlessTheAgentHasTheTermsFirstList) {
  place("web", "n1");
  Services first = listed();
  ServicePublisher publisher(state);
  place("web", "n2");
  ASSERT_TRUE(publisher.take_update(state, Instant{}));
  EXPECT_EQ(publisher.initial_update(0), (ServiceUpdate{true, listed()}));
  const ServiceUpdate changes = publisher.initial_update(digest_of(first));
  EXPECT_FALSE(changes.whole);
  apply_update(first, changes);
  EXPECT_TRUE(first == listed());
}

TEST_F(ServicePublisherTest, ListsEachInstanceWithItsState) {
  const InstanceId one = place("web", "n1");
  const InstanceId two = place("web", "n2");
  EXPECT_EQ(state_of(one), EndpointState::Ready);
  ASSERT_TRUE(run(NodeShutdownNotice{"n1", {1000}}));
  EXPECT_EQ(listed().at("web").endpoints.at(one).return_within_ms, 1000U);
  ASSERT_TRUE(run(NodeFailed{"n1", ""}));
  EXPECT_EQ(state_of(one), EndpointState::NodeFailed);
  state.workloads["web"].spec.group.emplace();
  EXPECT_EQ(state_of(two), EndpointState::Standby);
  ASSERT_TRUE(run(StopInstance{two, ""}));
  EXPECT_EQ(state_of(two), EndpointState::Stopping);
  ASSERT_TRUE(run(StopWorkload{"web"}));
  EXPECT_TRUE(listed().empty());
}

TEST_F(ServicePublisherTest, ListsATimeoutUnlessTheInstanceMustGetNoTraffic) {
  InstanceStatus status;
  status.instance = place("web", "n1");
  status.phase = Phase::Running;
  status.timed_out = true;
  ASSERT_TRUE(run(ReportInstances{{status}}));
  const auto timed_out = [&] { return listed().at("web").endpoints.at(status.instance).timed_out; };
  EXPECT_EQ(state_of(status.instance), EndpointState::NotReady);
  EXPECT_TRUE(timed_out());
  state.workloads["web"].spec.group.emplace();
  EXPECT_FALSE(timed_out()) << "it is a standby";
  state.workloads["web"].spec.group.reset();
  ASSERT_TRUE(run(StopInstance{status.instance, ""}));
  EXPECT_FALSE(timed_out());
}

TEST_F(ServicePublisherTest, AContainerIsListedWhereItIsPublished) {
  const InstanceId instance = place("web", "n1");
  state.workloads["web"].spec.driver = "podman";
  state.workloads["web"].spec.ports = {"10.1.0.1:80:8080"};
  EXPECT_EQ(listed().at("web").endpoints.at(instance).address.text(), "10.1.0.1:80");
  state.workloads["web"].spec.ports = {"127.0.0.1:80:8080"};
  EXPECT_TRUE(listed().at("web").endpoints.empty());
}

TEST_F(ServicePublisherTest, WorkloadsShareAServiceAndItsAddressWhileTheyAgree) {
  const InstanceId instance = place("web", "n1");
  listed();
  WorkloadSpec canary = web;
  canary.name = "canary";
  canary.service = ServiceSpec{"shop", 1, Balance::IpHash, true, 0, {}};
  ASSERT_TRUE(run(PutWorkload{canary}));
  web.service = ServiceSpec{"shop", 7, Balance::LeastConnections, true, 0, {{"a", "/"}}};
  EXPECT_EQ(run(PutWorkload{web}).error().code, Code::Conflict);
  web.service->balance = Balance::RoundRobin;
  ASSERT_TRUE(run(PutWorkload{web}));
  ASSERT_TRUE(run(StopWorkload{"canary"}));
  canary.service->name.clear();
  ASSERT_TRUE(run(PutWorkload{canary}));
  EXPECT_FALSE(listed().contains("web"));
  EXPECT_EQ(listed().at("shop").endpoints.at(instance).weight, 7U);
  EXPECT_EQ(listed().at("shop").terms.address_number, 1U);
  EXPECT_EQ(listed().at("canary").terms.address_number, 2U);
  EXPECT_EQ(state.placements.at(instance).revision, state.workloads.at("web").revision)
      << "it runs on";
}

}  // namespace
}  // namespace muster::discovery
