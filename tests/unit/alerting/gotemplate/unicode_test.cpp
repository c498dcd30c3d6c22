#include "alerting/gotemplate/unicode.h"

#include <gtest/gtest.h>

namespace muster::alerting::gotemplate {
namespace {

TEST(Unicode, CaseFollowsTheSimpleMappings) {
  EXPECT_EQ(to_upper("aßéя1"), "AßÉЯ1");
  EXPECT_EQ(to_lower("A\u1e9eÉЯ1"), "aßéя1");
  EXPECT_EQ(to_title("ßa e\u0301COLE 中a"), "Ssa E\u0301cole 中A");
  EXPECT_EQ(to_title("თბილისი ΟΔΟΣ ǆungla co\u00adoperate"), "თბილისი Οδος ǅungla Co\u00adoperate");
}

TEST(Unicode, ControlAndFormatCharactersAndOtherSpacesAreNotPrintable) {
  for (const char32_t point : {U' ', U'~', U'é', U'€', U'\U0001f525'})
    EXPECT_TRUE(is_printable(point));
  for (const char32_t point : {U'\n', U'\x7f', U'\u00a0', U'\u200b', U'\u2028', U'\ue000'})
    EXPECT_FALSE(is_printable(point));
}

TEST(Unicode, WordsHaveLettersDigitsAndUnderscores) {
  for (const char32_t point : {U'_', U'7', U'z', U'я', U'中'}) EXPECT_TRUE(is_word_rune(point));
  for (const char32_t point : {U'-', U' ', U'€', U'\ufffd'}) EXPECT_FALSE(is_word_rune(point));
}

TEST(Unicode, TrimmingRemovesEveryKindOfSpace) {
  EXPECT_EQ(trim_space("\t\u00a0\u3000a \u200b\u2029\r\n"), "a \u200b");
}

}  // namespace
}  // namespace muster::alerting::gotemplate
