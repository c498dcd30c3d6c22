// Notification templates in the language of Go's text/template, compatible with Alertmanager.
//
// Pure. An Environment provides the time, regular expressions and time zones
// (alerting/gotemplate/re2_environment.h creates the real one). The const methods may run on
// several threads at once, and copying is cheap. Parsing and rendering are bounded by the limits
// below.
//
// Every error message starts with the NAME:LINE:COLUMN of the error.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/gotemplate/environment.h"
#include "alerting/payload.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

inline constexpr std::size_t kSourceBytesMax = 1 << 20;  // for one file, or one inline text
inline constexpr std::size_t kOutputBytesMax = 4 << 20;  // for the output, and for each value

enum class Format {
  Text,
  Html,   // values are escaped for their context, as in Go's html/template
  Slack,  // only the template itself, and a value after safeHtml, can write a link or a mention
};

class Value;
struct Definitions;

// The value of `.` in a template: Alertmanager's Data. Immutable, and cheap to copy.
class Data {
 public:
  [[nodiscard]] static Data of(const Notification& notification);
  // Parses a webhook body, or a file for `amtool template render --template.data`. Keys are
  // case-insensitive, and unknown keys are ignored. InvalidArgument: invalid JSON, or a value of
  // the wrong type.
  [[nodiscard]] static Result<Data> from_json(std::string_view json);

 private:
  friend class Templates;
  // A copy in which each string has passed through slack_masked(). This must outlive it.
  [[nodiscard]] Data masked_for_slack() const;
  explicit Data(std::shared_ptr<const Value> root) : root_(std::move(root)) {}
  std::shared_ptr<const Value> root_;
};

// A set of named templates. Validates and renders inline texts, which may call these templates.
class Templates {
 public:
  Templates();  // starts with the defaults: __subject, slack.default.title and so on

  // Adds the templates that the file content `text` defines. A later definition replaces an earlier
  // one with the same name, even a default template. InvalidArgument: a syntax error or an unknown
  // function; nothing is added then.
  [[nodiscard]] Status add(std::string_view name, std::string_view text);

  // Finds the errors that fail every rendering that reaches them, in `text` and in the templates
  // that it calls: bad syntax, unknown functions, undefined templates, fields that the data cannot
  // have, and invalid constant patterns or time zones. InvalidArgument: the first such error.
  [[nodiscard]] Status check(std::string_view name, std::string_view text,
                             const Environment& environment, Format format = Format::Text) const;

  // InvalidArgument: an error in the template. Exhausted: a size, step or depth limit was exceeded.
  [[nodiscard]] Result<std::string> render(std::string_view name, std::string_view text,
                                           const Data& data, const Environment& environment,
                                           Format format = Format::Text) const;

  [[nodiscard]] std::vector<std::string> names() const;  // all defined templates, sorted

 private:
  std::shared_ptr<const Definitions> definitions_;
};

}  // namespace muster::alerting::gotemplate
