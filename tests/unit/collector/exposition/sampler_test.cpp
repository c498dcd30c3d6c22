// Tests how responses are parsed and how counters become rates.
#include "collector/exposition/sampler.h"

#include <cmath>

#include <gtest/gtest.h>

namespace muster::collector {
namespace {

using namespace std::chrono_literals;

TEST(Sampler, SumsTheMatchingSeries) {
  const char* text =
      "# TYPE hits counter\nhits{code=\"200\",x=\"a} \\\"\"} 5 1700\r\nhits{code=\"500\"} "
      "2\nhits_more 9\nbroken {\nqueue 3\n";
  EXPECT_EQ(metric_in(text, "hits")->value, 7);
  EXPECT_TRUE(metric_in(text, "hits")->counter);
  EXPECT_EQ(metric_in(text, "hits{code!=\"200\"}")->value, 2);
  EXPECT_EQ(metric_in(text, "hits{code=\"404\"}")->value, 0);
  EXPECT_FALSE(metric_in(text, "queue")->counter);
  EXPECT_EQ(metric_in("  a {b=\"c\"} 1\n", "a")->value, 1);
  EXPECT_EQ(metric_in("# TYPE a counter\n", "a_total").value().value, 0);
  EXPECT_EQ(metric_in(text, "hit").error().code, Code::NotFound);
  EXPECT_EQ(metric_in(text, "rate(hits)").error().code, Code::InvalidArgument);
}

TEST(Sampler, AcceptsExactlyOneNumberFromPrometheus) {
  EXPECT_EQ(number_in(R"({"data":{"resultType":"scalar","result":[1,"2.5"]}})")->value, 2.5);
  EXPECT_EQ(number_in(R"({"data":{"resultType":"vector","result":[{"value":[1,"4"]}]}})")->value,
            4);
  EXPECT_FALSE(number_in(R"({"data":{"resultType":"vector","result":[]}})"));
  EXPECT_FALSE(number_in("<html>"));
}

TEST(Sampler, HasNoRateForTheFirstSampleOrAcrossACounterReset) {
  const SampleRequest cpu{1, {}, {500, 0}};
  Sampler sampler;
  const auto read = [&](double value, Duration at) {
    sampler.on_sample(cpu, Sampled{value, true}, Instant(at));
    return sampler.readings().all;
  };
  EXPECT_TRUE(read(100, 0s).empty());
  EXPECT_EQ(read(102, 5s).at(0).value, 80 * kMillion);
  EXPECT_TRUE(read(1, 10s).empty());
  EXPECT_EQ(read(-1, 15s).at(0).problem, "its value is negative");
  EXPECT_EQ(read(std::nan(""), 20s).at(0).problem, "its value is not a number");
}

}  // namespace
}  // namespace muster::collector
