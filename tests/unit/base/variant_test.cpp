#include "base/variant.h"

#include <concepts>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/overloaded.h"

namespace muster {
namespace {

struct Nothing {
  bool operator==(const Nothing&) const = default;
};
struct alignas(32) Aligned {
  int number = 0;
  bool operator==(const Aligned&) const = default;
};
struct Wrapper {
  std::string text;
  bool operator==(const Wrapper&) const = default;
};
using Owner = std::shared_ptr<int>;
using Mixed = Variant<Nothing, std::string, Owner, Aligned, Wrapper>;

const std::string kLongText(100, 'x');  // long enough to be stored on the heap

static_assert(std::is_nothrow_move_constructible_v<Mixed>);
static_assert(!std::is_convertible_v<const char*, Mixed>, "only exact alternatives convert");
static_assert(!std::is_convertible_v<int, Mixed>);
static_assert(alignof(Mixed) == alignof(Aligned));
struct Incomparable {};
static_assert(!std::equality_comparable<Variant<Nothing, Incomparable>>);

TEST(Variant, StartsWithItsFirstAlternative) {
  const Mixed value;
  EXPECT_EQ(value.index(), 0U);
  EXPECT_TRUE(holds_alternative<Nothing>(value));
}

TEST(Variant, GivesOnlyTheAlternativeThatItHolds) {
  Mixed value = kLongText;
  EXPECT_EQ(value.index(), 1U);
  EXPECT_EQ(get_if<Owner>(&value), nullptr);
  EXPECT_EQ(get_if<Owner>(static_cast<const Mixed*>(nullptr)), nullptr);
  get<std::string>(value) += "y";
  EXPECT_EQ(*get_if<std::string>(&std::as_const(value)), kLongText + "y");
  EXPECT_DEATH(static_cast<void>(get<Owner>(value)), "holds");
}

TEST(Variant, ItsValueIsCopiedMovedAndDestroyedExactlyOnce) {
  const Owner owner = std::make_shared<int>(7);
  {
    Mixed first = owner;
    Mixed second = first;
    EXPECT_EQ(owner.use_count(), 3);
    Mixed third = std::move(second);
    EXPECT_EQ(owner.use_count(), 3);
    first = kLongText;
    EXPECT_EQ(owner.use_count(), 2);
    second = third;
    EXPECT_EQ(owner.use_count(), 3);
    EXPECT_EQ(third.emplace<3>().number, 0);
    EXPECT_TRUE(holds_alternative<Aligned>(third));
    EXPECT_EQ(owner.use_count(), 2);
  }
  EXPECT_EQ(owner.use_count(), 1);
}

TEST(Variant, CanBeAssignedAPartOfItself) {
  Mixed value = Wrapper{kLongText};
  value = std::as_const(value);
  value = std::move(get<Wrapper>(value).text);
  EXPECT_EQ(get<std::string>(value), kLongText);
}

TEST(Variant, IsEqualOnlyWithTheSameAlternativeAndValue) {
  EXPECT_EQ(Mixed(kLongText), Mixed(kLongText));
  EXPECT_NE(Mixed(kLongText), Mixed(std::string("other")));
  EXPECT_NE(Mixed(kLongText), Mixed(Wrapper{kLongText}));
}

TEST(Variant, VisitsTheValueThatItHolds) {
  std::vector<Mixed> all{Nothing{}, kLongText, Aligned{4}};
  for (Mixed& one : all) {
    visit(Overloaded{[](Aligned& aligned) { ++aligned.number; }, [](auto& /*other*/) {}}, one);
  }
  const Overloaded describe{[](const Aligned& aligned) { return std::to_string(aligned.number); },
                            [](const std::string& text) { return text; },
                            [](const auto& /*other*/) { return std::string("other"); }};
  std::vector<std::string> texts;
  for (const Mixed& one : all) texts.push_back(visit(describe, one));
  EXPECT_EQ(texts, (std::vector<std::string>{"other", kLongText, "5"}));
}

}  // namespace
}  // namespace muster
