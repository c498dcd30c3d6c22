// Renders the Mustache or Go templates of one integration for one notification.
//
// Driver (templates); one thread, never the control thread. If a Go template fails, the default
// text is used, and the error is kept for the delivery report.
#pragma once

#include <optional>
#include <string>

#include "alerting/alerting_config.h"
#include "alerting/gotemplate/templates.h"
#include "alerting/payload.h"
#include "alerting/receivers/mustache_templates.h"

namespace muster::alerting {

// Whether the text has tags and is not a valid Mustache template. A valid Mustache template is
// therefore never interpreted as a Go template.
[[nodiscard]] bool is_go_template(const std::string& text);

struct TextStyle {
  Templates::Escape escape{};  // escapes values in Mustache templates
  gotemplate::Format format = gotemplate::Format::Text;
};

class MessageTexts {
 public:
  // Both arguments must outlive this object.
  MessageTexts(const Integration& to, const Notification& notification);

  // Renders Integration::texts[key]. If that is missing or fails, renders the Mustache template
  // `fallback`.
  [[nodiscard]] std::string field(const std::string& key, const std::string& fallback = "",
                                  const TextStyle& style = {});
  // Like field(), but also uses `fallback` if the result is blank.
  [[nodiscard]] std::string filled(const std::string& key, const std::string& fallback,
                                   const TextStyle& style = {});
  // Returns nullopt if rendering fails. The failure is reported under `name`.
  [[nodiscard]] std::optional<std::string> render(const std::string& name, const std::string& text,
                                                  const TextStyle& style = {});
  // Renders a key or URL, which is literal text unless it is a Go template. An error message never
  // contains the secret.
  [[nodiscard]] std::string secret(const std::string& name, const Secret& secret);
  [[nodiscard]] std::string mustache(const std::string& text, const TextStyle& style = {}) const {
    return mustache_.render(text, style.escape);
  }

  [[nodiscard]] bool has(const std::string& key) const { return to_.texts.contains(key); }
  [[nodiscard]] bool fires() const { return notification_.firing() > 0; }
  [[nodiscard]] const Integration& to() const { return to_; }
  [[nodiscard]] const Notification& notification() const { return notification_; }

  void report(std::string problem);
  [[nodiscard]] std::string problems() const;  // on one line; empty if there are none

 private:
  [[nodiscard]] Result<std::string> render_go(const std::string& name, const std::string& text,
                                              gotemplate::Format format);

  const Integration& to_;
  const Notification& notification_;
  Templates mustache_;
  std::optional<gotemplate::Data> data_;  // built for the first Go template
  std::string first_problem_;
  std::size_t problem_count_ = 0;
  int exhausted_ = 0;  // the number of templates that have reached a limit
};

}  // namespace muster::alerting
