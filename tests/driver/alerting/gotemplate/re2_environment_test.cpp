#include "alerting/gotemplate/re2_environment.h"

#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

std::string rendered_with_real_environment(const std::string& text) {
  return rendered(text, Format::Text, {}, environment_at(kStart));
}

TEST(GoEnvironment, ReplacesAsGoDoes) {
  EXPECT_EQ(rendered_with_real_environment(
                R"x({{ reReplaceAll "(?P<host>.*):(\\d+)" "${2}_$host $2x$$" "db:91" }})x"),
            "91_db $");
  EXPECT_EQ(rendered_with_real_environment(R"({{ reReplaceAll "a*" "-" "baaé" }})"), "-b-é-");
  EXPECT_EQ(rendered_with_real_environment(
                R"({{ reReplaceAll "^a" "-" "aa" }} {{ match "b" "abc" }} {{ match "^b" "abc" }})"),
            "-a true false");
}

TEST(GoEnvironment, AZoneAppliesDaylightSavingTime) {
  EXPECT_EQ(rendered_with_real_environment(
                R"({{ $t := tz "Europe/Berlin" now }}{{ $t }}, {{ $t.AddDate 0 4 0 }})"),
            "2026-03-01 10:05:07.25 +0100 CET, 2026-07-01 10:05:07.25 +0200 CEST");
}

TEST(GoEnvironment, TheCheckerFindsInvalidPatternsAndZones) {
  const auto fault = [](std::string_view text) {
    return fault_in(text, Format::Text, environment_at(kStart));
  };
  EXPECT_TRUE(fault(R"({{ match "(" .Status }})")
                  .starts_with("t:1:10: \"(\" is not a valid regular expression"));
  EXPECT_TRUE(
      fault(R"({{ now | tz "../../etc/passwd" }})").starts_with("t:1:13: no time zone is called"));
  EXPECT_EQ(fault(R"({{ now | tz "Asia/Tokyo" }}{{ match .Receiver "" }})"), "");
}

TEST(GoEnvironment, AReplacementThatReadsTheTextAgainForEachMatchIsStopped) {
  EXPECT_TRUE(
      rendered_with_real_environment(R"({{ printf "%0999999d" 0 | reReplaceAll "0*1|0" "" }})")
          .ends_with("more than 4000000 steps"));
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
