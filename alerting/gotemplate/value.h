// The values that a template computes with, and their Go types.
//
// Pure. A Value owns nothing: it points into the template's source, the Data or the Workspace of
// one rendering.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "alerting/gotemplate/calendar.h"

namespace muster::alerting::gotemplate {

enum class Type : std::uint8_t {
  Nil,
  // No value has this type. It marks a parameter that accepts everything, or a result whose type is
  // not known in advance.
  Any,
  Bool,
  Int,
  Int64,
  Byte,
  Duration,
  Month,
  Weekday,
  Float,
  Complex,
  String,
  Html,  // a string that needs no escaping in HTML text
  Url,   // a string whose scheme is trusted
  Time,
  Location,
  Strings,
  Pairs,
  Alerts,
  AlertList,  // the result of Firing and Resolved, which has no methods
  List,
  Labels,  // Alertmanager's KV
  Dict,
  Pair,
  Alert,
  Data,
};

enum class Kind : std::uint8_t { Other, Bool, Integer, Float, Complex, String, Slice, Map, Struct };

[[nodiscard]] Kind kind_of(Type type);
[[nodiscard]] std::string_view name_of(Type type);  // as Go's %T prints it
[[nodiscard]] Type element_of(Type type);           // for a slice or a map; otherwise Any

struct Field {
  std::string_view name;
  std::string_view json_key;
  Type type;
};
[[nodiscard]] std::span<const Field> fields_of(Type type);  // empty unless it is a struct

class Value {
 public:
  Value() = default;  // nil
  static Value of_bool(bool truth) { return {Type::Bool, truth ? 1 : 0}; }
  static Value of_integer(std::int64_t number, Type type = Type::Int) { return {type, number}; }
  static Value of_size(std::size_t size) { return {Type::Int, static_cast<std::int64_t>(size)}; }
  static Value of_float(double real) { return {Type::Float, std::bit_cast<std::int64_t>(real)}; }
  static Value of_complex(double real, double imaginary) {
    return {Type::Complex, std::bit_cast<std::int64_t>(real), nullptr,
            std::bit_cast<std::int64_t>(imaginary)};
  }
  static Value of_text(std::string_view text, Type type = Type::String) {
    return {type, static_cast<std::int64_t>(text.size()), text.data()};
  }
  static Value of_time(const Time& time) {
    return {Type::Time, time.seconds, time.location, time.nanoseconds};
  }
  static Value of_location(const Location* location) { return {Type::Location, 0, location}; }
  // `items` holds the elements of a slice, the fields of a struct, or the sorted keys of a map,
  // each followed by its value.
  static Value of_items(std::span<const Value> items, Type type) {
    return {type, static_cast<std::int64_t>(items.size()), items.data()};
  }

  [[nodiscard]] Type type() const { return type_; }
  [[nodiscard]] Kind kind() const { return kind_of(type_); }

  // Pre for each accessor: the value was created by the matching of_*() function.
  [[nodiscard]] std::int64_t integer() const { return first_; }
  [[nodiscard]] double real() const { return std::bit_cast<double>(first_); }
  [[nodiscard]] double imaginary() const { return std::bit_cast<double>(second_); }
  [[nodiscard]] std::string_view text() const {
    return {static_cast<const char*>(pointer_), static_cast<std::size_t>(first_)};
  }
  [[nodiscard]] Time time() const { return {first_, second_, location()}; }
  [[nodiscard]] const Location* location() const { return static_cast<const Location*>(pointer_); }
  [[nodiscard]] std::span<const Value> items() const {
    return {static_cast<const Value*>(pointer_), static_cast<std::size_t>(first_)};
  }

  [[nodiscard]] bool is_true() const;      // for `if`: not nil, zero or empty
  [[nodiscard]] std::size_t size() const;  // Pre: a string, a slice or a map
  // Pre: a map. A missing key gives the zero value of the elements.
  [[nodiscard]] Value at_key(std::string_view key) const;

 private:
  Value(Type type, std::int64_t first, const void* pointer = nullptr, std::int64_t second = 0)
      : type_(type), first_(first), second_(second), pointer_(pointer) {}

  Type type_ = Type::Nil;
  std::int64_t first_ = 0;
  std::int64_t second_ = 0;
  const void* pointer_ = nullptr;
};

}  // namespace muster::alerting::gotemplate
