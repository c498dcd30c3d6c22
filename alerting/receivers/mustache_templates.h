// Validates and renders the Mustache templates of annotations and notifications.
//
// Driver (kainjow's Mustache), stateless; any thread. Nothing is escaped unless the caller asks for
// it. Partials and custom delimiters are not allowed, and the size of the output is bounded.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "alerting/payload.h"
#include "base/error.h"

namespace muster::alerting {

// Fails with InvalidArgument and a message for the user if the template is invalid or uses a
// variable that is not `known`.
[[nodiscard]] Status check_annotation(const std::string& text,
                                      const std::function<bool(const std::string&)>& known);
[[nodiscard]] std::string render_annotation(const std::string& text, const Labels& names);

// The same validation for a notification template.
[[nodiscard]] Status check_template(const std::string& text);

// Renders templates for one notification. The variables are the fields of the webhook payload, plus
// `firing` and `resolved` (counts), `is_firing`, `title` and `text`.
class Templates {
 public:
  using Escape = std::function<std::string(const std::string&)>;

  // The variable `alerts` has at most `most` entries. `notification` must outlive this object. Not
  // thread-safe.
  Templates(const Notification& notification, std::size_t most);
  ~Templates();
  Templates(const Templates&) = delete;
  Templates& operator=(const Templates&) = delete;

  // `escape` is applied to the value of {{name}}, but not to the value of {{{name}}}.
  [[nodiscard]] std::string render(const std::string& text, const Escape& escape = {}) const;

 private:
  struct Names;
  std::unique_ptr<Names> names_;
};

}  // namespace muster::alerting
