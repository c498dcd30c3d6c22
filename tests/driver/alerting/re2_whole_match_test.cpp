#include "alerting/re2_whole_match.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

TEST(WholeMatchTest, MatchesOnlyTheWholeTextAndRejectsInvalidPatterns) {
  const WholeMatch match = make_whole_match();
  for (int again = 0; again < 2; ++again) {
    EXPECT_EQ(match("web-1", "web.*"), true);
    EXPECT_EQ(match("a web", "web"), false);
    EXPECT_EQ(match("b", "a|b"), true);
    EXPECT_EQ(match("", ""), true);
    const Result<bool> wrong = match("a", "(");
    ASSERT_FALSE(wrong);
    EXPECT_NE(wrong.error().text.find("RE2"), std::string::npos) << wrong.error().text;
  }
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(match("x", "x{" + std::to_string(i) + "}"), i == 1);
}

}  // namespace
}  // namespace muster::alerting
