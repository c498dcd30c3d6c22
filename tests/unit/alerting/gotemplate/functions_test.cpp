#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

TEST(GoFunctions, LabelsAreSortedWithTheAlertNameFirst) {
  const std::string labels = "{{ $l := (index .Alerts 0).Labels }}";
  EXPECT_EQ(rendered(labels + "{{ $l.Names }} {{ $l.Values.Join \",\" }}"),
            "[alertname AZ job severity] DiskFull,b,node,warning");
  EXPECT_EQ(rendered(labels + "{{ $l.Remove .CommonLabels.Names }}"), "map[AZ:b severity:warning]");
  EXPECT_EQ(rendered("{{ .CommonLabels.String }}"), "alertname=DiskFull, job=node");
}

TEST(GoFunctions, Comparisons) {
  EXPECT_EQ(rendered(R"({{ eq 2 1 2 }} {{ ne "a" "a" }} {{ lt "a" "b" }} {{ ge 1.5 1.5 }})"),
            "true false true true");
  EXPECT_EQ(rendered("{{ lt 1 1.5 }}"), "error t:1:4: lt: cannot compare int with float64");
}

TEST(GoFunctions, StringFunctions) {
  EXPECT_EQ(rendered(R"({{ title "it's éCOLE-day x_y" }} {{ toUpper "größe я" }})"),
            "It's École-Day X_y GRÖßE Я");
  EXPECT_EQ(rendered(R"([{{ trimSpace "\u00a0 a b\n" }}{{ trimSpace " " }}])"), "[a b]");
  EXPECT_EQ(rendered(R"({{ urlquery "a b/é" }} {{ urlUnescape "a+b%2F" }})"), "a+b%2F%C3%A9 a b/");
  EXPECT_EQ(rendered(R"({{ base64encode "~~~ÿ?" }} {{ base64decode "fn5-w78_" }})"),
            "fn5-w78_ ~~~ÿ?");
  EXPECT_TRUE(rendered(R"({{ base64decode "Pz8+" }})").starts_with("error t:1:4: base64decode: "));
  EXPECT_TRUE(rendered(R"({{ urlUnescape "%4" }})").starts_with("error t:1:4: urlUnescape: "));
}

TEST(GoFunctions, Printf) {
  EXPECT_EQ(
      rendered(
          R"({{ printf "%-4s|%04d|%+.2f|%.2q|%x|%c|%8.3e" "é" -7 1.005 "abc" "hi" 233 1234.5 }})"),
      "é   |-007|+1.00|\"ab\"|6869|é|1.234e+03");
  EXPECT_EQ(
      rendered(R"({{ printf "%[2]*[1]d %d" 1 3 }}{{ printf " %d %s" "a" }}{{ printf "" 1 }})"),
      "  1 3 %!d(string=a) %!s(MISSING)%!(EXTRA int=1)");
}

TEST(GoFunctions, ListsDictionariesAndJson) {
  EXPECT_EQ(rendered(R"({{ $a := list 1 }}{{ append $a "b" nil }} {{ $a }})"), "[1 b <nil>] [1]");
  EXPECT_EQ(rendered(R"({{ dict "b" (list 1e6 -1.5e-5 1e-7 1e21) "a" "<\n" | toJson }})"),
            R"({"a":"\u003c\n","b":[1000000,-0.000015,1e-7,1e+21]})");
  EXPECT_EQ(
      rendered("{{ toJson .Alerts.Resolved }}"),
      R"([{"status":"resolved","labels":{"alertname":"DiskFull","job":"node","severity":"critical"},)"
      R"("annotations":{},"startsAt":"2026-03-01T07:05:07.25Z","endsAt":"2026-03-01T09:06:37.25Z",)"
      R"("generatorURL":"http://m.example","fingerprint":"f2"}])");
  EXPECT_EQ(rendered(R"({{ dict "a" }})"), "error t:1:4: dict: the last key has no value");
}

TEST(GoFunctions, Times) {
  const auto of_first = [](const std::string& text) {
    return rendered("{{ with index .Alerts 0 }}" + text + "{{ end }}");
  };
  EXPECT_EQ(of_first("{{ .StartsAt }}|{{ .EndsAt }}"),
            "2026-03-01 09:05:07.25 +0000 UTC|0001-01-01 00:00:00 +0000 UTC");
  EXPECT_EQ(of_first(R"({{ (.StartsAt.Add 28800e9).Format "Mon Jan _2 3:04:05.000PM" }})"),
            "Sun Mar  1 5:05:07.250PM");
  EXPECT_EQ(of_first(R"({{ .StartsAt | tz "Europe/Paris" | date "15:04 MST Z07:00" }})"),
            "10:05 CET +01:00");
  EXPECT_EQ(of_first("{{ since .StartsAt }} {{ now.Unix }} {{ (.StartsAt.AddDate 0 -1 28).Day }}"),
            "1h0m0s 1772359507 1");
  EXPECT_EQ(of_first("{{ .StartsAt.AddDate 99999 0 0 }}"),
            "error t:1:30: AddDate: the time is out of range");
}

TEST(GoFunctions, ToDateParsesWithALayout) {
  EXPECT_EQ(rendered(R"({{ toDate "Jan _2 06 3:04pm -0700" "feb  3 24 12:30am +0530" }})"),
            "2024-02-03 00:30:00 +0530 +0530");
  EXPECT_EQ(rendered(R"({{ toDate "2006 002 15:04:05" "2024 060 01:02:03.5" }})"),
            "2024-02-29 01:02:03.5 +0000 UTC");
  EXPECT_EQ(rendered(R"({{ (toDate "2006-01-02" "2025-02-29").IsZero }})"), "true");
  EXPECT_EQ(rendered(R"({{ mustToDate "2006" "20x" }})"),
            R"(error t:1:4: mustToDate: "20x" is not a time like "2006")");
}

TEST(GoFunctions, HumanizeDuration) {
  EXPECT_EQ(
      rendered(
          R"({{ range list 0 1.23456 60 "3601" -90061 0.012345 1e-7 "+Inf" }}{{ humanizeDuration . }};{{ end }})"),
      "0s;1.235s;1m 0s;1h 0m 1s;-1d 1h 1m 1s;12.35ms;100ns;+Inf;");
  EXPECT_EQ(rendered("{{ (index .Alerts 1).StartsAt | since | humanizeDuration }}"), "3h 0m 0s");
  EXPECT_EQ(rendered(R"({{ humanizeDuration "x" }})"),
            R"(error t:1:4: humanizeDuration: "x" is not a number)");
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
