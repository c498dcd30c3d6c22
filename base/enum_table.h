// Compile-time checks that a table has one row for each value of an enum.
//
// Pure. The enum must have at most 32 values, numbered from 0 without gaps.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

namespace muster {

// Whether `value` is a named enumerator. The compiler prints other values as a cast number.
template <auto value>
consteval bool is_enumerator() {
  const std::string_view text = __PRETTY_FUNCTION__;
  return text.substr(text.rfind("value = ") + 8, 1) != "(";
}

template <class Enum, std::size_t... i>
consteval std::size_t count_enumerators(std::index_sequence<i...> /*values*/) {
  return (std::size_t{is_enumerator<static_cast<Enum>(i)>()} + ...);
}

template <class Enum>
inline constexpr std::size_t kEnumeratorCount =
    count_enumerators<Enum>(std::make_index_sequence<32>());

// Whether the rows' `kind` members list every value of their enum, in order. An enum value can then
// be used as the index of its row.
template <class Row, std::size_t size>
consteval bool has_row_for_each_kind(const std::array<Row, size>& rows) {
  for (std::size_t i = 0; i < size; ++i) {
    if (static_cast<std::size_t>(rows[i].kind) != i) return false;
  }
  return size == kEnumeratorCount<decltype(Row::kind)>;
}

}  // namespace muster
