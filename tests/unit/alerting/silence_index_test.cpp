// Tests the index of silences, and the analysis of patterns that it relies on.
#include "alerting/silence_index.h"

#include <regex>

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

TEST(SilenceIndex, OnlySilencesWhosePrefixFitsAreTried) {
  int tried = 0;
  const WholeMatch counted = [&](std::string_view text, const std::string& pattern) {
    ++tried;
    return Result<bool>(std::regex_match(std::string(text), std::regex(pattern)));
  };
  SilenceIndex index;
  for (int i = 0; i < 1000; ++i)
    index.add(std::to_string(i),
              {{{"node", MatchKind::Regex, "x" + std::to_string(i) + "-.*"}}, {}, {}, {}, {}});
  index.add("any", {{{"node", MatchKind::Regex, ".*-a"}}, {}, {}, {}, {}});
  std::uint64_t work = 0;
  EXPECT_EQ(index.matching({{"node", "x17-a"}}, counted, work),
            (std::vector<std::string>{"17", "any"}));
  EXPECT_EQ(tried, 2);
}

TEST(SilenceIndex, TheRequiredPrefixOmitsOptionalCharacters) {
  for (const auto& [pattern, prefix] :
       std::vector<std::pair<std::string, std::string>>{{"web.*", "web"},
                                                        {"web", "web"},
                                                        {"webs?", "web"},
                                                        {"web*", "we"},
                                                        {"web{0}", "we"},
                                                        {"web|db", ""},
                                                        {"(?i)web", ""},
                                                        {"web[0-9]", "web"},
                                                        {"web(?i)*", "we"}}) {
    EXPECT_EQ(required_prefix({"node", MatchKind::Regex, pattern}), prefix) << pattern;
  }
  EXPECT_EQ(required_prefix({"node", MatchKind::NotRegex, "web.*"}), "");
}

TEST(SilenceIndex, TheRequiredTextOmitsOptionalCharacters) {
  for (const auto& [pattern, text] :
       std::vector<std::pair<std::string, std::string>>{{R"(.*(web|db)-17\.[a-z]+.*)", "-17."},
                                                        {".*webs?", "web"},
                                                        {R"(.*a\.*b)", "a"},
                                                        {".*web{0,20}", "we"},
                                                        {R"([\]abc]x)", "x"},
                                                        {R"(\d+-eu)", "-eu"},
                                                        {R"(\x41b)", ""},
                                                        {"a{|b}c", ""},
                                                        {".*web|db", ""},
                                                        {"(web)?", ""},
                                                        {".*(?i)web", ""}}) {
    EXPECT_EQ(required_text({"node", MatchKind::Regex, pattern}), text) << pattern;
  }
  EXPECT_EQ(required_text({"node", MatchKind::NotRegex, ".*web"}), "");
}

TEST(SilenceIndex, RepetitionsAndUnicodeClassesMakeAPatternCostly) {
  const auto cost = [](const char* pattern) {
    return cost_of({"node", MatchKind::Regex, pattern});
  };
  EXPECT_LT(cost("(web|db)-[0-9]{1,3}\\.example\\.org"), 100U);
  EXPECT_GT(cost("\\pL{100}"), kSilenceCostMax);
  EXPECT_GT(cost("((abcdefghijklmnopqrstuvwxyz){10}){1,100}"), kSilenceCostMax);
}

}  // namespace
}  // namespace muster::alerting
