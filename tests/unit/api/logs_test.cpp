#include "api/logs.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

Result<LogQuery> parsed(std::string_view raw) { return log_query(*Query::parse(raw)); }

TEST(LogQuery, DefaultsToTheLastHundredLines) {
  EXPECT_EQ(parsed("")->lines, 100U);
  EXPECT_EQ(parsed("lines=0")->lines, 0U);
  const auto since = parsed("lines=10000&since=5m");
  EXPECT_EQ(since->lines, 10'000U);
  EXPECT_EQ(since->since, std::chrono::minutes(5));
}

TEST(LogQuery, APositionExcludesOtherParametersAndHasNoLineLimit) {
  EXPECT_EQ(parsed("after=7-12")->after, "7-12");
  EXPECT_FALSE(parsed("after=7-12")->lines);
  EXPECT_FALSE(parsed("after=7-12&lines=3"));
  EXPECT_FALSE(parsed("after=7-12&since=3s"));
}

TEST(LogQuery, InvalidValuesAreRefused) {
  for (const char* wrong : {"lines=10001", "lines=-1", "since=5", "since=soon"}) {
    EXPECT_EQ(parsed(wrong).error().code, Code::InvalidArgument) << wrong;
  }
}

TEST(LogResponse, IncludesTheEndPosition) {
  const ApiResponse response = log_response({"a\nb", "7-3"}, {});
  EXPECT_EQ(response.body, "a\nb");
  EXPECT_EQ(response.header(kLogPositionHeader), "7-3");
  const ApiResponse json = log_response({"a\xff", "7-3"}, *parsed("after=7-1&json"));
  EXPECT_EQ(json.body, "{\"position\":\"7-3\",\"skipped\":false,\"text_base64\":\"Yf8=\"}\n");
}

}  // namespace
}  // namespace muster::agent
