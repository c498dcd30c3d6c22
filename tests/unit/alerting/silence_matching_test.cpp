// Tests the incremental matching of alerts against silences.
#include "alerting/silence_matching.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

// In these tests, the pattern ".*|N" matches only the alert N, and the index cannot speed it up.
struct SilenceMatchingTest : testing::Test {
  static constexpr int kAlerts = 1000;

  static Alert numbered(int number, AlertSource source = AlertSource::Outside) {
    Alert made{{{"alertname", std::to_string(number)}}, {}, {}};
    made.source = source;
    return made;
  }
  void silence(int number) {
    const Matcher matcher{"alertname", MatchKind::Regex, ".*|" + std::to_string(number)};
    state.silences[std::to_string(number)] = {{matcher}, wall, wall + 1h, "", ""};
  }
  void follow() {
    matching.set_silences(state, wall);
    for (int i = 0; i < kAlerts; ++i) matching.recheck(std::to_string(i), numbered(i));
    matching.end_step(now);
  }
  void step_after(Duration time) {
    now += time;
    matching.step(now);
    matching.end_step(now);
  }
  void finish() {
    do step_after(1ms);
    while (!matching.is_done());
    step_after(1s);
    step_after(1s);
  }

  std::size_t tried = 0;
  SilenceMatching matching{[this](std::string_view text, const std::string& pattern) {
    ++tried;
    return Result<bool>(pattern.substr(3) == text);
  }};
  ClusterState state;
  WallTime wall{1000h};
  Instant now{1h};
};

TEST_F(SilenceMatchingTest, AChangeOfOneSilenceCostsOnlyItsOwnMatches) {
  for (int i = 0; i < 100; ++i) silence(i);
  follow();
  finish();
  EXPECT_TRUE(matching.mutes("99"));
  EXPECT_FALSE(matching.mutes("500"));
  tried = 0;
  silence(500);
  follow();
  finish();
  EXPECT_TRUE(matching.mutes("500"));
  EXPECT_EQ(std::exchange(tried, 0), kAlerts - 100U);
  state.silences.erase("99");
  follow();
  finish();
  EXPECT_FALSE(matching.mutes("99"));
  EXPECT_EQ(tried, 100U);
}

TEST_F(SilenceMatchingTest, ALongSliceIsFollowedByAPauseAndPostedAlertsComeLast) {
  for (int i = 0; i < 100; ++i) silence(i);
  follow();
  matching.add("own", numbered(kAlerts, AlertSource::Cluster));
  EXPECT_TRUE(matching.mutes("own"));
  const std::size_t first_slice = tried;
  step_after(1s);
  EXPECT_EQ(tried, first_slice);
  step_after(5ms);
  EXPECT_FALSE(matching.mutes("own"));
  EXPECT_FALSE(matching.is_done());
}

}  // namespace
}  // namespace muster::alerting
