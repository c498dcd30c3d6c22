// The predefined functions of Go's text/template.
#include <algorithm>

#include "alerting/gotemplate/escaping.h"
#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/printing.h"

namespace muster::alerting::gotemplate {
namespace {

tl::unexpected<Error> incomparable(const Value& one, const Value& other) {
  return invalid("cannot compare " + std::string(name_of(one.type())) + " with " +
                 std::string(name_of(other.type())));
}

Result<bool> is_equal(const Value& one, const Value& other) {
  if (one.type() == Type::Nil || other.type() == Type::Nil) return one.type() == other.type();
  if (one.kind() != other.kind()) return incomparable(one, other);
  switch (one.kind()) {
    case Kind::Bool:
    case Kind::Integer: return one.integer() == other.integer();
    case Kind::Float:
    case Kind::Complex: return one.real() == other.real() && one.imaginary() == other.imaginary();
    case Kind::String: return one.text() == other.text();
    default: break;
  }
  if (one.type() != other.type()) return incomparable(one, other);
  if (one.type() == Type::Location) return one.location() == other.location();
  if (one.type() == Type::Time)
    return compare(one.time(), other.time()) == 0 && one.location() == other.location();
  if (one.type() != Type::Pair) return incomparable(one, other);
  return one.items()[0].text() == other.items()[0].text() &&
         one.items()[1].text() == other.items()[1].text();
}

Result<Value> equals_any(const Call& call) {
  for (const Value& other : call.arguments.subspan(1)) {
    const auto equal = is_equal(call[0], other);
    if (!equal || *equal) return equal.map(Value::of_bool);
  }
  return Value::of_bool(false);
}

Result<Value> is_less(const Value& one, const Value& other) {
  if (one.kind() != other.kind()) return incomparable(one, other);
  if (one.kind() == Kind::Integer) return Value::of_bool(one.integer() < other.integer());
  if (one.kind() == Kind::Float) return Value::of_bool(one.real() < other.real());
  if (one.kind() == Kind::String) return Value::of_bool(one.text() < other.text());
  return incomparable(one, other);
}

Result<Value> negated(const Result<Value>& value) {
  return value ? Value::of_bool(!value->is_true()) : value;
}

Result<Value> length(const Call& call) {
  const Kind kind = call[0].kind();
  if (kind == Kind::String || kind == Kind::Slice || kind == Kind::Map)
    return Value::of_size(call[0].size());
  return wrong_type("cannot take the length of", call[0].type());
}

// Returns `index` as a position. Fails unless it is an integer with 0 <= index < `end`.
Result<std::size_t> position_below(const Value& index, std::size_t end) {
  if (index.kind() != Kind::Integer) return wrong_type("cannot use as an index", index.type());
  const auto position = static_cast<std::size_t>(index.integer());
  if (position < end) return position;
  return invalid("the index " + std::to_string(index.integer()) + " is out of range");
}

Result<Value> element_at(const Value& whole, const Value& index) {
  if (whole.kind() == Kind::Map) {
    if (index.type() != Type::String) return wrong_type("cannot use as a key", index.type());
    return whole.at_key(index.text());
  }
  if (whole.kind() != Kind::Slice && whole.kind() != Kind::String)
    return wrong_type("cannot index", whole.type());
  const auto position = position_below(index, whole.size());
  if (!position) return tl::unexpected(position.error());
  if (whole.kind() == Kind::Slice) return whole.items()[*position];
  return Value::of_integer(static_cast<unsigned char>(whole.text()[*position]), Type::Byte);
}

Result<Value> indexed(const Call& call) {
  Result<Value> value = call[0];
  for (std::size_t i = 1; i < call.arguments.size() && value; ++i)
    value = element_at(*value, call[i]);
  return value;
}

Result<Value> sliced(const Call& call) {
  const Value& whole = call[0];
  const bool is_text = whole.kind() == Kind::String;
  if (!is_text && whole.kind() != Kind::Slice) return wrong_type("cannot slice", whole.type());
  if (call.arguments.size() > (is_text ? 3U : 4U)) return invalid("too many indexes");
  std::array<std::size_t, 3> bounds{0, whole.size(), whole.size()};
  for (std::size_t i = 1; i < call.arguments.size(); ++i) {
    const auto position = position_below(call[i], whole.size() + 1);
    if (!position) return tl::unexpected(position.error());
    bounds.at(i - 1) = *position;
  }
  if (!std::is_sorted(bounds.begin(), bounds.end()))
    return invalid("the indexes must not decrease");
  const std::size_t count = bounds[1] - bounds[0];
  return is_text ? Value::of_text(whole.text().substr(bounds[0], count), whole.type())
                 : Value::of_items(whole.items().subspan(bounds[0], count), whole.type());
}

Result<Value> escaped_arguments(const Call& call, std::string (*escape)(std::string_view)) {
  return call.keep(print_for_output(call.arguments, call.work).map(escape));
}

// Implements `and` and `or`. The renderer stops evaluating their arguments at the first one that
// decides the result.
Result<Value> last_argument(const Call& call) { return call.arguments.back(); }

// clang-format off
constexpr auto kBuiltinFunctions = [] {
  using enum Type;
  using Outcome = Result<Value>;
  return std::to_array<Function>({
      {"and", Any, {Any}, last_argument, Any},
      {"or", Any, {Any}, last_argument, Any},
      {"not", Bool, {Any}, [](const Call& c) { return negated(c[0]); }},
      {"eq", Bool, {Any, Any}, equals_any, Any},
      {"ne", Bool, {Any, Any}, [](const Call& c) { return negated(equals_any(c)); }},
      {"lt", Bool, {Any, Any}, [](const Call& c) { return is_less(c[0], c[1]); }},
      {"le", Bool, {Any, Any}, [](const Call& c) { return negated(is_less(c[1], c[0])); }},
      {"gt", Bool, {Any, Any}, [](const Call& c) { return is_less(c[1], c[0]); }},
      {"ge", Bool, {Any, Any}, [](const Call& c) { return negated(is_less(c[0], c[1])); }},
      {"len", Int, {Any}, length},
      {"index", Any, {Any}, indexed, Any},
      {"slice", Any, {Any}, sliced, Any},
      {"call", Any, {Any},
       [](const Call& c) -> Outcome { return wrong_type("cannot call", c[0].type()); }, Any},
      {"print", String, {}, [](const Call& c) { return c.keep(print(c.arguments, c.work)); }, Any},
      {"println", String, {},
       [](const Call& c) { return c.keep(print_line(c.arguments, c.work)); }, Any},
      {"printf", String, {String},
       [](const Call& c) {
         return c.keep(print_formatted(c[0].text(), c.arguments.subspan(1), c.work));
       }, Any},
      {"html", String, {}, [](const Call& c) { return escaped_arguments(c, escape_html); }, Any},
      {"js", String, {},
       [](const Call& c) { return escaped_arguments(c, escape_javascript); }, Any},
      {"urlquery", String, {},
       [](const Call& c) { return escaped_arguments(c, escape_query); }, Any},
  });
}();
// clang-format on

}  // namespace

std::span<const Function> builtin_functions() { return kBuiltinFunctions; }

}  // namespace muster::alerting::gotemplate
