#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

TEST(GoChecker, FindsAnUnknownFieldEvenInABranchThatIsNotTaken) {
  EXPECT_EQ(
      fault_in("{{ if false }}{{ range .Alerts }}{{ .CommonLabels }}{{ end }}{{ end }}"),
      "t:1:37: template.Alert has no field \"CommonLabels\"; it has Status, Labels, Annotations, "
      "StartsAt, EndsAt, GeneratorURL, Fingerprint");
}

TEST(GoChecker, FollowsTypesThroughVariablesFunctionsAndTemplates) {
  EXPECT_EQ(fault_in("{{ range $k, $v := .CommonLabels }}{{ $k.X }}{{ end }}"),
            "t:1:39: string has no field \"X\"");
  EXPECT_EQ(fault_in("{{ (index .Alerts 0).StartsAt.Fmt }}"),
            "t:1:4: time.Time has no field \"Fmt\"");
  EXPECT_EQ(
      fault_in(R"({{ define "a" }}{{ .Status }}{{ end }}{{ template "a" . }}{{ template "a" 1 }})"),
      "t:1:20: int has no field \"Status\"");
}

TEST(GoChecker, FindsWrongCalls) {
  EXPECT_EQ(fault_in("{{ template \"absent\" }}"),
            "t:1:13: the template \"absent\" is not defined");
  EXPECT_EQ(fault_in("{{ .Status | join }}"), "t:1:14: join takes 2 arguments, not 1");
  EXPECT_EQ(fault_in("{{ toUpper .Alerts }}"),
            "t:1:12: argument 1 of toUpper must be of type string, not template.Alerts");
  EXPECT_EQ(fault_in("{{ range .Status }}{{ end }}"),
            "t:1:10: cannot range over a value of type string");
  EXPECT_EQ(fault_in("{{ .Status 1 }}"), "t:1:4: only a function or a method takes arguments");
}

TEST(GoChecker, AcceptsTypesThatDependOnTheData) {
  EXPECT_EQ(
      fault_in("{{ .CommonLabels.anything }}{{ (or .Alerts 1).Firing }}{{ index .Alerts 99 }}"),
      "");
  EXPECT_EQ(
      fault_in(
          R"({{ $a := "" }}{{ range .Alerts }}{{ if $a }}{{ $a.Status }}{{ end }}{{ $a = . }}{{ end }})"),
      "");
  EXPECT_EQ(
      fault_in(
          R"({{ define "a" }}{{ if . }}{{ template "a" slice . 1 }}{{ end }}{{ end }}{{ template "a" .Alerts }})"),
      "");
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
