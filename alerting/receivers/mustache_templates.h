// How do names get into a text that an operator wrote?
//
// Driver (kainjow's Mustache), without state of its own; any thread. Nothing is escaped unless
// asked for. A template has no partials and no other delimiters, and renders to a bounded size.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "alerting/payload.h"
#include "base/error.h"

namespace muster::alerting {

// InvalidArgument, in words for who wrote it: it is no template, or has a name that is not `known`.
[[nodiscard]] Status check_annotation(const std::string& text,
                                      const std::function<bool(const std::string&)>& known);
[[nodiscard]] std::string render_annotation(const std::string& text, const Labels& names);

// Likewise for one about a notification.
[[nodiscard]] Status check_template(const std::string& text);

// The names that a notification has: those of the webhook's payload, with `firing` and `resolved`
// (how many), `is_firing`, `title` and `text`.
class Templates {
 public:
  using Escape = std::function<std::string(const std::string&)>;

  // `alerts` has at most `most` of them. `notification` outlives this object, which is one
  // thread's.
  Templates(const Notification& notification, std::size_t most);
  ~Templates();
  Templates(const Templates&) = delete;
  Templates& operator=(const Templates&) = delete;

  // `escape`: of what stands for {{name}}; {{{name}}} stays as it is.
  [[nodiscard]] std::string render(const std::string& text, const Escape& escape = {}) const;

 private:
  struct Names;
  std::unique_ptr<Names> names_;
};

}  // namespace muster::alerting
