#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

// Renders `markup` as HTML, with the annotations of the first alert as its data.
std::string as_html(const std::string& markup) {
  return rendered("{{ with (index .Alerts 0).Annotations }}" + markup + "{{ end }}", Format::Html);
}

TEST(GoHtml, AValueIsEscapedInTextAndInAttributes) {
  const std::string escaped = "&lt;b&gt;&#34;full&#34;&lt;/b&gt; &amp; it&#39;s 99%";
  EXPECT_EQ(as_html("<p title='{{ .summary }}'>{{ .summary }}</p>"),
            "<p title='" + escaped + "'>" + escaped + "</p>");
  EXPECT_EQ(as_html("{{ .summary | html }}"), escaped);
  EXPECT_EQ(as_html(R"(<p a={{ "x y=" }} b={{ "" }} {{ "onload" }}>)"),
            "<p a=x&#32;y&#61; b=ZgotmplZ ZgotmplZ>");
}

TEST(GoHtml, SafeHtmlIsTrustedOnlyInText) {
  EXPECT_EQ(as_html("{{ safeHtml .summary }}"), "<b>\"full\"</b> & it's 99%");
  EXPECT_EQ(as_html(R"(<p title="{{ safeHtml "<i>\"</i><script>x</script>" }}">)"),
            "<p title=\"&#34;\">");
}

TEST(GoHtml, AUrlIsFilteredAtItsStartAndEncodedInItsQuery) {
  EXPECT_EQ(as_html(R"(<a HREF=" {{ .runbook }}">)"), R"(<a HREF=" #ZgotmplZ">)");
  EXPECT_EQ(as_html(R"(<a href="{{ safeUrl "tel:1" }}">)"), R"(<a href="tel:1">)");
  EXPECT_EQ(as_html(R"(<a href="/{{ "a b/&" }}?q={{ "a b/&" }}&r={{ "a b" | urlquery }}">)"),
            R"(<a href="/a%20b/&amp;?q=a%20b%2f%26&r=a&#43;b">)");
}

TEST(GoHtml, CssAcceptsOnlySafeValues) {
  EXPECT_EQ(as_html(R"x(<p style="a: {{ "#c00" }}; b: {{ "x;y" }}; c: url({{ .runbook }})">)x"),
            R"x(<p style="a: #c00; b: ZgotmplZ; c: url(#ZgotmplZ)">)x");
  EXPECT_EQ(as_html(R"(<style>/* a */ p { f: "{{ "</" }}" }</style>)"),
            R"(<style>  p { f: "\3c\2f " }</style>)");
}

TEST(GoHtml, CommentsAreDroppedAndAStrayBracketIsEscaped) {
  EXPECT_EQ(as_html("<!DOCTYPE html><!-- {{ .summary }} -->1 < 2 <{{ \"b\" }}"),
            "<!DOCTYPE html>1 &lt; 2 &lt;b");
}

TEST(GoHtml, TheContextCarriesIntoACalledTemplate) {
  EXPECT_EQ(
      rendered(
          R"({{ define "v" }}{{ "x:<" }}{{ end }}<a href="{{ template "v" }}">{{ template "v" }})",
          Format::Html),
      R"(<a href="#ZgotmplZ">x:&lt;)");
}

TEST(GoHtml, CheckingAndRenderingRefuseValuesInScriptsAndOpenTags) {
  const std::string in_script = "a value cannot stand in a script, an event handler or a srcset";
  for (const auto& [text, fault] :
       {std::pair<std::string, std::string>{"<script>{{ 1 }}</script>", "t:1:12: " + in_script},
        {"<a onclick='{{ 1 }}'>", "t:1:16: " + in_script},
        {"<a href='", "t:1:10: the HTML ends inside a tag"}}) {
    EXPECT_EQ(fault_in(text, Format::Html), fault);
    EXPECT_EQ(rendered(text, Format::Html), "error " + fault);
    EXPECT_EQ(fault_in(text), "");
  }
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
