#include "base/enum_table.h"

#include <gtest/gtest.h>

namespace muster {
namespace enum_table_test {

enum class Color { Red, Green, Blue };
struct ColorRow {
  Color kind;
};
constexpr ColorRow kRed{Color::Red};
constexpr ColorRow kGreen{Color::Green};
constexpr ColorRow kBlue{Color::Blue};

TEST(EnumTable, NeedsEveryValueOnceAndInOrder) {
  static_assert(kEnumeratorCount<Color> == 3);
  static_assert(has_row_for_each_kind(std::array{kRed, kGreen, kBlue}));
  static_assert(!has_row_for_each_kind(std::array{kRed, kGreen}));
  static_assert(!has_row_for_each_kind(std::array{kRed, kBlue, kGreen}));
  static_assert(!has_row_for_each_kind(std::array{kRed, kGreen, kGreen}));
}

}  // namespace enum_table_test
}  // namespace muster
