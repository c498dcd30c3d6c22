#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

TEST(GoTemplates, AFileReplacesADefaultTemplateForAllItsCallers) {
  const Templates defaults;
  Templates own = defaults;
  ASSERT_TRUE(own.add("dir/own.tmpl", R"({{ define "__subject" }}own{{ end }}body)"));
  const std::string text = R"({{ template "slack.default.fallback" . }})";
  EXPECT_EQ(rendered(text, Format::Text, own), "own | http://m.example/#/alerts?receiver=team+a");
  EXPECT_TRUE(rendered(text, Format::Text, defaults).starts_with("[FIRING:1] DiskFull (node) | "));
  EXPECT_EQ(rendered(R"({{ template "own.tmpl" }})", Format::Text, own), "body");
}

TEST(GoTemplates, AFaultyFileAddsNothing) {
  Templates own;
  const Status added = own.add("a.tmpl", "{{ define \"a\" }}{{ end }}\n{{ if }}");
  ASSERT_FALSE(added);
  EXPECT_EQ(added.error().text, "a.tmpl:2:7: expected a value, found \"}}\"");
  EXPECT_EQ(own.names(), Templates().names());
}

TEST(GoTemplates, ADefinitionInAnInlineTextLastsForOneRendering) {
  const Templates templates;
  EXPECT_EQ(rendered(R"({{ block "__alertmanager" . }}own{{ end }})", Format::Text, templates),
            "own");
  EXPECT_EQ(rendered(R"({{ template "__alertmanager" }})", Format::Text, templates),
            "Alertmanager");
}

TEST(GoTemplates, EveryDefaultTemplateIsValidAndRenders) {
  std::size_t tried = 0;
  for (const std::string& name : Templates().names()) {
    if (name.find(".default.") == std::string::npos) continue;
    const std::string text =
        "{{ template \"" + name + "\" " + (name.ends_with("instances") ? ".Alerts" : ".") + " }}";
    for (const Format format : {Format::Text, Format::Html}) {
      EXPECT_EQ(fault_in(text, format), "");
      EXPECT_FALSE(rendered(text, format).starts_with("error ")) << name;
    }
    ++tried;
  }
  EXPECT_GE(tried, 50U);
}

TEST(GoTemplates, TheDefaultMailEscapesAnnotationsAndTheJiraPriorityFollowsFiringAlerts) {
  const std::string mail = rendered(R"({{ template "email.default.html" . }})", Format::Html);
  EXPECT_NE(mail.find("&lt;b&gt;&#34;full&#34;"), std::string::npos);
  EXPECT_NE(mail.find("1 resolved"), std::string::npos);
  EXPECT_EQ(rendered(R"({{ template "jira.default.priority" . }})"), "Medium");
}

TEST(GoTemplates, TheDataOfANotificationEqualsThatOfItsWebhookBody) {
  const auto data = Data::from_json(to_json(notification()));
  ASSERT_TRUE(data);
  EXPECT_EQ(Templates().render("t", "{{ toJson . }}", *data, environment()).value_or(""),
            rendered("{{ toJson . }}"));
}

TEST(GoTemplates, JsonKeysAreCaseInsensitiveAndErrorsNameTheWrongValue) {
  const auto data =
      Data::from_json(R"({"Alerts": [{"STATUS": "firing", "labels": null}], "other": 1})");
  ASSERT_TRUE(data);
  EXPECT_EQ(Templates().render("t", "{{ len .Alerts.Firing }}", *data, environment()).value_or(""),
            "1");
  EXPECT_EQ(Data::from_json("{").error().text, "the data is not JSON");
  EXPECT_EQ(Data::from_json(R"({"alerts": [{"labels": {"a": 1}}]})").error().text,
            "data.alerts[0].labels[\"a\"] must be a string");
  EXPECT_EQ(Data::from_json(R"({"alerts": [{"endsAt": "now"}]})").error().text,
            "data.alerts[0].endsAt must be a time such as 2026-01-02T15:04:05Z");
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
