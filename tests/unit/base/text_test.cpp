#include "base/text.h"

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace muster {
namespace {

using TextParts = std::vector<std::string_view>;

TEST(Text, TrimRemovesOnlyTheGivenCharactersAtTheEnds) {
  EXPECT_EQ(trim(" \ta b\r\n"), "a b");
  EXPECT_EQ(trim(" \ta\n ", " "), "\ta\n");
  EXPECT_EQ(trim(" \n"), "");
  EXPECT_EQ(trim(""), "");
  EXPECT_EQ(trim_end(" a \r\n", "\r\n"), " a ");
}

TEST(Text, OnlyAsciiLettersHaveACase) {
  EXPECT_EQ(lower_case("@AZ[É"), "@az[É");
  EXPECT_EQ(upper_case("`az{é"), "`AZ{é");
  EXPECT_TRUE(equal_ignoring_case("Host", "hOST"));
  EXPECT_FALSE(equal_ignoring_case("host", "hosts"));
  EXPECT_FALSE(equal_ignoring_case("[", "{"));
  EXPECT_TRUE(starts_with_ignoring_case("HTTPS://a", "https:"));
  EXPECT_FALSE(starts_with_ignoring_case("http", "https:"));
}

TEST(Text, SplitKeepsEmptyPartsAndSplitNonemptyDoesNot) {
  EXPECT_EQ(split(",a;b,,", ",;"), (TextParts{"", "a", "b", "", ""}));
  EXPECT_EQ(split("", ","), TextParts(1));
  EXPECT_EQ(split_nonempty(",a;b,,", ",;"), (TextParts{"a", "b"}));
  EXPECT_TRUE(split_nonempty("", ",").empty());
}

TEST(Text, JoinUndoesSplit) {
  EXPECT_EQ(join(split(",a,,b", ","), ","), ",a,,b");
  EXPECT_EQ(join(TextParts(), ", "), "");
}

TEST(Text, HexadecimalHasTwoDigitsForEachByte) {
  EXPECT_EQ(to_hex(std::string("\0\x0f\xa0", 3)), "000fa0");
  const std::array<unsigned char, 2> bytes{1, 255};
  EXPECT_EQ(to_hex(bytes), "01ff");
}

}  // namespace
}  // namespace muster
