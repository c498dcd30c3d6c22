#include "cli/text_difference.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(Differences, ListsChangedAddedAndRemovedKeys) {
  const auto found = differences(R"({"replicas": 2, "env": {"A": "1", "B": "2"}, "port": 80})",
                                 R"({"replicas": 3, "env": {"A": "1", "C": "x"}, "port": 80})");
  const std::vector<Difference> expected{
      {"env.B", "\"2\"", ""}, {"env.C", "", "\"x\""}, {"replicas", "2", "3"}};
  EXPECT_EQ(found, expected);
}

TEST(Differences, ListsAndEmptyObjectsAreSingleValues) {
  const auto found = differences(R"({"command": ["a", "b"], "env": {}})",
                                 R"({"command": ["a", "c"], "env": {"A": "1"}})");
  const std::vector<Difference> expected{
      {"command", R"(["a","b"])", R"(["a","c"])"}, {"env", "{}", ""}, {"env.A", "", "\"1\""}};
  EXPECT_EQ(found, expected);
}

TEST(Differences, ANonObjectCountsAsAnEmptyObject) {
  EXPECT_EQ(differences("null", R"({"name": "web"})"),
            (std::vector<Difference>{{"name", "", "\"web\""}}));
  EXPECT_TRUE(differences("", "no JSON").empty());
  EXPECT_TRUE(differences(R"({"a": [1]})", R"({"a": [1]})").empty());
}

}  // namespace
}  // namespace muster::agent
