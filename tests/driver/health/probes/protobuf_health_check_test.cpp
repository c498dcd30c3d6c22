#include "health/probes/protobuf_health_check.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

std::string frame(std::string message) {
  return std::string(4, '\0') + static_cast<char>(message.size()) + message;
}

TEST(HealthCheck, AsksForAServiceOrForTheWholeServer) {
  EXPECT_EQ(health_check_request("web"), frame("\x0a\x03web"));
  EXPECT_EQ(health_check_request(""), frame(""));
}

TEST(HealthCheck, OnlyServingIsHealthy) {
  EXPECT_TRUE(check_serving(frame("\x08\x01")));
  EXPECT_TRUE(check_serving(frame("\x12\x01x\x08\x01"))) << "a field that came later";
  for (const auto& [answer, why] : std::vector<std::pair<std::string, std::string>>{
           {frame("\x08\x02"), "NOT_SERVING"},
           {frame("\x08\x03"), "SERVICE_UNKNOWN"},
           {frame(""), "UNKNOWN"},
           {frame("\x08\x09"), "status 9"},
           {frame("\x08"), "its answer is no HealthCheckResponse"},
           {frame("\x0a\x7fx"), "its answer is no HealthCheckResponse"},
           {"", "its answer is cut or longer than it says"},
           {frame("\x08\x01").substr(0, 6), "its answer is cut or longer than it says"},
           {frame("\x08\x01") + "x", "its answer is cut or longer than it says"},
           {'\1' + frame("\x08\x01").substr(1), "its answer is compressed"}}) {
    const Status serving = check_serving(answer);
    ASSERT_FALSE(serving) << why;
    EXPECT_EQ(serving.error().text, why);
  }
}

}  // namespace
}  // namespace muster::health
