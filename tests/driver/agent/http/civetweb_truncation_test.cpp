// Tests that only complete requests are executed, and that a response is either complete or visibly
// truncated.
#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tests/driver/agent/http/civetweb_fixture.h"

namespace muster::agent {
namespace {

using std::chrono::seconds;

class CivetwebTruncationTest : public CivetwebServerTest {
 protected:
  // Sends the bytes, closes the sending side, and returns the response.
  std::string send_and_close(const std::string& bytes) {
    RawConnection connection(port_);
    connection.send(bytes);
    connection.end_sending();
    return connection.read_all();
  }
  std::string send_request(const std::string& line, const std::string& fields,
                           const std::string& body) {
    return send_and_close(line + " HTTP/1.1\r\nHost: n5\r\n" + fields + "\r\n" + body);
  }
  std::size_t write_count() {
    const std::lock_guard lock(mutex_);
    return writes_.size();
  }
};

TEST_F(CivetwebTruncationTest, ATruncatedRequestIsRefusedAndNotExecuted) {
  open();
  const std::string spec = "name: web\ncommand: [x]\nreplicas: 12";
  const std::string length = "Content-Length: " + std::to_string(spec.size()) + "\r\n";
  const std::string chunked = "Transfer-Encoding: chunked\r\n";
  const std::string cut_spec = spec.substr(0, spec.size() - 1);
  const std::vector<std::string> answers{
      send_request("PUT /v1/kv/a", "Content-Length: 1000\r\n", "0123456789"),
      send_request("PUT /v1/kv/a", "Content-Length: 1000\r\n", ""),
      send_request("POST /v1/workloads", length, cut_spec),
      send_request("PUT /v1/kv/a", chunked, "a\r\n0123456789\r\n"),
      send_request("PUT /v1/kv/a", chunked, "a\r\n0123456789\r\n0"),
      send_request("PUT /v1/kv/a", chunked, "a\r\n01234"),
      send_request("PUT /v1/kv/a", chunked, "a"),
      send_request("PUT /v1/kv/a", chunked, ""),
      send_request("PUT /v1/kv/a", chunked, "x\r\n0123456789\r\n0\r\n\r\n"),
      send_request("DELETE /v1/kv/a", "Content-Length: 2\r\n", "{"),
      send_request("DELETE /v1/workloads/web", chunked, "2\r\n{}\r\n"),
  };
  for (std::size_t i = 0; i < answers.size(); ++i) {
    EXPECT_TRUE(answers[i].starts_with("HTTP/1.1 400 ")) << i << answers[i];
    EXPECT_NE(answers[i].find("\r\nConnection: close\r\n"), std::string::npos) << i;
    EXPECT_NE(answers[i].find("nothing was done"), std::string::npos) << i;
  }
  EXPECT_EQ(write_count(), 0U);
  const std::vector<std::string> whole{
      send_request("PUT /v1/kv/a", "Content-Length: 10\r\n", "0123456789"),
      send_request("PUT /v1/kv/a", chunked, "a\r\n0123456789\r\n0\r\n\r\n"),
      send_request("PUT /v1/kv/a", "", ""),
      send_request("DELETE /v1/kv/a", "Content-Length: 2\r\n", "{}"),
      send_request("POST /v1/workloads", length, spec),
  };
  for (const std::string& answer : whole)
    EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 ")) << answer;
  EXPECT_EQ(write_count(), whole.size());
}

TEST_F(CivetwebTruncationTest, AStalledRequestGets408AndIsNotExecuted) {
  open();
  RawConnection connection(port_);
  connection.send("PUT /v1/kv/a HTTP/1.1\r\nHost: n5\r\nContent-Length: 1000\r\n\r\n0123456789");
  const std::string answer = connection.read_all();
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 408 ")) << answer;
  EXPECT_EQ(write_count(), 0U);
}

TEST_F(CivetwebTruncationTest, AnAmbiguousHeadIsRefused) {
  open();
  for (const char* fields :
       {"Host: evil\r\n", "Content-Length: 1\r\nContent-Length: 2\r\n", "Content-Length: 1x\r\n",
        "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n"}) {
    const std::string answer = send_request("PUT /v1/kv/a", fields, "a");
    EXPECT_TRUE(answer.starts_with("HTTP/1.1 400 ")) << fields << answer;
  }
  EXPECT_EQ(write_count(), 0U);
}

TEST_F(CivetwebTruncationTest, AnHttp10ClientIsAnsweredAndDisconnected) {
  open();
  for (const char* fields : {"", "Host: n5\r\n", "Connection: keep-alive\r\n"}) {
    RawConnection connection(port_);
    connection.send("GET /v1/status HTTP/1.0\r\n" + std::string(fields) + "\r\n");
    const std::string answer = connection.read_all();  // returns when the server closes
    EXPECT_TRUE(answer.starts_with("HTTP/1.1 200 ")) << answer;
    EXPECT_NE(answer.find("\r\nConnection: close\r\n"), std::string::npos);
  }
}

// Returns the keys of the events in order. Ignores an incomplete event at the end of the stream.
std::vector<std::string> event_keys(const std::string& stream) {
  std::vector<std::string> keys;
  for (std::size_t at = 0, end = 0; (end = stream.find("\n\n", at)) != std::string::npos;) {
    const std::string event = stream.substr(at, end - at);
    at = end + 2;
    const std::size_t key = event.find("{\"key\":\"");
    if (key == std::string::npos) continue;
    EXPECT_TRUE(event.ends_with("}")) << event.substr(0, 100);
    keys.push_back(event.substr(key + 8, 3));
  }
  return keys;
}

TEST_F(CivetwebTruncationTest, ASlowReaderGetsAllEventsInOrderOrIsDisconnected) {
  open();
  ClusterState state;
  put(state, "k00", "");
  become(state);
  RawConnection connection(port_);
  connection.send("GET /v1/watch?index=0 HTTP/1.1\r\nHost: n5\r\n\r\n");
  std::string stream = connection.read_until("}\n\n");
  for (int i = 1; i <= 20; ++i) {
    put(state, "k" + std::to_string(100 + i).substr(1), std::string(500'000, 'x'));
    become(state);
    std::this_thread::sleep_for(std::chrono::milliseconds(400));  // the client is not reading
  }
  put(state, "last", "");
  become(state);
  stream += connection.read_past("{\"key\":\"last\"");
  const auto keys = event_keys(stream);
  ASSERT_GE(keys.size(), 2U);
  for (std::size_t i = 0; i < std::min<std::size_t>(keys.size(), 21); ++i) {
    EXPECT_EQ(keys[i], "k" + std::to_string(100 + i).substr(1)) << "one is missing before it";
  }
}

TEST_F(CivetwebTruncationTest, AnUnfinishedResponseIsVisiblyTruncated) {
  open();
  ClusterState state;
  for (int i = 0; i < 20; ++i) put(state, "k" + std::to_string(i), std::string(500'000, 'x'));
  become(state);
  RawConnection connection(port_);
  const std::string get = "GET /v1/kv HTTP/1.1\r\nHost: n5\r\n\r\n";
  std::string many;
  for (int i = 0; i < 8; ++i) many += get;
  connection.send(many);
  std::this_thread::sleep_for(seconds(7));  // longer than the server waits for a reader
  const std::string got = connection.read_past("\x01 never");
  EXPECT_GT(got.size(), 32'000U);
  EXPECT_LT(got.size(), 1'000'000U) << "the kernel has held much for a client that does not read";
  for (std::size_t at = 0; at < got.size();) {
    ASSERT_EQ(got.substr(at, 13), "HTTP/1.1 200 ") << "what was cut is followed by something else";
    const std::size_t length = std::stoul(got.substr(got.find("Content-Length: ", at) + 16, 12));
    at = got.find("\r\n\r\n", at) + 4 + length;
  }
}

}  // namespace
}  // namespace muster::agent
