#include "base/boxed_optional.h"

#include <string>

#include <gtest/gtest.h>

namespace muster {
namespace {

using BoxedText = BoxedOptional<std::string>;

TEST(BoxedOptional, ACopiedValueIsIndependentAndComparesByValue) {
  const BoxedText first = std::string("a");
  BoxedText second = first;
  EXPECT_EQ(first, second);
  second->append("b");
  EXPECT_EQ(*first, "a");
  EXPECT_NE(first, second);
  second = std::nullopt;
  EXPECT_NE(first, second);
  EXPECT_EQ(second, BoxedText{});
  EXPECT_EQ(second.value_or("none"), "none");
}

TEST(BoxedOptional, AssignmentKeepsReferencesValid) {
  BoxedText text = std::string("a");
  const std::string* const value = &*text;
  const BoxedText other = std::string("b");
  text = other;
  EXPECT_EQ(&*text, value);
  EXPECT_EQ(*text, "b");
  EXPECT_EQ(&text.emplace(), value);
  EXPECT_EQ(*text, "");
}

}  // namespace
}  // namespace muster
