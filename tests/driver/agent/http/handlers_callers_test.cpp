#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "agent/runtime/host/posix_audit.h"
#include "identity/join_json.h"
#include "identity/token.h"
#include "tests/driver/agent/http/civetweb_fixture.h"

namespace muster::agent {
namespace {

using Headers = std::vector<std::pair<std::string, std::string>>;

TEST_F(CivetwebServerTest, WhoIsNotKnownGetsNothingAndWhoFailsOftenMustWait) {
  ports_.authenticate = [](const Credentials& shown) -> Result<Caller> {
    if (shown.authorization.empty()) return fail(Code::PermissionDenied, "no token");
    Caller caller;
    caller.role = shown.authorization == "Bearer root" ? Role::Admin : Role::Viewer;
    caller.actor = {"somebody", std::string(to_text(caller.role)), shown.address};
    return caller;
  };
  open();
  EXPECT_EQ(ask("GET", "/healthz").status, 200);
  const std::string refused = raw("GET", "/v1/status");
  EXPECT_TRUE(refused.starts_with("HTTP/1.1 401 ")) << refused;
  EXPECT_NE(refused.find("WWW-Authenticate: Bearer"), std::string::npos);
  EXPECT_EQ(ask("GET", "/v1/status", "", {{"Authorization", "Bearer x"}}).status, 200);
  EXPECT_EQ(ask("PUT", "/v1/kv/a", "x", {{"Authorization", "Bearer x"}}).status, 403);
  EXPECT_EQ(ask("PUT", "/v1/kv/a", "x", {{"Authorization", "Bearer root"}}).status, 200);
  EXPECT_EQ(writes_.size(), 1U);
  const auto lines = audited();
  ASSERT_EQ(lines.size(), 3U);
  EXPECT_EQ(lines[0].status, 401);
  EXPECT_EQ(lines[0].path, "/v1/status");
  EXPECT_EQ(lines[1].status, 403);
  EXPECT_EQ(lines[1].by.name, "somebody");
  EXPECT_EQ(lines[1].by.role, "viewer");
  EXPECT_EQ(lines[2].status, 200);
  EXPECT_FALSE(lines[2].request_id.empty());
  int waits = 0;
  for (int i = 0; i < 30; ++i) waits += raw("GET", "/v1/kv").starts_with("HTTP/1.1 429") ? 1 : 0;
  EXPECT_GT(waits, 10);
  // Whoever shows something good from there is not held back by that.
  EXPECT_EQ(ask("GET", "/v1/status", "", {{"Authorization", "Bearer x"}}).status, 200);
  EXPECT_EQ(ask("GET", "/healthz").status, 200);
}

TEST_F(CivetwebServerTest, TheAuditLogSaysWhatAChangeWasAboutAndNoSecret) {
  ports_.operate = [](const TaskRequest&, const Done<ApiResponse>& done) { done(ApiResponse{}); };
  open();
  const identity::JoinToken token =
      identity::join_token(NodeRole::Agent, std::string(64, 'a'),
                           std::string(identity::kTokenIdBytes + identity::kSecretBytes, 'r'));
  identity::JoinRequest join;
  join.token = identity::text_of(token);
  join.name = "n9";
  join.request = "csr";
  EXPECT_EQ(ask("POST", "/v1/join", identity::text_of(join)).status, 200);
  join.name = "n9\nforged";
  EXPECT_EQ(ask("POST", "/v1/join", identity::text_of(join)).status, 200);
  EXPECT_EQ(ask("POST", "/v1/masters", R"({"name": "n4"})").status, 200);
  EXPECT_EQ(
      ask("POST", "/v1/workloads", "name: a\ncommand: [x]\n---\nname: b\ncommand: [x]\n").status,
      200);
  const auto lines = audited();
  ASSERT_EQ(lines.size(), 4U);
  EXPECT_EQ(lines[0].subject, "node n9, token " + token.id);
  EXPECT_EQ(lines[1].subject, "");
  EXPECT_EQ(lines[2].subject, "master n4");
  EXPECT_EQ(lines[3].subject, "workload a, b");
  for (const AuditRecord& line : lines) {
    EXPECT_EQ(audit_line(line, WallTime{}).find(token.secret), std::string::npos);
  }
  EXPECT_NE(audit_line(lines[0], WallTime{}).find(R"("subject":"node n9, token )"),
            std::string::npos);
}

TEST_F(CivetwebServerTest, OnlyItsOwnFrontMaySayWhoAsks) {
  front_ = "secret-of-this-process";
  std::vector<Credentials> seen;
  ports_.authenticate = [&](const Credentials& shown) -> Result<Caller> {
    seen.push_back(shown);
    return Caller{};
  };
  open();
  EXPECT_EQ(ask("GET", "/v1/status").status, 403);
  EXPECT_EQ(ask("GET", "/v1/status", "", {{"X-Muster-Front", "secret-of-this-procesS"}}).status,
            403);
  EXPECT_TRUE(seen.empty());
  EXPECT_EQ(ask("GET", "/v1/status", "",
                {{"X-Muster-Front", front_},
                 {"X-Muster-Peer-Address", "192.0.2.7"},
                 {"X-Muster-Peer-Name", "ada"},
                 {"X-Muster-Peer-Role", "operator"},
                 {"X-Muster-Peer-Expires", "86400000"}})
                .status,
            200);
  ASSERT_EQ(seen.size(), 1U);
  EXPECT_EQ(seen[0].address, "192.0.2.7");
  ASSERT_TRUE(seen[0].certificate);
  EXPECT_EQ(seen[0].certificate->name, "ada");
  EXPECT_EQ(seen[0].certificate->role, Role::Operator);
  EXPECT_EQ(seen[0].certificate->expires, WallTime(std::chrono::hours(24)));
}

// As the front says where the client is.
Headers from(const std::string& address, Headers more = {}) {
  more.emplace_back("X-Muster-Front", "secret-of-this-process");
  more.emplace_back("X-Muster-Peer-Address", address);
  return more;
}

Result<Caller> root_only(const Credentials& shown) {
  if (shown.authorization != "Bearer root" && !shown.certificate) {
    return fail(Code::PermissionDenied, "not known");
  }
  Caller caller;
  caller.actor = {"root", "admin", shown.address};
  return caller;
}

TEST_F(CivetwebServerTest, AWrongTokenOfOneProgramLocksNobodyElseOut) {
  front_ = "secret-of-this-process";
  ports_.authenticate = root_only;
  open();
  const Headers root{{"Authorization", "Bearer root"}};
  const Headers wrong{{"Authorization", "Bearer wrong"}};
  for (int i = 0; i < 30; ++i) ask("GET", "/v1/status", "", from("192.0.2.1", wrong));
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.1", wrong)).status, 429);
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.1", root)).status, 200);
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.2", wrong)).status, 401);
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.2", root)).status, 200);
  // A certificate was proved before.
  EXPECT_EQ(ask("GET", "/v1/status", "",
                from("192.0.2.1", {{"X-Muster-Peer-Name", "ada"}, {"X-Muster-Peer-Role", "admin"}}))
                .status,
            200);
}

TEST_F(CivetwebServerTest, FailuresElsewhereMakeNoNewAddressWait) {
  front_ = "secret-of-this-process";
  ports_.authenticate = root_only;
  open();
  for (int i = 0; i < 300; ++i) {
    const std::string address = "192.0.2." + std::to_string(i % 250) + (i < 250 ? "" : "9");
    EXPECT_EQ(ask("GET", "/v1/status", "", from(address)).status, 401) << i;
  }
  EXPECT_LT(audited().size(), 290U);  // what nobody sends fills no disk
}

TEST_F(CivetwebServerTest, SuccessesGiveNobodyMoreGuesses) {
  ports_.authenticate = root_only;
  open();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(ask("GET", "/v1/status").status, 401);
  EXPECT_EQ(ask("GET", "/v1/status", "", {{"Authorization", "Bearer root"}}).status, 200);
  int waits = 0;
  for (int i = 0; i < 8; ++i) waits += ask("GET", "/v1/status").status == 429 ? 1 : 0;
  EXPECT_GE(waits, 4);
}

TEST_F(CivetwebServerTest, WhileWhoMayAskIsNotKnownNobodyIsCalledAnIntruder) {
  ports_.authenticate = [](const Credentials&) -> Result<Caller> {
    return fail(Code::Unavailable, "not known yet");
  };
  double failures = 0;
  ports_.count = [&](const std::string&, double by) { failures += by; };
  open();
  for (int i = 0; i < 30; ++i) {
    const HttpOutcome answer = ask("GET", "/v1/status");
    EXPECT_EQ(answer.status, 503);
    EXPECT_EQ(answer.retry_after, Duration(std::chrono::seconds(1)));
  }
  EXPECT_EQ(failures, 0);
  EXPECT_TRUE(audited().empty());
}

TEST_F(CivetwebServerTest, WhileTheMastersElectItSaysWhenToComeAgain) {
  MasterView master;
  master.state = std::make_shared<const ClusterState>();
  view_.master = std::make_shared<const MasterView>(master);
  write_result_ = fail(Code::Unavailable, "no coordinator is known");
  open();
  const HttpOutcome soon = ask("DELETE", "/v1/workloads/b");
  EXPECT_EQ(soon.status, 503);
  EXPECT_EQ(soon.retry_after, Duration(std::chrono::seconds(1)));
  master.quorum_lost = true;
  {
    const std::lock_guard lock(mutex_);
    view_.master = std::make_shared<const MasterView>(master);
  }
  EXPECT_FALSE(ask("DELETE", "/v1/workloads/b").retry_after);
}

TEST_F(CivetwebServerTest, WhatNobodySendsFillsNoAuditLog) {
  ports_.authenticate = root_only;
  open();
  const std::string long_path = "/v1/kv/" + std::string(3000, 'x');
  EXPECT_EQ(ask("DELETE", "/nothing").status, 404);
  EXPECT_EQ(ask("DELETE", "/healthz").status, 405);
  EXPECT_EQ(ask("POST", "/v1/join?x=1").status, 400);
  EXPECT_TRUE(audited().empty());
  for (int i = 0; i < 100; ++i) ask("PUT", long_path, "x");
  const auto lines = audited();
  EXPECT_GE(lines.size(), 10U);
  EXPECT_LT(lines.size(), 30U);
  EXPECT_LT(lines.at(0).path.size(), 1100U);
}

TEST_F(CivetwebServerTest, FailedJoinsAreCountedAndLimitedAndASuccessfulOneIsWrittenDown) {
  ports_.authenticate = root_only;
  double failures = 0;
  ports_.count = [&](const std::string&, double by) { failures += by; };
  int asked = 0;
  ports_.operate = [&](TaskRequest request, const Done<ApiResponse>& done) {
    ++asked;
    if (std::get<JoinNode>(request.task).body == "good") return done(ApiResponse{});
    done(fail(Code::PermissionDenied, "not known"));
  };
  ports_.knows_join_token = [](const std::string& body) { return body == "good"; };
  open();
  EXPECT_EQ(ask("POST", "/v1/join", "good").status, 200);
  ASSERT_EQ(audited().size(), 1U);
  EXPECT_EQ(audited()[0].path, "/v1/join");
  int refused = 0, waited = 0;
  for (int i = 0; i < 60; ++i) {
    const int status = ask("POST", "/v1/join", "bad").status;
    refused += status == 403 ? 1 : 0;
    waited += status == 429 ? 1 : 0;
  }
  EXPECT_EQ(refused + waited, 60);
  EXPECT_LT(asked, 15);  // the coordinator is not asked for the others
  EXPECT_EQ(ask("POST", "/v1/join", "good").status, 200);  // its token is known here
  EXPECT_EQ(failures, 60) << "with those that were not looked at";
  EXPECT_EQ(audited().size(), 2U + static_cast<unsigned>(refused));
}

TEST_F(CivetwebServerTest, AJoinThatIsRefusedForAnotherReasonIsWrittenDownToo) {
  ports_.authenticate = root_only;
  ports_.operate = [&](const TaskRequest&, const Done<ApiResponse>& done) {
    done(fail(Code::Conflict, "n4 has a valid certificate"));
  };
  open();
  EXPECT_EQ(ask("POST", "/v1/join", "{}").status, 409);
  const auto lines = audited();
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_EQ(lines[0].status, 409);
}

// A read that waits for news, from somebody whose right is taken back meanwhile.
TEST_F(CivetwebServerTest, AHeldReadEndsWhenItsRightIsTakenBack) {
  std::atomic<bool> taken_back = false;
  ports_.authenticate = [&](const Credentials&) -> Result<Caller> {
    if (taken_back) return fail(Code::PermissionDenied, "this token is not known here");
    return Caller{};
  };
  open();
  ClusterState state;
  put(state, "a", "1");
  state.tokens["x"] = {};
  become(state);
  for (const char* path : {"/v1/kv/a", "/v1/kv", "/v1/tokens"}) {
    taken_back = false;
    RawConnection held(port_);
    RawConnection stream(port_);
    held.send("GET " + std::string(path) + "?index=1000&wait=10m HTTP/1.1\r\nHost: n5\r\n" +
              "Connection: close\r\n\r\n");
    stream.send("GET /v1/watch HTTP/1.1\r\nHost: n5\r\n\r\n");
    stream.read_until(": muster\n\n");
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    taken_back = true;
    ++state.index;
    state.tokens[path] = {};
    become(state);  // nothing that it waits for has changed
    EXPECT_TRUE(held.read_all().starts_with("HTTP/1.1 401 ")) << path;
    EXPECT_EQ(stream.read_all(), "");
  }
}

TEST_F(CivetwebServerTest, AWholeTokenWhereAnIdBelongsIsNeverWrittenOrTold) {
  open();
  const identity::ApiToken token = identity::api_token(
      "an id"
      "and a secret of 20 b");
  const std::string whole = identity::text_of(token);
  EXPECT_EQ(ask("DELETE", "/v1/tokens/" + whole).status, 200);
  {
    const std::lock_guard lock(mutex_);
    ASSERT_EQ(writes_.size(), 1U);
    EXPECT_EQ(get<DeleteToken>(writes_[0]).id, token.id);  // as was meant
  }
  std::string said;
  for (const auto& [method, path] : std::vector<std::pair<std::string, std::string>>{
           {"DELETE", "/v1/tokens/" + whole.substr(0, whole.size() - 1)},
           {"POST", "/v1/nodes/" + whole + "/revoke"},
           {"DELETE", "/v1/users/certificates/" + whole},
           {"DELETE", "/v1/silences/" + whole},
           {"PUT", "/v1/leases/" + whole},
           {"PUT", "/v1/kv/" + whole},
           {"GET", "/v1/why/node/" + whole},
           {"DELETE", "/v1/workloads/a?access_token=" + whole},
           {"DELETE", "/v1/workloads/a?access_token=secret"},
           {"DELETE", "/v1/kv?" + whole},
           {"GET", "/v1/" + whole}}) {
    const auto answer = ask(method, path, "x", {{"Muster-Request-Id", whole}});
    EXPECT_GE(answer.status, 400) << method << path;
    said += answer.body;
  }
  for (const AuditRecord& line : audited()) said += audit_line(line, WallTime{});
  EXPECT_NE(said.find(token.id), std::string::npos);
  EXPECT_EQ(said.find(token.secret.substr(0, 8)), std::string::npos) << said;
  EXPECT_EQ(said.find("access_token=secret"), std::string::npos) << said;
  const std::lock_guard lock(mutex_);
  EXPECT_EQ(writes_.size(), 1U);
}

TEST_F(CivetwebServerTest, AUsersCertificateAtAWorkerIsToldWhereToGo) {
  front_ = "secret-of-this-process";
  ports_.authenticate = root_only;
  auto members = std::make_shared<MemberViews>();
  (*members)["m1"].meta.master = true;
  (*members)["m1"].meta.http = {"10.0.0.1", 7948};
  (*members)["n4"].meta.http = {"10.0.0.4", 7948};
  view_.members = members;
  open();
  const Headers ada =
      from("192.0.2.1", {{"X-Muster-Peer-Name", "ada"}, {"X-Muster-Peer-Role", "admin"}});
  const auto refused = ask("GET", "/v1/workloads", "", ada);
  EXPECT_EQ(refused.status, 403);
  EXPECT_NE(refused.body.find("m1 at https://10.0.0.1:7948"), std::string::npos) << refused.body;
  EXPECT_EQ(refused.body.find("10.0.0.4"), std::string::npos);
  EXPECT_EQ(ask("GET", "/v1/status", "", ada).status, 200);  // what it knows by itself
  become(ClusterState{});
  EXPECT_EQ(ask("GET", "/v1/workloads", "", ada).status, 200);
}

TEST_F(CivetwebServerTest, RootOnAWorkerReadsItsOwnAgentAndNothingElse) {
  front_ = "secret-of-this-process";
  ports_.authenticate = root_only;
  view_.self.name = "n4";
  open();
  const Headers own = from("192.0.2.1", {{"X-Muster-Peer-Own-Node", "true"}});
  for (const char* path : {"/v1/status", "/v1/problems"})
    EXPECT_EQ(ask("GET", path, "", own).status, 200) << path;
  for (const char* path : {"/v1/members", "/v1/workloads", "/v1/kv/a", "/v1/nodes/n5/logs"})
    EXPECT_EQ(ask("GET", path, "", own).status, 401) << path;
  EXPECT_EQ(ask("DELETE", "/v1/workloads/web", "", own).status, 401);
  Headers with_token = own;
  with_token.emplace_back("Authorization", "Bearer wrong");
  EXPECT_EQ(ask("GET", "/v1/status", "", with_token).status, 401);
  const std::lock_guard lock(mutex_);
  EXPECT_TRUE(writes_.empty());
}

TEST_F(CivetwebServerTest, RootOnAMasterReadsItsOwnAgentWhileNothingCanBeCheckedUnlessRevoked) {
  front_ = "secret-of-this-process";
  ports_.authenticate = [](const Credentials& shown) -> Result<Caller> {
    const bool is_revoked = shown.address == "192.0.2.2";
    return fail(is_revoked ? Code::PermissionDenied : Code::Unavailable, "refused");
  };
  open();
  Headers master{{"X-Muster-Peer-Name", "root@n1"}, {"X-Muster-Peer-Role", "admin"}};
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.1", master)).status, 503);
  master.emplace_back("X-Muster-Peer-Own-Node", "true");
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.1", master)).status, 200);
  EXPECT_EQ(ask("GET", "/v1/members", "", from("192.0.2.1", master)).status, 503);
  EXPECT_EQ(ask("GET", "/v1/status", "", from("192.0.2.2", master)).status, 401);
}

TEST_F(CivetwebServerTest, AStreamEndsWhenWhatItShowedIsTakenBack) {
  std::atomic<bool> taken_back = false;
  ports_.authenticate = [&](const Credentials&) -> Result<Caller> {
    if (taken_back) return fail(Code::PermissionDenied, "not known");
    return Caller{};
  };
  open();
  ClusterState state;
  put(state, "a", "1");
  become(state);
  RawConnection connection(port_);
  connection.send("GET /v1/watch?index=0 HTTP/1.1\r\nHost: n5\r\n\r\n");
  EXPECT_NE(connection.read_until("}\n\n").find("event: put\n"), std::string::npos);
  taken_back = true;
  put(state, "a", "secret");
  become(state);
  EXPECT_EQ(connection.read_all(), "");
}

TEST_F(CivetwebServerTest, APlainAgentAnswersUnderNoNameThatAWebPageBroughtWithIt) {
  open();
  const auto asked_as = [&](const std::string& host, const std::string& path) {
    RawConnection connection(port_);
    connection.send("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n");
    return connection.read_all().substr(9, 3);
  };
  for (const char* host :
       {"127.0.0.1:7948", "10.0.0.1", "localhost:7948", "n5", "n5:7948", "[::1]:7948"}) {
    EXPECT_EQ(asked_as(host, "/v1/status"), "200") << host;
  }
  for (const char* host : {"evil.example:7948", "evil.example", "n5.evil.example", "127.0.0.1.x"}) {
    EXPECT_EQ(asked_as(host, "/v1/status"), "421") << host;
    EXPECT_EQ(asked_as(host, "/metrics"), "200") << host;
  }
}

}  // namespace
}  // namespace muster::agent
