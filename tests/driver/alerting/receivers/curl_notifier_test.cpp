#include "alerting/receivers/curl_notifier.h"

#include <atomic>
#include <future>
#include <memory>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "alerting/quorum_alert_sender.h"
#include "alerting/receivers/curl_transport.h"
#include "tests/driver/posix_http_fixture.h"
#include "tests/unit/alerting/example_configs.h"

namespace muster::alerting {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr WallTime kWall{seconds(1'700'000'000)};

struct CurlNotifierTest : testing::Test {
  void make(const std::string& url) {
    const auto config = webhooks_to({"ops"});
    config->receivers[0].integrations[0].url = {url};
    config->receivers[0].integrations[0].headers = {{"Authorization", "Bearer abc"}};
    pipeline.emplace(DeliveryOptions{config});
    pipeline->set(Alert{{{"alertname", "NodeFailed"}, {"node", "n1"}}, {}, kWall}, {}, kWall, now);
    EXPECT_TRUE(pipeline->tick(kWall, now).empty());
  }
  // Jumps to the pipeline's next deadline and carries out what it then asks for.
  DeliveryOutcome deliver_next(Duration timeout = seconds(10)) {
    now = pipeline->deadline();
    for (Deliver order : pipeline->tick(kWall, now)) {
      const auto to = std::make_shared<Integration>(*order.to);
      to->timeout = timeout;
      order.to = to;
      auto promise = std::make_shared<std::promise<DeliveryOutcome>>();
      auto outcome = promise->get_future();
      notifier.deliver(order, [promise](DeliveryOutcome o) { promise->set_value(std::move(o)); });
      if (outcome.wait_for(seconds(20)) != std::future_status::ready) break;
      DeliveryOutcome got = outcome.get();
      pipeline->on_delivery(order.id, got, kWall, now);
      return got;
    }
    ADD_FAILURE() << "no outcome";
    return {};
  }
  static std::string header(const std::string& request, const std::string& name) {
    const std::size_t at = request.find("\r\n" + name + ": ");
    if (at == std::string::npos) return {};
    const std::size_t begin = at + name.size() + 4;
    return request.substr(begin, request.find("\r\n", begin) - begin);
  }

  Instant now{seconds(100)};
  CurlNotifier notifier;
  std::optional<QuorumAlertSender> pipeline;
};

TEST_F(CurlNotifierTest, PostsThePayloadWithItsHeaders) {
  HttpFixture server([](const std::string&) { return http_reply(200); });
  make(server.url("/hook?x=1"));
  EXPECT_EQ(deliver_next().status, 200);
  const std::string request = server.requests().at(0);
  EXPECT_TRUE(request.starts_with("POST /hook?x=1 HTTP/1.1\r\n")) << request;
  EXPECT_EQ(header(request, "Content-Type"), "application/json");
  EXPECT_EQ(header(request, "Authorization"), "Bearer abc");
  EXPECT_EQ(header(request, "Idempotency-Key").size(), 16U);
  const auto body = nlohmann::json::parse(request.substr(request.find("\r\n\r\n") + 4));
  EXPECT_EQ(body["version"], "4");
  EXPECT_EQ(body["status"], "firing");
}

TEST_F(CurlNotifierTest, A500IsRetriedWithTheSameKeyUntilThe200) {
  std::atomic<int> answered = 0;
  HttpFixture server([&](const std::string&) { return http_reply(answered++ == 0 ? 500 : 200); });
  make(server.url());
  EXPECT_EQ(deliver_next().status, 500);
  const Instant failed = now;
  EXPECT_EQ(deliver_next().status, 200);
  EXPECT_EQ(now, failed + milliseconds(300));
  const auto requests = server.requests();
  EXPECT_EQ(header(requests.at(0), "Idempotency-Key"), header(requests.at(1), "Idempotency-Key"));
  EXPECT_EQ(pipeline->deadline(), now + std::chrono::hours(4));  // the reminder
}

TEST_F(CurlNotifierTest, ARefusedConnectionIsNoStatusAndIsRetried) {
  make("http://127.0.0.1:" + std::to_string(closed_port()));
  const DeliveryOutcome outcome = deliver_next();
  EXPECT_EQ(outcome.status, 0);
  EXPECT_NE(outcome.error, "");
  EXPECT_EQ(pipeline->deadline(), now + milliseconds(300));
}

TEST_F(CurlNotifierTest, ASlowReceiverTimesOut) {
  HttpFixture server([](const std::string&) { return std::nullopt; });
  make(server.url());
  const DeliveryOutcome outcome = deliver_next(milliseconds(200));
  EXPECT_EQ(outcome.status, 0);
  EXPECT_NE(outcome.error.find("timed out"), std::string::npos) << outcome.error;
}

TEST_F(CurlNotifierTest, ALongAnswerIsStillAnAnswer) {
  HttpFixture server([](const std::string&) { return http_reply(200, std::string(1 << 20, 'x')); });
  make(server.url());
  EXPECT_EQ(deliver_next().status, 200);
}

TEST_F(CurlNotifierTest, WhoSaysOkayWasToldWhateverComesOfTheBody) {
  for (const char* answer :
       {"HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 300\r\n\r\nok",
        "HTTP/1.1 204 X\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 202 Accepted\r\n\r\n"}) {
    HttpFixture server([&](const std::string&) { return answer; });
    make(server.url());
    const DeliveryOutcome outcome = deliver_next();
    EXPECT_EQ(outcome.status / 100, 2) << answer;
    EXPECT_EQ(outcome.error, "") << answer;
  }
}

TEST_F(CurlNotifierTest, WhoSaysOkayAndNeverHangsUpIsNotWaitedFor) {
  HttpFixture server([](const std::string&) { return "HTTP/1.1 200 OK\r\n\r\n"; },
                     HttpFixture::Then::Stay);
  make(server.url());
  EXPECT_EQ(deliver_next(seconds(60)).status, 200);
}

TEST_F(CurlNotifierTest, ARedirectOfTheWholeRequestIsFollowedOnTheSameHost) {
  for (const int status : {307, 308}) {
    HttpFixture server([&](const std::string& request) {
      return request.starts_with("POST /b ") ? http_reply(200)
                                             : http_reply(status, "", "Location: /b\r\n");
    });
    make(server.url("/a"));
    EXPECT_EQ(deliver_next().status, 200);
    const auto requests = server.requests();
    ASSERT_EQ(requests.size(), 2U);
    EXPECT_EQ(header(requests[1], "Idempotency-Key"), header(requests[0], "Idempotency-Key"));
    EXPECT_EQ(header(requests[1], "Authorization"), "Bearer abc");
    EXPECT_TRUE(requests[1].ends_with(requests[0].substr(requests[0].find("\r\n\r\n"))));
  }
}

TEST_F(CurlNotifierTest, OtherRedirectsAreNamedWithoutSecrets) {
  const auto named = [&](int status, const std::string& target) {
    HttpFixture server(
        [&](const std::string&) { return http_reply(status, "", "Location: " + target + "\r\n"); });
    make(server.url("/hooks/T0/s3cret"));
    const DeliveryOutcome outcome = deliver_next();
    EXPECT_EQ(outcome.status, status);
    EXPECT_EQ(server.requests().size(), 1U);
    return outcome.error;
  };
  EXPECT_EQ(named(308, "https://new.invalid/in?token=abc"),
            "HTTP 308, a redirect to https://new.invalid/in, which is not followed");
  EXPECT_EQ(named(301, "https://u:p@new.invalid:8443/hooks/T0/s3cret/"),
            "HTTP 301, a redirect to https://new.invalid:8443/[its path]/, which is not followed");
  EXPECT_TRUE(named(302, "/login").ends_with("/login, which is not followed"));
}

TEST_F(CurlNotifierTest, ARefusalIsHandedOnWithItsFirstLine) {
  HttpFixture server([](const std::string&) { return http_reply(400, "no_text\nmore"); });
  make(server.url());
  EXPECT_EQ(deliver_next().error, "HTTP 400 \"no_text\"");
}

TEST_F(CurlNotifierTest, RetryAfterReachesThePipeline) {
  HttpFixture server([](const std::string&) { return http_reply(429, "", "Retry-After: 9\r\n"); });
  make(server.url());
  EXPECT_EQ(deliver_next().retry_after, Duration(seconds(9)));
  EXPECT_EQ(pipeline->deadline(), now + seconds(9));
}

HttpRequest request_through(const std::string& proxy, const std::string& no_proxy = "") {
  Transport transport;
  transport.proxy.text = proxy;
  transport.no_proxy = no_proxy;
  HttpRequest request;
  request.url = "https://hooks.a.test/x:1";
  use_transport(transport, request);
  return request;
}

TEST(CurlTransportTest, AnHttpProxyWithoutAPortIsAtPort80) {
  EXPECT_EQ(request_through("http://u:p@proxy.test/").proxy, "http://u:p@proxy.test:80");
  EXPECT_EQ(request_through("http://[::1]").proxy, "http://[::1]:80");
  for (const char* same : {"", "http://proxy.test:3128", "https://proxy.test"})
    EXPECT_EQ(request_through(same).proxy, same);
}

TEST(CurlTransportTest, ExceptionsMayHaveWildcardsAndPorts) {
  const auto exceptions = [](const char* list) {
    return request_through("http://proxy.test", list).no_proxy;
  };
  EXPECT_EQ(exceptions("*.a.test, b.test:443,c.test:80,[::1]:443,::2,10.0.0.0/8"),
            ".a.test,b.test,::1,::2,10.0.0.0/8");
  EXPECT_EQ(exceptions("b.test, *"), "*");
}

}  // namespace
}  // namespace muster::alerting
