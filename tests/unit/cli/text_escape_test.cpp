#include "cli/text_escape.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(Escaped, ControlCharactersAreEscaped) {
  EXPECT_EQ(escaped("a\x1b[2J\n\tb\x7f\r"), "a\\x1b[2J\\n\\tb\\x7f\\r");
  EXPECT_EQ(escaped("\xc2\x9b"
                    "2J"),
            "\\u009b2J");
}

TEST(Escaped, BidiControlsAreEscaped) {
  EXPECT_EQ(escaped("user\u202etxt.exe"), "user\\u202etxt.exe");
  EXPECT_EQ(escaped("\u2066\u2069\u200f\u061c\u2028"), "\\u2066\\u2069\\u200f\\u061c\\u2028");
}

TEST(Escaped, LettersOfEveryScriptStayAsTheyAre) {
  const std::string text = "M\u00fcnchen \u6771\u4eac \u05ea\u05dc \u0642 \U0001f600";
  EXPECT_EQ(escaped(text), text);
}

TEST(Escaped, InvalidUtf8IsEscapedByteByByte) {
  EXPECT_EQ(escaped("\xff\u00e4\xe2\x82"), "\\xff\u00e4\\xe2\\x82");
  EXPECT_EQ(escaped("\xed\xa0\x80"), "\\xed\\xa0\\x80");  // a surrogate
}

TEST(Escaped, ADocumentKeepsItsLines) {
  EXPECT_EQ(escaped("a\tb\nc\x1b\r\n", Lines::Whole), "a\tb\nc\\x1b\\r\n");
}

TEST(Escaped, CountsTheBytesOfAnIncompleteLastCharacter) {
  EXPECT_EQ(unfinished_bytes(""), 0U);
  EXPECT_EQ(unfinished_bytes("abc"), 0U);
  EXPECT_EQ(unfinished_bytes("a\xc3"), 1U);
  EXPECT_EQ(unfinished_bytes("a\xe2\x82"), 2U);
  EXPECT_EQ(unfinished_bytes("a\xe2\x82\xac"), 0U);
  EXPECT_EQ(unfinished_bytes("a\xf0\x9f\x98"), 3U);
  EXPECT_EQ(unfinished_bytes("\x80\x80\x80\x80"), 0U);
}

}  // namespace
}  // namespace muster::agent
