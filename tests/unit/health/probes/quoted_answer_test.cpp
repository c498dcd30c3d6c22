#include "health/probes/quoted_answer.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

struct QuotedAnswerTest : testing::Test {
  std::string message_for(std::string body, bool is_stored = true, const char* why = "status 503") {
    ProbeResult result = failed(why);
    result.body = std::move(body);
    answer.add_to(result, {{"key", "s3cret  value"}}, is_stored);
    EXPECT_EQ(result.body, "");
    return result.message;
  }
  QuotedAnswer answer;
};

TEST_F(QuotedAnswerTest, QuotesTheStartAsOneLineWithoutSecretsOrHtml) {
  EXPECT_EQ(message_for("\n database\r\n is down\n", false), "status 503: database is down");
  EXPECT_EQ(message_for("s3cret  value is wrong", false), "status 503: <secret> is wrong");
  EXPECT_EQ(message_for(" <html>down", false), "status 503");
  EXPECT_EQ(message_for("", false), "status 503");
  EXPECT_EQ(message_for(std::string(152, 'x') + "s3cret  value", false),
            "status 503: " + std::string(152, 'x') + "<se...");
}

TEST_F(QuotedAnswerTest, AnAnswerThatAlwaysDiffersIsRarelyReplaced) {
  for (int run = 0; run < QuotedAnswer::kKeptRunsMax; ++run)
    ASSERT_EQ(message_for("request " + std::to_string(run)), "status 503: request 0");
  EXPECT_EQ(message_for("a later one"), "status 503: a later one");
}

TEST_F(QuotedAnswerTest, ALastingAnswerAnotherFailureOrANewOutageReplacesIt) {
  for (const char* body : {"starting", "no disk", "no disk"})
    EXPECT_EQ(message_for(body), "status 503: starting");
  EXPECT_EQ(message_for("no disk"), "status 503: no disk");
  EXPECT_EQ(message_for("a bug", true, "status 500"), "status 500: a bug");
  EXPECT_EQ(message_for("another bug", false, "status 500"), "status 500: another bug");
}

}  // namespace
}  // namespace muster::health
