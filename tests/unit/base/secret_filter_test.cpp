#include "base/secret_filter.h"

#include <vector>

#include <gtest/gtest.h>

namespace muster {
namespace {

std::string without(std::string_view secret, const std::string& text) {
  return hide_secrets(text, std::vector{secret});
}

TEST(SecretFilter, HidesASecretAndThePasswordInIt) {
  constexpr std::string_view kUrl = "postgres://app:tulip@db/app\n";
  EXPECT_EQ(without(kUrl, "cannot use postgres://app:tulip@db/app!"), "cannot use <secret>!");
  EXPECT_EQ(without(kUrl, "wrong password tulip for app"), "wrong password <secret> for app");
  EXPECT_EQ(without(kUrl, "connection refused"), "connection refused");
}

TEST(SecretFilter, HidesWhatIsLeftOfASecretThatWasCut) {
  EXPECT_EQ(without("0123456789abcdef", "key 01234"), "key <secret>");
  EXPECT_EQ(without("0123456789abcdef", "6789abcdef is wrong"), "<secret> is wrong");
}

TEST(SecretFilter, HidesASecretWhoseSpecialCharactersWereReplaced) {
  EXPECT_EQ(without("long-start\xff long-finish", "long-start? long-finish"), "<secret>");
  EXPECT_EQ(without("gr\xc3\xbcn-s\xc3\xbc\xc3\x9f", "?[0m not gr??n-s????"), "?[0m not <secret>");
}

TEST(SecretFilter, HidesASecretThatWasEscapedOrLostItsTabs) {
  EXPECT_EQ(without(R"(k9"Lm\2x)", R"(is "k9\"Lm\\2x")"), R"(is "<secret>")");
  EXPECT_EQ(without("it's-a'b", R"(is 'it'\''s-a'\''b')"), "is '<secret>'");
  EXPECT_EQ(without("ab1\tcd2\tef3", "is ab1 cd2 ef3"), "is <secret>");
  EXPECT_EQ(without("password=[hunter2]", "not hunter2."), "not <secret>.");
}

TEST(SecretFilter, HidesASecretWhicheverBytesAnEncoderHasEscaped) {
  for (const char* form :
       {"a%2Bb%2Fc%20d%26e", "a%2bb/c+d%26e", "a&#43;b&#x2F;c d&amp;e", R"(a\u002Bb\/c d\u0026e)"})
    EXPECT_EQ(without("a+b/c d&e", "see /x/" + std::string(form) + "!"), "see /x/<secret>!")
        << form;
  EXPECT_EQ(without("50%25off", "is 50%25off or 50%2525off"), "is <secret> or <secret>");
  EXPECT_EQ(without("tulip", "100% %4 &#999; &#; \\u00"), "100% %4 &#999; &#; \\u00");
}

}  // namespace
}  // namespace muster
