// Tests how AgentClient handles an agent that is not ready or refuses a request.
#include "cli/cli_client.h"

#include <atomic>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/driver/posix_http_fixture.h"
#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

Target at(const HttpFixture& server) {
  Target target;
  target.address = "127.0.0.1:" + std::to_string(server.port());
  target.address_given = true;
  target.identity_dir = "/nonexistent";
  return target;
}

TEST(AgentClientTest, RetriesWhenTheAgentSendsRetryAfter) {
  std::atomic<int> asked = 0;
  HttpFixture server([&](const std::string&) {
    return ++asked < 3 ? http_reply(503, R"({"detail": "just started"})", "Retry-After: 1\r\n")
                       : http_reply(200, "done");
  });
  EXPECT_EQ(AgentClient(at(server)).post("/v1/masters/n1/lead", "").value_or("refused"), "done");
  EXPECT_EQ(asked, 3);
}

TEST(AgentClientTest, FailsImmediatelyWithoutRetryAfter) {
  HttpFixture server(
      [&](const std::string&) { return http_reply(503, R"({"detail": "no quorum"})"); });
  const auto answer = AgentClient(at(server)).post("/v1/masters/n1/lead", "");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().text, "no quorum");
  EXPECT_EQ(server.requests().size(), 1U);
}

TEST(AgentClientTest, GivesUpWhenTheAgentNeverBecomesReady) {
  HttpFixture server([&](const std::string&) {
    return http_reply(503, R"({"detail": "just started"})", "Retry-After: 3\r\n");
  });
  const auto answer = AgentClient(at(server)).get("/v1/nodes");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Code::Unavailable);
  EXPECT_EQ(server.requests().size(), 3U);  // two attempts, and one request for stale data
}

TEST(AgentClientTest, MissingTokenErrorNamesTheTokenFileOption) {
  HttpFixture server([](const std::string&) {
    return http_reply(401, R"({"detail": "no token: send Authorization"})");
  });
  const auto answer = AgentClient(at(server)).get("/v1/nodes");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Code::PermissionDenied);
  EXPECT_NE(answer.error().text.find("--token-file FILE"), std::string::npos);
  EXPECT_EQ(answer.error().text.find("Authorization"), std::string::npos);
}

TEST(AgentClientTest, ReportsAnUnreadableConfiguration) {
  const TempDir dir;
  Target target;
  target.config = dir.file("muster.yaml");
  ASSERT_TRUE(resolve(target));
  EXPECT_EQ(target.unread, "") << "there is none";
  std::filesystem::create_symlink(target.config, target.config);  // an error that even root gets
  ASSERT_TRUE(resolve(target));
  EXPECT_TRUE(target.unread.starts_with(target.config + ": ")) << target.unread;
}

}  // namespace
}  // namespace muster::agent
