#include "discovery/directory.h"

#include <gtest/gtest.h>

#include "discovery/announcements.h"
#include "tests/unit/discovery/lists.h"

namespace muster::discovery {
namespace {

using gossip::MemberState;

struct DirectoryOfFive : testing::Test, DirectoryFixture {
  DirectoryOfFive() {
    for (int i = 1; i <= 5; ++i) add_instance(services, "web", i);
    add_instance(services, "db", 1);
    send_list();
  }
};

TEST_F(DirectoryOfFive, AFailedNodeLeavesAtOnceAndOnlyItsServicesChange) {
  const std::uint64_t before = directory.list().index;
  report_member("n2", MemberState::Suspect);
  EXPECT_EQ(directory.list().index, before);
  report_member("n2", MemberState::Failed);
  EXPECT_EQ(ready(), 4U);
  EXPECT_GT(directory.list().index_of("web"), before);
  EXPECT_EQ(directory.list().index_of("db"), before);
  report_member("n2", MemberState::Alive);
  EXPECT_EQ(ready(), 5U);
}

TEST_F(DirectoryOfFive, AFailureChangesOnlyTheServicesCurrentlyOnTheNode) {
  services.erase("db");
  services["web"].endpoints.erase(EndpointId{1});
  add_instance(services, "cache", 1);
  const std::uint64_t before = send_list().index;
  const ServiceList& list = report_member("n1", MemberState::Failed);
  EXPECT_GT(list.index_of("cache"), before);
  EXPECT_EQ(list.index_of("web"), before);
  EXPECT_FALSE(list.changed.contains("db"));
}

TEST_F(DirectoryOfFive, AFailedNodeIsStillOutWhenTheAgentRestartsWithoutMasters) {
  directory = Directory(StoredServices{services, {}, {"n2"}}, {});
  EXPECT_EQ(ready(), 4U);
  report_member("n2", MemberState::Alive);
  EXPECT_EQ(ready(), 5U);
}

TEST_F(DirectoryOfFive, IfMostNodesFailAtOnceAllStayUntilTheCoordinatorReports) {
  report_member("n2", MemberState::Failed, 4);
  report_member("n3", MemberState::Failed, 3);
  EXPECT_EQ(ready(), 3U);
  report_member("n4", MemberState::Failed, 2);
  EXPECT_EQ(ready(), 5U);
  services["web"].endpoints[2].state = EndpointState::NodeFailed;
  send_list();
  EXPECT_EQ(ready(), 4U);
}

TEST_F(DirectoryOfFive, FailuresThatAreFarApartAllTakeEffect) {
  for (int i = 2; i <= 4; ++i) {
    now += kFailureWindow + Duration{1};
    report_member("n" + std::to_string(i), MemberState::Failed, static_cast<std::size_t>(6 - i));
  }
  EXPECT_EQ(ready(), 2U);
}

TEST_F(DirectoryOfFive, AnIsolatedAgentIgnoresFailuresExceptInAClusterOfTwo) {
  directory.on_member({"n2", MemberState::Failed, true, true, 4}, {}, now);
  EXPECT_EQ(ready(), 5U);
  directory.on_member({"n3", MemberState::Failed, true, true, 1}, {}, now + 2 * kFailureWindow);
  EXPECT_EQ(ready(), 4U);
}

TEST_F(DirectoryOfFive, ARestartingAgentFailsOnlyAfterItsTimeAndALeavingOneDrains) {
  services["web"].endpoints[2].return_within_ms = 10'000;
  send_list();
  report_member("n2", MemberState::Failed);
  EXPECT_EQ(ready(), 5U);
  ASSERT_EQ(directory.deadline(), now + std::chrono::seconds(10));
  directory.tick({}, directory.deadline());
  EXPECT_EQ(ready(), 4U);
  EXPECT_EQ(directory.deadline(), kNever);
  const ServiceList& list = report_member("n3", MemberState::Left);
  EXPECT_EQ(list.state_of(list.find("web")->endpoints.at(EndpointId{3})), EndpointState::Stopping);
}

TEST_F(DirectoryOfFive, TheIndexRisesForARemovedServiceButNotForTheSameList) {
  const std::uint64_t before = directory.list().index;
  EXPECT_EQ(send_list().index, before);
  services.erase("db");
  EXPECT_GT(send_list().index_of("db"), before);
}

TEST(Directory, AStoredListIsStaleUntilACoordinatorSendsAnUpdate) {
  const WallTime stored{std::chrono::seconds(5)};
  Directory directory(StoredServices{{}, stored}, stored + std::chrono::seconds(1));
  EXPECT_EQ(directory.list().index, 6000U);
  EXPECT_EQ(directory.stale_since(), stored);
  directory.on_services({}, stored);
  EXPECT_FALSE(directory.stale_since());
}

TEST(ServiceIp, IsTheNumberedAddressOfTheRangeButNeverTheLast) {
  const auto at = [](const char* range, std::uint32_t number) {
    const auto ip = service_ip({.address_number = number}, {"muster", parse_prefix(range)});
    return ip ? ip->text() : "none";
  };
  EXPECT_EQ(at("10.96.0.0/16", 258), "10.96.1.2");
  EXPECT_EQ(at("10.96.0.4/30", 2), "10.96.0.6");
  EXPECT_EQ(at("10.96.0.4/30", 3), "none");
  EXPECT_EQ(at("fd96::/64", 17), "fd96::11");
  EXPECT_EQ(at("10.96.0.0/16", 0), "none");
}

TEST(Announcements, AtMostSixtyFourAreTriedPerMinute) {
  std::vector<Announcement> found{{"other", "", "n1", {}, {"10.0.0.1", 1}},
                                  {"c", "b", "n1", {}, {"10.0.0.1", 2}}};
  for (std::uint16_t i = 1; i <= 1000; ++i) found.push_back({"c", "a", "n1", {}, {"10.0.0.2", i}});
  Announcements announcements;
  const auto first = announcements.due(found, "c", "a", Instant{});
  ASSERT_EQ(first.size(), kAnnouncementsMax);
  EXPECT_EQ(first.front().rpc.host, "10.0.0.2");
  EXPECT_TRUE(announcements.due(found, "c", "a", Instant{kAnnouncementRetryInterval - Duration{1}})
                  .empty());
  EXPECT_EQ(announcements.due(found, "c", "a", Instant{kAnnouncementRetryInterval}), first);
}

TEST(Announcements, AreReadOnlyWithNamesAndNumericAddresses) {
  const Announcement one{"c", "ab12", "n1", {"fd00::1", 7948}, {"fd00::1", 7947}};
  EXPECT_EQ(announcement_in(txt_of(one)), one);
  for (const char* first : {"RPC=example.org:1", "node=a\nb", "address=0.0.0.0:1", "cluster="}) {
    std::vector<std::string> txt = txt_of(one);
    txt.insert(txt.begin(), first);
    EXPECT_FALSE(announcement_in(txt)) << first;
  }
}

}  // namespace
}  // namespace muster::discovery
