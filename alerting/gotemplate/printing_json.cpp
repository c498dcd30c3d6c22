#include <cmath>

#include "alerting/gotemplate/bounded_text.h"
#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/printing.h"
#include "alerting/gotemplate/scalar_format.h"
#include "alerting/gotemplate/time_layout.h"

namespace muster::alerting::gotemplate {
namespace {

// Unlike append_json_string(), Go also escapes the characters that are special in HTML and
// JavaScript.
std::string json_string(std::string_view text) {
  constexpr std::string_view kShort = "\"\\\b\f\n\r\t";
  std::string out = "\"";
  while (!text.empty()) {
    const Rune rune = take_rune(text);
    const char first = rune.bytes[0];
    if (is_one_of(first, kShort)) {
      out += {'\\', "\"\\bfnrt"[kShort.find(first)]};
    } else if (!rune.is_valid() || rune.point < ' ' || is_one_of(first, "<>&") ||
               rune.point == 0x2028 || rune.point == 0x2029) {
      out += "\\u" + digits_of(rune.point, 16, 4);
    } else {
      out += rune.bytes;
    }
  }
  return out + '"';
}

// Uses the shortest digits, with an exponent only below 1e-6 and from 1e21 on.
std::string json_number(double number) {
  std::string text = format_float(number, {}).value_or("");
  const std::size_t mark = text.find('e');
  if (mark == std::string::npos) return text;
  const int exponent = std::stoi(text.substr(mark + 1));
  if (exponent < -6) return text.substr(0, mark + 1) + std::to_string(exponent);
  if (exponent >= 21) return text;
  std::string digits = text.substr(0, mark);
  std::erase_if(digits, [](char c) { return !is_digit(c); });
  const auto places = static_cast<std::size_t>(std::abs(exponent));
  if (exponent < 0) {
    digits.insert(0, "0." + std::string(places - 1, '0'));
  } else if (digits.size() > places + 1) {
    digits.insert(places + 1, ".");
  } else {
    digits.resize(places + 1, '0');
  }
  return number < 0 ? "-" + digits : digits;
}

void write_json_value(BoundedText& out, const Value& value, std::size_t depth) {
  if (depth > kDepthMax) return out.stop(too_deep());
  const Kind kind = value.kind();
  switch (kind) {
    case Kind::Bool: return out.add(value.is_true() ? "true" : "false");
    case Kind::Integer: return out.add(std::to_string(value.integer()));
    case Kind::Float: return out.add(json_number(value.real()));
    case Kind::Complex: return out.stop(wrong_type("JSON cannot hold", value.type()));
    case Kind::String: return out.add(json_string(value.text()));
    case Kind::Other:
      if (value.type() == Type::Time)
        return out.add(json_string(format_time(value.time(), kRfc3339Layout)));
      return out.add(value.type() == Type::Nil ? "null" : "{}");
    default: break;
  }
  out.add(kind == Kind::Slice ? "[" : "{");
  for (std::size_t i = 0; i < value.items().size() && out.ok(); ++i) {
    if (i > 0) out.add(kind == Kind::Map && i % 2 == 1 ? ":" : ",");
    if (kind == Kind::Struct) out.add(json_string(fields_of(value.type())[i].json_key) + ":");
    write_json_value(out, value.items()[i], depth + 1);
  }
  out.add(kind == Kind::Slice ? "]" : "}");
}

}  // namespace

Result<std::string> print_json(const Value& value, Workspace& work) {
  BoundedText out(work);
  write_json_value(out, value, 0);
  return out.take();
}

}  // namespace muster::alerting::gotemplate
