#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

std::string for_slack(std::string_view text, std::string_view value) {
  Notification one = notification();
  one.alerts.resize(1);
  one.alerts[0].alert.labels.set("x", value);
  const std::string source = "{{ $x := .CommonLabels.x }}" + std::string(text);
  return Templates().render("t", source, Data::of(one), environment(), Format::Slack).value_or("?");
}

TEST(SlackTemplates, TheTextOfAnAlertIsNoMarkup) {
  EXPECT_EQ(for_slack("{{ $x }}", "<!channel> <http://a|b>"),
            "&lt;!channel&gt; &lt;http://a|b&gt;");
  EXPECT_EQ(for_slack("{{ toUpper $x }} {{ slice $x 0 1 }}", "<@u1>"), "&lt;@U1&gt; &lt;");
  EXPECT_EQ(for_slack("<http://a|{{ $x }}>", "b> <!here"), "<http://a|b&gt; &lt;!here>");
  EXPECT_EQ(for_slack("@here {{ $x }}", "@here a@here.example @heretic"),
            "@here @\u200bhere a@here.example @heretic");
}

TEST(SlackTemplates, TheTemplatesOwnMarkupAndUrlsAreKept) {
  const std::string url = "https://a.example/@here?b=1&c=%3C";
  EXPECT_EQ(for_slack("<!here> <{{ $x }}|a> <{{ .ExternalURL }}|b>", url),
            "<!here> <" + url + "|a> <http://m.example|b>");
  EXPECT_EQ(for_slack(R"({{ printf "<http://a?q=%s|%s>" (urlquery $x) $x }})", "<b>"),
            "<http://a?q=%3Cb%3E|&lt;b&gt;>");
  EXPECT_EQ(for_slack("{{ $x | safeHtml }} {{ $x }}", "<@U1>"), "<@U1> &lt;@U1&gt;");
}

TEST(SlackTemplates, ATemplateThatBranchesOnMarkupLetsNoneThrough) {
  EXPECT_EQ(for_slack(R"({{ if eq $x "<!here>" }}odd {{ end }}<a|{{ $x }}>)", "<!here>"),
            "odd <a|&lt;!here&gt;>");
}

TEST(SlackTemplates, FunctionsSeeTheValueAsItIs) {
  EXPECT_EQ(for_slack(R"({{ $x | printf "%q" }})", "a > 5s"), R"("a &gt; 5s")");
  EXPECT_EQ(for_slack("<http://a?q={{ $x | urlquery }}|{{ $x | html }}>", "a>5"),
            "<http://a?q=a%3E5|a&gt;5>");
  EXPECT_EQ(
      for_slack(R"(<http://a|{{ if eq $x "a > 5s" }}a{{ else }}{{ $x }}{{ end }}>)", "a > 5s"),
      "<http://a|a>");
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
