#include "alerting/receivers/re2_message_texts.h"

#include <limits>
#include <utility>

#include "alerting/gotemplate/re2_environment.h"
#include "alerting/receivers/wording.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

std::size_t alerts_max(const Integration& to, std::size_t for_people) {
  if (to.channel != Channel::Webhook) return for_people;
  return to.max_alerts == 0 ? std::numeric_limits<std::size_t>::max() : to.max_alerts;
}

// Templates written for Prometheus identify the machine by the label `instance`.
Notification with_instances(Notification notification) {
  for (NotifiedAlert& one : notification.alerts) {
    const std::string instance(instance_of(one.alert));
    if (!instance.empty()) one.alert.labels.set("instance", instance);
  }
  return notification;
}

}  // namespace

bool is_go_template(const std::string& text) {
  return text.find("{{") != std::string::npos && !check_template(text);
}

MessageTexts::MessageTexts(const Integration& to, const Notification& notification)
    : to_(to),
      notification_(notification),
      mustache_(notification, alerts_max(to, kAlertsShownMax)) {}

Result<std::string> MessageTexts::render_go(const std::string& name, const std::string& text,
                                            gotemplate::Format format) {
  // Give up after this many templates have exceeded a limit. Each such template is slow, and an
  // integration may have hundreds.
  constexpr int kExhaustedMax = 3;
  if (exhausted_ >= kExhaustedMax) return fail(Code::Exhausted, "other templates took too long");
  if (!data_) {
    const std::size_t most = alerts_max(to_, std::numeric_limits<std::size_t>::max());
    data_ = gotemplate::Data::of(with_instances(cut_to(notification_, most)));
  }
  const gotemplate::Templates files =
      to_.templates.parsed ? *to_.templates.parsed : gotemplate::Templates();
  auto rendered =
      files.render(name, text, *data_, gotemplate::environment_at(notification_.at), format);
  if (!rendered && rendered.error().code == Code::Exhausted) ++exhausted_;
  return rendered;
}

std::optional<std::string> MessageTexts::render(const std::string& name, const std::string& text,
                                                const TextStyle& style) {
  if (!is_go_template(text)) return mustache(text, style);
  Result<std::string> rendered = render_go(name, text, style.format);
  if (rendered) return std::move(*rendered);
  report("the template of " + name + " failed, so the default was used: " + rendered.error().text);
  return std::nullopt;
}

std::string MessageTexts::field(const std::string& key, const std::string& fallback,
                                const TextStyle& style) {
  const auto found = to_.texts.find(key);
  auto own = found == to_.texts.end() ? std::nullopt : render(key, found->second, style);
  return own ? std::move(*own) : mustache(fallback, style);
}

std::string MessageTexts::filled(const std::string& key, const std::string& fallback,
                                 const TextStyle& style) {
  std::string own = field(key, "", style);
  return trimmed_text(own).empty() ? mustache(fallback, style) : own;
}

std::string MessageTexts::secret(const std::string& name, const Secret& secret) {
  if (!is_go_template(secret.text)) return secret.text;
  const Result<std::string> rendered = render_go(name, secret.text, gotemplate::Format::Text);
  if (!rendered) report("the template of " + name + " failed, so it was used as it is written");
  return rendered ? trimmed_text(*rendered) : secret.text;
}

void MessageTexts::report(std::string problem) {
  if (problem_count_++ == 0) first_problem_ = std::move(problem);
}

std::string MessageTexts::problems() const {
  constexpr std::size_t kBytesMax = 300;
  std::string first = on_one_line(cut_text(first_problem_, kBytesMax));
  if (problem_count_ <= 1) return first;
  return first + " (and " + std::to_string(problem_count_ - 1) + " more)";
}

}  // namespace muster::alerting
