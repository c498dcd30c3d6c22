// Tests the evaluation of node rules, including missing values and restarts.
#include "alerting/node/evaluator.h"

#include <gtest/gtest.h>

#include "alerting/node/rules_file.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;
using Series = std::map<std::string, float>;

struct EvaluatorTest : testing::Test {
  void begin(EvaluatorState state = {}) {
    evaluator.emplace(options, std::move(state));
    evaluator->configure({rule});
  }
  void restart(Duration away) {
    const std::string text = write_rules_file("{}", evaluator->state());
    const auto file = read_rules_file(text);
    ASSERT_TRUE(file);
    EvaluatorState kept = evaluator->state();
    std::erase_if(kept.progress, [](const auto& one) { return one.second.empty(); });
    ASSERT_EQ(file->state, kept);
    EXPECT_FALSE(read_rules_file(text.substr(0, text.size() - 5)));
    at += std::chrono::floor<std::chrono::seconds>(away);
    begin(file->state);
  }
  // Evaluates `count` measurements, and returns how many alerts are firing after the last.
  std::size_t after(int count, const Series& series, const Families& families = {}) {
    for (int i = 0; i < count; ++i) evaluator->evaluate(at += 10s, series, families);
    return evaluator->firing().size();
  }
  Condition& first() { return rule.conditions.front(); }

  WallTime at{1'700'000'000s};
  EvaluatorOptions options{.own = {{"node", "n1"}}, .node_labels = {{"disk", "ssd"}}};
  NodeRule rule{.alert = "High", .conditions = {{.of = {.series = "load1"}, .above = 2}}};
  std::optional<Evaluator> evaluator;
  const Series high{{"load1", 3}};
  const Series low{{"load1", 1}};
};

TEST_F(EvaluatorTest, FiresAfterTheConditionHoldsForTheWholeDuration) {
  rule.pending_for = 25s;
  begin();
  EXPECT_EQ(after(3, high), 0U);
  EXPECT_EQ(evaluator->due(), 5s);
  EXPECT_EQ(after(1, low) + after(3, high), 0U);
  EXPECT_EQ(after(1, high), 1U);
  EXPECT_EQ(evaluator->firing()[0].starts_at, at);
  EXPECT_EQ(after(1, low), 0U);
}

TEST_F(EvaluatorTest, AValueAtItsThresholdIsNotBeyondIt) {
  first().above = 0.1;
  begin();
  EXPECT_EQ(after(1, {{"load1", 0.1F}}), 0U);
}

TEST_F(EvaluatorTest, DowntimeAndClockJumpsDoNotCountAsPendingTime) {
  rule.pending_for = 60s;
  begin();
  EXPECT_EQ(after(4, high), 0U);
  restart(59min);
  EXPECT_EQ(after(3, high), 0U);
  EXPECT_EQ(after(1, high), 1U);
  EXPECT_EQ(after(1, low) + after(2, high), 0U);
  at += 24h;
  EXPECT_EQ(after(1, high), 0U);
}

TEST_F(EvaluatorTest, ALongOutageResetsPendingAlertsButKeepsFiringAlerts) {
  rule.pending_for = 60s;
  begin();
  after(6, high);
  restart(61min);
  EXPECT_EQ(after(6, high), 0U);
  EXPECT_EQ(after(1, high), 1U);
  restart(5h);
  EXPECT_EQ(after(1, high), 1U);
}

TEST_F(EvaluatorTest, KeepFiringForDelaysResolution) {
  rule.keep_firing_for = 30s;
  begin();
  after(1, high);
  EXPECT_EQ(after(3, low), 1U);
  EXPECT_EQ(after(1, high) + after(3, low), 2U);
  EXPECT_EQ(after(1, low), 0U);
}

TEST_F(EvaluatorTest, AMissingValueChangesNothingUntilTheDeviceCountsAsGone) {
  rule.pending_for = 20s;
  begin();
  EXPECT_EQ(after(2, high) + after(100, {}) + after(1, high), 0U);
  EXPECT_EQ(after(1, high), 1U);
  EXPECT_EQ(after(8640, {}), 1U);
  EXPECT_EQ(after(1, {}), 0U);
}

TEST_F(EvaluatorTest, AMissingValueFiresPerDeviceOrOnceForAll) {
  first().of.series = "disk_busy:*";
  rule.missing = Missing::Fire;
  begin();
  EXPECT_EQ(after(2, {}), 1U);
  EXPECT_EQ(after(1, {{"disk_busy:a", 1}, {"disk_busy:b", 1}}), 0U);
  ASSERT_EQ(after(1, {{"disk_busy:a", 1}}), 1U);
  EXPECT_EQ(evaluator->firing()[0].labels.at("device"), "b");
  EXPECT_EQ(after(9000, {}), 1U) << "for as long as it takes";
}

TEST_F(EvaluatorTest, NoValueCountsAsMissingInTheFirstMeasurementAfterARestart) {
  rule.missing = Missing::End;
  rule.pending_for = 30s;
  begin();
  EXPECT_EQ(after(3, high), 0U);
  restart(5s);
  EXPECT_EQ(after(1, {}), 0U);
  EXPECT_EQ(after(1, high), 1U) << "`for` goes on";
  restart(5s);
  EXPECT_EQ(after(1, {}), 1U);
  EXPECT_EQ(after(1, {}), 0U);
  rule.missing = Missing::Fire;
  rule.pending_for = 0s;
  begin();
  EXPECT_EQ(after(1, {}) + after(1, low), 0U);
  restart(5s);
  EXPECT_EQ(after(1, {}), 0U);
  EXPECT_EQ(after(1, {}), 1U);
}

TEST_F(EvaluatorTest, AWindowThatIsStillFillingIsNotAMissingValue) {
  first().of = {.series = "load1", .take = Aggregation::Trend, .over = 1h};
  rule.missing = Missing::Fire;
  begin();
  for (int i = 0; i < 200; ++i) ASSERT_EQ(after(1, low), 0U) << i;
  EXPECT_EQ(after(1, {}), 1U);
}

TEST_F(EvaluatorTest, ATrendNeedsHalfOfItsWindow) {
  first() = {.of = {.series = "filesystem_available:*",
                    .take = Aggregation::Trend,
                    .over = 6h,
                    .ahead = 4h},
             .below = 0};
  begin();
  float left = 1e9F;  // reaches zero after 5 h 33 min
  const auto fill = [&](int count) {
    for (int i = 0; i < count; ++i) after(1, {{"filesystem_available:/", left -= 5e5F}});
    return evaluator->firing().size();
  };
  EXPECT_EQ(fill(1079), 0U);
  restart(0s);
  EXPECT_EQ(fill(1), 1U);
  EXPECT_LE(evaluator->state().windows.begin()->second.parts.size(), 61U);
}

TEST_F(EvaluatorTest, ANewRuleFillsItsWindowFromTheHistory) {
  first().of = {.series = "load1", .take = Aggregation::Max, .over = 1h};
  options.recorded = [](const std::string&, const Measure&, WallTime now, Duration) {
    return std::vector{std::pair(now - 30min, 9.0)};
  };
  begin();
  EXPECT_EQ(after(180, low), 1U);
  EXPECT_EQ(after(2, low), 0U);
}

TEST_F(EvaluatorTest, ACounterResetIsNotADecrease) {
  first() = {.of = {.metric = "errors_total", .take = Aggregation::Rate, .over = 1min},
             .below = 0.5};
  begin();
  for (const double value : {100, 110, 10, 20}) {
    EXPECT_EQ(after(1, {}, {{"errors_total", "", MetricType::Counter, {{{}, value}}}}), 0U)
        << value;
  }
  EXPECT_EQ(after(4, {}, {{"errors_total", "", MetricType::Counter, {{{}, 20}}}}), 1U);
}

TEST_F(EvaluatorTest, ARuleRunsOnlyOnTheSelectedNodes) {
  rule.nodes = {{"disk", MatchKind::Equal, "hdd"}};
  begin();
  EXPECT_EQ(after(1, high), 0U);
}

TEST_F(EvaluatorTest, AlertsBeyondTheLimitAreCounted) {
  first().of.series = "disk_busy:*";
  begin();
  Series many;
  for (int i = 0; i < 700; ++i) many["disk_busy:d" + std::to_string(i)] = 3;
  after(1, many);
  std::size_t beyond = 0;
  EXPECT_EQ(evaluator->firing(&beyond).size(), 500U);
  EXPECT_EQ(beyond, 200U);
}

}  // namespace
}  // namespace muster::alerting
