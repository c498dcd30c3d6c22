#include "alerting/receivers/mustache_templates.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <kainjow/mustache.hpp>

#include "alerting/receivers/wording.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

namespace library = kainjow::mustache;
using library::data;

constexpr std::size_t kTemplateBytesMax = 8192;
constexpr std::size_t kTagsMax = 128;  // this also limits the nesting of sections
constexpr std::size_t kRenderedBytesMax = std::size_t{16} << 20;

data object_of(const Labels& labels) {
  data object;
  for (const auto& [name, value] : labels.to_map()) object.set(name, value);
  return object;
}

data names_of(const Notification& whole, std::size_t most) {
  const Notification shown = cut_to(whole, most);
  const std::size_t firing = whole.firing();
  data alerts{data::type::list};
  for (const NotifiedAlert& one : shown.alerts) {
    data alert;
    alert.set("status", one.firing ? "firing" : "resolved");
    alert.set("is_firing", data(one.firing));
    alert.set("labels", object_of(one.alert.labels));
    alert.set("annotations", object_of(one.alert.annotations));
    alert.set("startsAt", rfc3339(one.alert.starts_at));
    alert.set("endsAt", one.firing ? data(false) : data(rfc3339(one.ends_at)));
    alert.set("fingerprint", one.fingerprint);
    alert.set("generatorURL",
              one.alert.generator_url.empty() ? whole.external_url : one.alert.generator_url);
    alerts.push_back(alert);
  }
  data names;
  names.set("alerts", alerts);
  names.set("status", firing > 0 ? "firing" : "resolved");
  names.set("is_firing", data(firing > 0));
  names.set("firing", std::to_string(firing));
  names.set("resolved", std::to_string(whole.alerts.size() - firing));
  names.set("truncatedAlerts", std::to_string(shown.truncated));
  names.set("receiver", whole.receiver);
  names.set("notification_reason", whole.reason);
  names.set("groupKey", whole.group_key);
  names.set("externalURL", whole.external_url);
  names.set("groupLabels", object_of(whole.group_labels));
  names.set("commonLabels", object_of(common(whole, &Alert::labels)));
  names.set("commonAnnotations", object_of(common(whole, &Alert::annotations)));
  names.set("title", title_of(whole));
  names.set("text", body_of(whole));
  return names;
}

// A context whose lookups fail after they have returned kRenderedBytesMax, so that every template
// finishes quickly.
class BoundedContext : public library::context<std::string> {
 public:
  explicit BoundedContext(const data* names) { context::push(names); }
  const data* get(const std::string& name) const override {
    const data* found = spent_ < kRenderedBytesMax ? context::get(name) : nullptr;
    spent_ += 1 + (found != nullptr && found->is_string() ? found->string_value().size() : 0);
    return found;
  }

 private:
  mutable std::size_t spent_ = 0;
};

// A context that records invalid variables. Validation renders twice, with the optional variables
// present and absent, so that both sections and inverted sections are visited.
class ValidatingContext : public library::context<std::string> {
 public:
  ValidatingContext(const data* names, std::function<bool(const std::string&, bool)> is_allowed,
                    bool present)
      : is_allowed_(std::move(is_allowed)), present_(present) {
    context::push(names);
  }

  void push(const data* one) override {
    lists_.push_back(one->is_object() && one->get("fingerprint") != nullptr);
    context::push(one);
  }
  void pop() override {
    lists_.pop_back();
    context::pop();
  }
  const data* get(const std::string& name) const override {
    const bool in_list = std::find(lists_.begin(), lists_.end(), true) != lists_.end();
    const data* found = context::get(name);
    if (found != nullptr && found->is_list() && in_list) wrong = "{{#alerts}} stands within itself";
    if (found != nullptr)
      return present_ && found->is_false()   ? &some_
             : !present_ && found->is_true() ? nullptr
                                             : found;
    if (is_allowed_(name, in_list)) return present_ ? &some_ : nullptr;
    if (wrong.empty()) wrong = "there is no name " + in_quotes(name) + " here";
    if (name.starts_with('.') || name.starts_with('$') || name.find(' ') != name.npos) {
      wrong = in_quotes(name) + " is of Go's templates; these are Mustache's";
    }
    return nullptr;
  }
  const data* get_partial(const std::string& /*name*/) const override {
    wrong = "there are no partials";
    return nullptr;
  }
  mutable std::string wrong;

 private:
  std::function<bool(const std::string&, bool)> is_allowed_;
  bool present_;
  std::vector<bool> lists_;
  data some_{"some"};
};

Status check(const std::string& text, const data& names,
             const std::function<bool(const std::string&, bool)>& is_allowed,
             const std::string& hint) {
  const auto wrong = [](std::string why) { return fail(Code::InvalidArgument, std::move(why)); };
  std::size_t tags = 0;
  for (std::size_t at = text.find("{{"); at != text.npos; at = text.find("{{", at + 2)) {
    const std::size_t sign = text.find_first_not_of(" \t\r\n\v\f", at + 2);
    if (sign != text.npos && text[sign] == '=')
      return wrong("a template cannot change the delimiters {{ and }}");
    ++tags;
  }
  if (text.size() > kTemplateBytesMax || tags > kTagsMax) {
    return wrong("a template has at most " + std::to_string(kTemplateBytesMax) + " bytes and " +
                 std::to_string(kTagsMax) + " tags");
  }
  library::mustache parsed(text);
  if (!parsed.is_valid())
    return wrong("is not a valid Mustache template: " + in_quotes(parsed.error_message()));
  for (const bool present : {true, false}) {
    ValidatingContext validating(&names, is_allowed, present);
    parsed.render(validating);
    if (!validating.wrong.empty()) return wrong(validating.wrong + ": " + hint);
  }
  return {};
}

std::string rendered(const std::string& text, const data& names, const Templates::Escape& escape) {
  if (text.find("{{") == std::string::npos) return text;
  library::mustache parsed(text);
  parsed.set_custom_escape(escape ? escape : [](const std::string& same) { return same; });
  BoundedContext bounded(&names);
  return parsed.is_valid() ? parsed.render(bounded) : text;
}

}  // namespace

Status check_annotation(const std::string& text,
                        const std::function<bool(const std::string&)>& known) {
  return check(
      text, data(), [&](const std::string& name, bool /*in_list*/) { return known(name); },
      "write {{value}} or a label of the alert, such as {{node}} or {{device}}");
}

std::string render_annotation(const std::string& text, const Labels& names) {
  return rendered(text, object_of(names), {});
}

Status check_template(const std::string& text) {
  for (const char* count : {"#firing", "^firing", "#resolved", "^resolved", "#status", "^status"}) {
    if (text.find(std::string("{{") + count) == text.npos) continue;
    return fail(Code::InvalidArgument,
                std::string(count + 1) +
                    " is always set, even when it is 0: write {{#is_firing}} or {{^is_firing}}");
  }
  Notification example;
  example.alerts.resize(1);
  const auto is_allowed = [](const std::string& name, bool in_list) {
    const std::string_view head = std::string_view(name).substr(0, name.find('.'));
    const bool has_any = head == "groupLabels" || head == "commonLabels" ||
                         head == "commonAnnotations" ||
                         (in_list && (head == "labels" || head == "annotations"));
    return has_any && head.size() < name.size() && valid_label_name(name.substr(head.size() + 1));
  };
  return check(text, names_of(example, 1), is_allowed,
               "write {{title}}, {{text}}, {{status}}, {{commonLabels.NAME}}, or "
               "{{#alerts}}{{labels.NAME}}{{/alerts}}");
}

struct Templates::Names {
  const Notification& notification;
  std::size_t most;
  std::optional<data> made{};  // built when the first template needs the variables
};

Templates::Templates(const Notification& notification, std::size_t most)
    : names_(std::make_unique<Names>(Names{notification, most})) {}
Templates::~Templates() = default;

std::string Templates::render(const std::string& text, const Escape& escape) const {
  if (text.find("{{") == std::string::npos) return text;
  if (!names_->made) names_->made.emplace(names_of(names_->notification, names_->most));
  return rendered(text, *names_->made, escape);
}

}  // namespace muster::alerting
