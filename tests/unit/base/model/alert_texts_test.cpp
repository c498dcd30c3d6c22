#include "base/model/alert_texts.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace muster {
namespace {

TEST(AlertTexts, AreSortedAndKeepTheFirstEntryOfEachName) {
  const AlertTexts texts{{"b", "1"}, {"", ""}, {"a", "2"}, {"b", "3"}};
  EXPECT_EQ(std::vector(texts.begin(), texts.end()),
            (std::vector<AlertTexts::value_type>{{"", ""}, {"a", "2"}, {"b", "1"}}));
  EXPECT_EQ(texts, (AlertTexts{{"a", "2"}, {"b", "1"}, {"", ""}}));
  EXPECT_NE((AlertTexts{{"a", "bc"}}), (AlertTexts{{"ab", "c"}}));
}

TEST(AlertTexts, BehaveLikeAMapAndAreIndependentAfterCopying) {
  Rng rng(1);
  AlertTexts texts;
  std::map<std::string, std::string> map;
  for (int step = 0; step < 2000; ++step) {
    const AlertTexts before = texts;
    const auto map_before = map;
    const std::string name(rng.below(3), static_cast<char>(rng.below(3) * 100));
    if (rng.below(2) == 0) {
      map[name] = std::string(rng.below(300), 'v');
      texts.set(name, map[name]);
      ASSERT_EQ(texts.at(name), map[name]);
    } else {
      map.erase(name);
      texts.erase(name);
      ASSERT_FALSE(texts.contains(name));
    }
    ASSERT_EQ(texts.to_map(), map);
    ASSERT_EQ(std::pair(texts.size(), texts.empty()), std::pair(map.size(), map.empty()));
    ASSERT_EQ(texts, AlertTexts::of(map));
    ASSERT_EQ(before.to_map(), map_before);
  }
}

}  // namespace
}  // namespace muster
