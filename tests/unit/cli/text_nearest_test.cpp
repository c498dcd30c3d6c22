#include "cli/text_nearest.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(Nearest, DistanceCountsTypingErrors) {
  EXPECT_EQ(distance("", "abc"), 3U);
  EXPECT_EQ(distance("status", "status"), 0U);
  EXPECT_EQ(distance("satus", "status"), 1U);    // deletion
  EXPECT_EQ(distance("statuss", "status"), 1U);  // insertion
  EXPECT_EQ(distance("ststus", "status"), 1U);   // substitution
  EXPECT_EQ(distance("sttaus", "status"), 1U);   // swap
  EXPECT_EQ(distance("kitten", "sitting"), 3U);
}

TEST(Nearest, FindsTheWordThatWasMeant) {
  const std::vector<std::string> known{"status", "stop", "nodes", "node", "kv", "workloads"};
  EXPECT_EQ(nearest("statsu", known), "status");
  EXPECT_EQ(nearest("workload", known), "workloads");
  EXPECT_EQ(nearest("work", known), "workloads");  // a prefix
  EXPECT_EQ(nearest("kb", known), "kv");
}

TEST(Nearest, SuggestsNothingIfNoWordIsNear) {
  const std::vector<std::string> known{"status", "stop", "kv"};
  EXPECT_EQ(nearest("describe", known), "");
  EXPECT_EQ(nearest("xy", known), "");
  EXPECT_EQ(nearest("", known), "");
  EXPECT_EQ(nearest(std::string(100'000, 's'), known), "");
}

}  // namespace
}  // namespace muster::agent
