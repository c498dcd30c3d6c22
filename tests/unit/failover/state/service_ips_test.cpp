#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {
namespace {

struct ServiceIpsTest : StateTest {
  void range_has(std::uint32_t addresses) {
    NodeInfo info;
    info.name = "n1";
    info.service_ips = addresses;
    ASSERT_TRUE(put(NodeUp{info}));
  }
  // Applies a workload with a service, and returns the number of its service IP.
  std::uint32_t serve(const std::string& workload, const std::string& service = "",
                      bool address = true) {
    WorkloadSpec applied = spec(workload, 0);
    applied.auto_port = true;
    applied.service.emplace().name = service;
    applied.service->address = address;
    EXPECT_TRUE(put(PutWorkload{applied}));
    return state.workloads.at(workload).address_number;
  }
  void stop(const std::string& workload) { ASSERT_TRUE(put(StopWorkload{workload})); }
};

TEST_F(ServiceIpsTest, ANameGetsItsAddressBackAndAnotherNameGetsANewOne) {
  EXPECT_EQ(serve("shop"), 1U);
  stop("shop");
  EXPECT_EQ(serve("payroll"), 2U);
  EXPECT_EQ(serve("shop"), 1U);
}

TEST_F(ServiceIpsTest, AnAddressStaysReservedAfterARenameARollbackOrTurningItOff) {
  EXPECT_EQ(serve("web", "shop"), 1U);
  EXPECT_EQ(serve("web", "store"), 2U);
  EXPECT_EQ(serve("web", "store", false), 0U);
  EXPECT_EQ(serve("payroll"), 3U);
  ASSERT_TRUE(put(SteerRollout{"web", RolloutOrder::Revert, 1}));
  EXPECT_EQ(state.workloads.at("web").address_number, 1U);
  EXPECT_EQ(serve("other", "store"), 2U);
}

TEST_F(ServiceIpsTest, AnAddressIsNotFreedWhileAnotherWorkloadHasIt) {
  range_has(1);
  EXPECT_EQ(serve("blue", "shop"), 1U);
  EXPECT_EQ(serve("green", "shop"), 1U);
  stop("blue");
  EXPECT_EQ(serve("payroll"), 2U) << "beyond the range";
}

TEST_F(ServiceIpsTest, FreedAddressesAreReusedLastAndOldestFirst) {
  range_has(4);
  for (const char* name : {"a", "b", "c"}) serve(name);
  for (const char* name : {"b", "c", "a"}) stop(name);
  EXPECT_EQ(serve("d"), 4U);
  EXPECT_EQ(serve("e"), 2U);
  EXPECT_EQ(serve("a"), 1U);
  EXPECT_EQ(serve("b"), 3U);
}

TEST_F(ServiceIpsTest, InAFullRangeARenameKeepsItsAddressAndAWaitingServiceGetsTheNextFreed) {
  range_has(2);
  for (const char* name : {"a", "b"}) serve(name);
  EXPECT_EQ(serve("b", "renamed"), 2U);
  for (const char* name : {"c", "d"}) EXPECT_GT(serve(name), 2U);
  stop("a");
  EXPECT_EQ(state.workloads.at("c").address_number, 1U);
  EXPECT_GT(state.workloads.at("d").address_number, 2U);
}

TEST_F(ServiceIpsTest, AddressesFreedByAnEarlierVersionComeAfterUnusedOnes) {
  rules = kRelease0_9;
  for (const char* name : {"a", "b", "c"}) serve(name);
  stop("a");
  rules = kStateVersion;
  range_has(4);
  stop("c");
  EXPECT_EQ(serve("d"), 4U);
  EXPECT_EQ(serve("e"), 1U);
  EXPECT_EQ(serve("f"), 3U);
}

}  // namespace
}  // namespace muster::failover
