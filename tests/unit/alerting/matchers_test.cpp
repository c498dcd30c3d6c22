// Tests the parsing, formatting and evaluation of label matchers.
#include "alerting/matchers.h"

#include <regex>

#include <gtest/gtest.h>

#include "alerting/silences.h"

namespace muster::alerting {
namespace {

const WholeMatch kRegex = [](std::string_view text, const std::string& pattern) -> Result<bool> {
  try {
    return std::regex_match(std::string(text), std::regex(pattern));
  } catch (const std::regex_error&) {
    return fail(Code::InvalidArgument, "no pattern: " + pattern);
  }
};

Result<Matcher> read(std::string_view text) {
  return split_matcher(text).and_then(
      [](const WrittenMatcher& w) { return read_matcher(w, kRegex); });
}

TEST(Matchers, ParsesAlertmanagerSyntaxAndExtensions) {
  using Kind = MatchKind;
  const std::pair<const char*, Matcher> all[] = {
      {"alertname=NodeFailed", {"alertname", Kind::Equal, "NodeFailed"}},
      {"alertname==NodeFailed", {"alertname", Kind::Equal, "NodeFailed"}},
      {" alertname = \"NodeFailed\" ", {"alertname", Kind::Equal, "NodeFailed"}},
      {"NodeFailed", {"alertname", Kind::Equal, "NodeFailed"}},
      {"node != w17", {"node", Kind::NotEqual, "w17"}},
      {"node=~\"w[0-9]+\"", {"node", Kind::Regex, "w[0-9]+"}},
      {"alertname=~Workload.*", {"alertname", Kind::Regex, "Workload.*"}},
      {"workload!~\"web.*\"", {"workload", Kind::NotRegex, "web.*"}},
      {"workload !~ \"web\"", {"workload", Kind::NotRegex, "web"}},
      {"workload!~web*", {"workload", Kind::NotLike, "web*"}},
      {"alertname~Workload*", {"alertname", Kind::Like, "Workload*"}},
      {"node~web.example*", {"node", Kind::Like, "web.example*"}},
      {"zone=\"a \\\"b\\\" \\\\\"", {"zone", Kind::Equal, "a \"b\" \\"}},
      {"zone=", {"zone", Kind::Equal, ""}},
      {"zone=\"\\\"a\"", {"zone", Kind::Equal, "\"a"}},
      {"zone=\" a \"", {"zone", Kind::Equal, " a "}},
  };
  for (const auto& [text, wanted] : all) {
    const auto matcher = read(text);
    ASSERT_TRUE(matcher) << text << ": " << matcher.error().text;
    EXPECT_EQ(*matcher, wanted) << text;
    EXPECT_EQ(read_matcher(write_matcher(wanted), kRegex), wanted) << text;
  }
}

TEST(Matchers, RejectsMalformedMatchers) {
  const std::pair<const char*, const char*> all[] = {
      {"node~n1|n2", "a regular expression follows =~"},
      {"node=~\"(\"", "no pattern: ("},
      {"node!~\"(\"", "no pattern: ("},
      {"node=\"n1", "begins with a quote"},
      {"node=\"n1\"x", "begins with a quote"},
      {"node<n1", "expected LABEL=VALUE"},
      {"=n1", "expected LABEL=VALUE"},
      {"", "expected LABEL=VALUE"},
  };
  for (const auto& [text, why] : all) {
    const auto matcher = read(text);
    ASSERT_FALSE(matcher) << text;
    EXPECT_NE(matcher.error().text.find(why), std::string::npos) << matcher.error().text;
  }
}

TEST(Matchers, WarnsAboutLabelsThatOnlyExternalAlertsCanHave) {
  EXPECT_NE(doubt_of(read("instance=n1").value(), kRegex).find("there are alertname cluster"),
            std::string::npos);
  EXPECT_EQ(doubt_of(read("node=db:9100").value(), kRegex), "no node can be called \"db:9100\"");
}

TEST(Matchers, ParsesAndFormatsListsLikeAlertmanager) {
  const auto again = [](const char* text) {
    return read_matchers(text, kRegex).map(matchers_text).value_or("refused");
  };
  EXPECT_EQ(again(R"({ team =~ "a,b" , node!=n1,})"), R"({node!="n1",team=~"a,b"})");
  EXPECT_EQ(again("a!~web.*"), R"({a!~"web.*"})");
  EXPECT_EQ(again(R"(a="x\"y")"), R"({a="x\"y"})");
  for (const char* text : {"NodeFailed", "a~b*", "a==b", "a=~(", "1a=b"})
    EXPECT_EQ(again(text), "refused") << text;
}

TEST(Matchers, WarnsAboutAnUnknownAlertName) {
  for (const char* text : {"NodeDown", "alertname=Node*", "alertname=~\"Node\"", "alertname~x*"}) {
    EXPECT_NE(doubt_of(read(text).value(), kRegex).find("there are AddressConflict BrakeEngaged"),
              std::string::npos)
        << text;
  }
  for (const char* text : {"NodeFailed", "alertname~Node*", "alertname!=NodeDown", "node=n1"}) {
    EXPECT_EQ(doubt_of(read(text).value(), kRegex), "") << text;
  }
}

TEST(Matchers, WarnsAboutAnUnknownSeverity) {
  for (const char* text : {"severity=page", "severity=Critical", "severity~err*"}) {
    EXPECT_NE(doubt_of(read(text).value(), kRegex).find("there are critical warning"),
              std::string::npos)
        << text;
  }
  for (const char* text : {"severity=warning", "severity~crit*", "severity!=page"}) {
    EXPECT_EQ(doubt_of(read(text).value(), kRegex), "") << text;
  }
}

TEST(Matchers, RejectsAnUnquotedRegularExpressionAfterNotLike) {
  for (const char* text : {"workload!~web.*", "workload!~(a|b)", "workload !~ ^web"}) {
    const auto matcher = read(text);
    ASSERT_FALSE(matcher) << text;
    EXPECT_NE(matcher.error().text.find("in which * stands for any text"), std::string::npos);
    EXPECT_NE(matcher.error().text.find("for a regular expression"), std::string::npos);
  }
}

TEST(Matchers, ARegularExpressionMustMatchTheWholeValue) {
  const auto mutes = [](const char* text, const char* workload) {
    SilenceRecord silence;
    silence.matchers = {read(text).value()};
    return matches(silence, {{"workload", workload}}, kRegex);
  };
  EXPECT_TRUE(mutes("workload=~\"web.*\"", "web-1"));
  EXPECT_FALSE(mutes("workload=~\"web\"", "web-1"));
  EXPECT_FALSE(mutes("workload!~\"web.*\"", "web-1"));
  EXPECT_TRUE(mutes("workload!~\"web\"", "web-1"));
}

TEST(Matchers, AMatcherOfTheEmptyValueMatchesAlertsWithoutTheLabel) {
  const auto wide = [](std::initializer_list<const char*> texts) {
    SilenceRecord silence;
    for (const char* text : texts) silence.matchers.push_back(read(text).value());
    return matches_the_unlabelled(silence, kRegex);
  };
  for (const char* text : {"workload=~\".*\"", "workload!~\"web.*\"", "workload!=web",
                           "zone=", "workload~*", "workload=~\"|web\""}) {
    EXPECT_TRUE(wide({text})) << text;
    EXPECT_FALSE(wide({text, "severity=critical"})) << text;
  }
  EXPECT_FALSE(wide({"alertname=~\".+\""}));
}

}  // namespace
}  // namespace muster::alerting
