#include "alerting/gotemplate/printing.h"

#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "alerting/gotemplate/bounded_text.h"
#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/scalar_format.h"
#include "alerting/gotemplate/time_layout.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::int64_t kWidthMax = 1'000'000;  // Go's limit for a width or a precision
constexpr std::size_t kStepsPerTime = 16;

// Returns the result of the Go type's String method, or nothing if the type has no such method.
std::optional<std::string> string_method_text(const Value& value) {
  switch (value.type()) {
    case Type::Time: return format_time(value.time(), kDefaultLayout);
    case Type::Duration: return duration_text(value.integer());
    case Type::Month: return std::string(month_name(value.integer()));
    case Type::Weekday: return std::string(weekday_name(value.integer()));
    case Type::Location: return value.location() != nullptr ? value.location()->name : "UTC";
    default: return std::nullopt;
  }
}

std::optional<std::string> complex_text(const Value& value, Directive directive) {
  const auto real = format_float(value.real(), directive);
  directive.plus = true;
  const auto imaginary = format_float(value.imaginary(), directive);
  if (!real || !imaginary) return std::nullopt;
  return "(" + *real + *imaginary + "i)";
}

// Returns nothing if the verb does not apply to the value.
std::optional<std::string> scalar_text(const Value& value, const Directive& directive) {
  if (const auto own = string_method_text(value);
      own && (!directive.go_syntax || value.kind() == Kind::Other)) {
    if (auto text = format_string(*own, directive)) return text;
  }
  switch (value.kind()) {
    case Kind::Bool:
      if (directive.verb != 'v' && directive.verb != 't') return std::nullopt;
      return padded(value.is_true() ? "true" : "false", directive);
    case Kind::Integer:
      if (directive.go_syntax && value.type() == Type::Byte)
        return padded("0x" + digits_of(static_cast<std::uint64_t>(value.integer()), 16), directive);
      return format_integer(value.integer(), directive);
    case Kind::Float: return format_float(value.real(), directive);
    case Kind::Complex: return complex_text(value, directive);
    case Kind::String: return format_string(value.text(), directive);
    default: return std::nullopt;
  }
}

class ValueWriter {
 public:
  ValueWriter(BoundedText& out, const Directive& directive) : out_(out), directive_(directive) {}

  void write(const Value& value, std::size_t depth = 0) {
    if (depth > kDepthMax) return out_.stop(too_deep());
    const std::size_t steps = (value.type() == Type::Time ? kStepsPerTime : 0) +
                              directive_.precision.value_or(0) / kBytesPerStep;
    if (auto paid = out_.work().spend(steps); !paid) out_.stop(tl::unexpected(paid.error()));
    if (!out_.ok()) return;
    const Kind kind = value.kind();
    if (directive_.verb == 'T') {
      Directive as_string = directive_;
      as_string.verb = 's';
      out_.add(value.type() == Type::Nil
                   ? padded("<nil>", directive_)
                   : format_string(name_of(value.type()), as_string).value_or(""));
    } else if (value.type() == Type::Nil && (depth > 0 || directive_.verb == 'v')) {
      out_.add(depth > 0 ? "<nil>" : padded("<nil>", directive_));
    } else if (kind == Kind::Slice || kind == Kind::Map || kind == Kind::Struct) {
      write_items(value, depth);
    } else if (const auto text = scalar_text(value, directive_)) {
      out_.add(*text);
    } else {
      write_mismatch(value);
    }
  }

 private:
  void write_items(const Value& value, std::size_t depth) {
    const Kind kind = value.kind();
    const bool braces = kind == Kind::Struct || directive_.go_syntax;
    if (directive_.go_syntax) out_.add(name_of(value.type()));
    out_.add(braces ? "{" : kind == Kind::Map ? "map[" : "[");
    // Omit the last field of Data, NotificationReason, because the Alertmanager of Debian 12 does
    // not have it.
    const auto items =
        value.items().first(value.items().size() - (value.type() == Type::Data ? 1 : 0));
    for (std::size_t i = 0; i < items.size() && out_.ok(); ++i) {
      if (i > 0)
        out_.add(kind == Kind::Map && i % 2 == 1 ? ":" : directive_.go_syntax ? ", " : " ");
      if (kind == Kind::Struct && (directive_.field_names || directive_.go_syntax)) {
        out_.add(fields_of(value.type())[i].name);
        out_.add(":");
      }
      write(items[i], depth + 1);
    }
    out_.add(braces ? "}" : "]");
  }

  void write_mismatch(const Value& value) {
    std::string note = "%!";
    append_rune(note, directive_.verb);
    note.append("(").append(name_of(value.type()));
    if (value.type() != Type::Nil) {
      Directive plain = directive_;
      plain.verb = 'v';
      const Value shown =
          value.kind() == Kind::Integer ? Value::of_integer(value.integer()) : value;
      note += "=" + scalar_text(shown, plain).value_or("");
    }
    out_.add(note + ")");
  }

  BoundedText& out_;
  const Directive& directive_;
};

void write_plain(BoundedText& out, const Value& value) {
  if (value.kind() == Kind::String) return out.add(value.text());
  const Directive plain;
  ValueWriter(out, plain).write(value);
}

// Interprets the format string of one printf call.
class FormatReader {
 public:
  FormatReader(std::string_view format, std::span<const Value> values, BoundedText& out)
      : rest_(format), values_(values), out_(out) {}

  void run() {
    while (!rest_.empty() && out_.ok()) {
      out_.add(take_while(rest_, [](char c) { return c != '%'; }));
      if (take_prefix(rest_, "%")) write_directive();
    }
    if (reordered_ || next_ >= values_.size()) return;
    for (std::size_t i = next_; i < values_.size(); ++i) {
      out_.add(i == next_ ? "%!(EXTRA " : ", ");
      if (values_[i].type() != Type::Nil) out_.add(std::string(name_of(values_[i].type())) + "=");
      write_plain(out_, values_[i]);
    }
    out_.add(")");
  }

 private:
  void write_directive() {
    Directive directive;
    const std::string_view flags = take_while(rest_, [](char c) { return is_one_of(c, "+-# 0"); });
    directive.plus = is_one_of('+', flags);
    directive.minus = is_one_of('-', flags);
    directive.sharp = is_one_of('#', flags);
    directive.space = is_one_of(' ', flags);
    bad_index_ = false;
    read_index();
    read_width(directive);
    if (rest_.size() > 1 && take_prefix(rest_, ".")) read_precision(directive);
    if (!after_index_) read_index();
    directive.zero = is_one_of('0', flags) && !directive.minus;
    if (rest_.empty()) return out_.add("%!(NOVERB)");
    const Rune verb = take_rune(rest_);
    directive.verb = verb.point;
    if (verb.point == '%') return out_.add("%");
    if (bad_index_ || next_ >= values_.size())
      return out_.add("%!" + std::string(verb.bytes) + (bad_index_ ? "(BADINDEX)" : "(MISSING)"));
    if (verb.point == 'v') {
      directive.field_names = std::exchange(directive.plus, false);
      directive.go_syntax = std::exchange(directive.sharp, false);
    }
    ValueWriter(out_, directive).write(values_[next_++]);
  }

  void read_width(Directive& directive) {
    if (take_prefix(rest_, "*")) {
      const auto width = number_argument();
      if (!width) return out_.add("%!(BADWIDTH)");
      directive.minus = directive.minus || *width < 0;
      directive.width = static_cast<std::size_t>(std::abs(*width));
    } else if (const auto width = read_number()) {
      directive.width = *width;
      bad_index_ = bad_index_ || after_index_;
    }
  }

  void read_precision(Directive& directive) {
    bad_index_ = bad_index_ || after_index_;
    read_index();
    if (!take_prefix(rest_, "*")) {
      directive.precision = read_number().value_or(0);
    } else if (const auto precision = number_argument(); precision && *precision >= 0) {
      directive.precision = static_cast<std::size_t>(*precision);
    } else {
      out_.add("%!(BADPREC)");
    }
  }

  // Reads an explicit argument index such as [2], which selects the next value.
  void read_index() {
    after_index_ = false;
    if (!take_prefix(rest_, "[")) return;
    reordered_ = true;
    const std::size_t end = unclosed_ ? std::string_view::npos : rest_.find(']');
    unclosed_ = end == std::string_view::npos;
    if (unclosed_ || rest_.size() < 2) {
      bad_index_ = true;
      return;
    }
    const std::string_view after = rest_.substr(end + 1);
    const auto index = read_number();
    after_index_ = index && rest_.size() == after.size() + 1;
    rest_ = after;
    if (index && after_index_ && *index >= 1 && *index <= values_.size()) {
      next_ = *index - 1;
    } else {
      bad_index_ = true;
    }
  }

  // A number that is too large ends the format.
  std::optional<std::size_t> read_number() {
    const std::string_view digits = take_while(rest_, is_digit);
    std::size_t number = 0;
    for (const char c : digits) {
      if (number > kWidthMax) {
        rest_ = {};
        return std::nullopt;
      }
      number = number * 10 + static_cast<std::size_t>(c - '0');
    }
    return digits.empty() ? std::nullopt : std::optional(number);
  }

  std::optional<std::int64_t> number_argument() {
    after_index_ = false;
    if (next_ >= values_.size()) return std::nullopt;
    const Value& value = values_[next_++];
    if (value.kind() != Kind::Integer || value.integer() > kWidthMax ||
        value.integer() < -kWidthMax)
      return std::nullopt;
    return value.integer();
  }

  std::string_view rest_;
  std::span<const Value> values_;
  BoundedText& out_;
  std::size_t next_ = 0;
  bool reordered_ = false;
  bool unclosed_ = false;  // the rest of the format has no ]
  bool after_index_ = false;
  bool bad_index_ = false;
};

}  // namespace

Result<std::string> print(std::span<const Value> values, Workspace& work) {
  BoundedText out(work);
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i > 0 && values[i - 1].kind() != Kind::String && values[i].kind() != Kind::String)
      out.add(" ");
    write_plain(out, values[i]);
  }
  return out.take();
}

Result<std::string> print_line(std::span<const Value> values, Workspace& work) {
  BoundedText out(work);
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i > 0) out.add(" ");
    write_plain(out, values[i]);
  }
  out.add("\n");
  return out.take();
}

Result<std::string> print_formatted(std::string_view format, std::span<const Value> values,
                                    Workspace& work) {
  BoundedText out(work);
  FormatReader(format, values, out).run();
  return out.take();
}

Result<std::string> print_for_output(std::span<const Value> values, Workspace& work) {
  std::vector<Value> shown(values.begin(), values.end());
  for (Value& value : shown) {
    if (value.type() == Type::Nil) value = Value::of_text("<no value>");
  }
  return print(shown, work);
}

}  // namespace muster::alerting::gotemplate
