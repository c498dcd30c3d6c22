#include "alerting/receivers/redefined_defaults.h"

#include <algorithm>
#include <array>

#include "alerting/gotemplate/templates.h"

namespace muster::alerting {
namespace {

struct DefaultText {
  Channel channel;
  const char* key;
  const char* name;  // the name of the default template
};

constexpr std::array kDefaultTexts{
    DefaultText{Channel::Email, "Subject", "email.default.subject"},
    DefaultText{Channel::Email, "html", "email.default.html"},
    DefaultText{Channel::Slack, "title", "slack.default.title"},
    DefaultText{Channel::Slack, "text", "slack.default.text"},
    DefaultText{Channel::Slack, "username", "slack.default.username"},
    DefaultText{Channel::Slack, "fallback", "slack.default.fallback"},
    DefaultText{Channel::Slack, "pretext", "slack.default.pretext"},
    DefaultText{Channel::Slack, "footer", "slack.default.footer"},
    DefaultText{Channel::Slack, "color", "slack.default.color"},
    DefaultText{Channel::Slack, "title_link", "slack.default.titlelink"},
    DefaultText{Channel::Slack, "icon_emoji", "slack.default.iconemoji"},
    DefaultText{Channel::Slack, "icon_url", "slack.default.iconurl"},
    DefaultText{Channel::Slack, "callback_id", "slack.default.callbackid"},
    DefaultText{Channel::PagerDuty, "description", "pagerduty.default.description"},
    DefaultText{Channel::PagerDuty, "client", "pagerduty.default.client"},
    DefaultText{Channel::PagerDuty, "client_url", "pagerduty.default.clientURL"},
    DefaultText{Channel::Opsgenie, "message", "opsgenie.default.message"},
    DefaultText{Channel::Opsgenie, "description", "opsgenie.default.description"},
    DefaultText{Channel::Opsgenie, "source", "opsgenie.default.source"},
    DefaultText{Channel::Pushover, "title", "pushover.default.title"},
    DefaultText{Channel::Pushover, "message", "pushover.default.message"},
    DefaultText{Channel::Pushover, "url", "pushover.default.url"},
    DefaultText{Channel::Telegram, "message", "telegram.default.message"},
    DefaultText{Channel::Discord, "title", "discord.default.title"},
    DefaultText{Channel::Discord, "message", "discord.default.message"},
    DefaultText{Channel::Discord, "content", "discord.default.content"},
    DefaultText{Channel::Teams, "title", "msteamsv2.default.title"},
    DefaultText{Channel::Teams, "text", "msteamsv2.default.text"},
};

}  // namespace

void RedefinedDefaults::add_file(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  constexpr std::string_view kDefine = "define";
  const std::vector<std::string> defaults = gotemplate::Templates().names();
  for (std::size_t at = text.find("{{"); at != text.npos; at = text.find("{{", at + 2)) {
    std::string_view rest = text.substr(at + 2);
    if (rest.starts_with('-')) rest.remove_prefix(1);
    rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks), rest.size()));
    if (!rest.starts_with(kDefine)) continue;
    rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks, kDefine.size()), rest.size()));
    if (!rest.starts_with('"') && !rest.starts_with('`')) continue;
    const std::string_view name = rest.substr(1, rest.find(rest.front(), 1) - 1);
    if (std::ranges::find(defaults, name) != defaults.end()) names_.emplace(name);
  }
}

void RedefinedDefaults::apply(Integration& to) const {
  if (names_.empty()) return;
  // The other default templates are built from those that start with __, such as __subject.
  const bool changes_all =
      std::ranges::any_of(names_, [](const std::string& name) { return name.starts_with("__"); });
  for (const DefaultText& one : kDefaultTexts) {
    if (one.channel != to.channel || !(changes_all || names_.contains(one.name))) continue;
    Texts& texts = std::string_view(one.key) == "Subject" ? to.details : to.texts;
    texts.try_emplace(one.key, std::string("{{ template \"") + one.name + "\" . }}");
  }
}

}  // namespace muster::alerting
