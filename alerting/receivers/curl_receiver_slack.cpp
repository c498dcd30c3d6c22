// The receiver `slack_configs`: posts to an incoming webhook, or to chat.postMessage with a token.
//
// Driver (YAML, templates; no IO).
#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/gotemplate/slack_text.h"
#include "alerting/receivers/curl_answers.h"
#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kSlackBytesMax = 7000;  // Slack truncates an attachment at 8,000 characters

constexpr std::array kSlackDefaultTexts{
    DefaultText{"title", "slack.default.title"},
    DefaultText{"text", "slack.default.text"},
    DefaultText{"username", "slack.default.username"},
    DefaultText{"fallback", "slack.default.fallback"},
    DefaultText{"pretext", "slack.default.pretext"},
    DefaultText{"footer", "slack.default.footer"},
    DefaultText{"color", "slack.default.color"},
    DefaultText{"title_link", "slack.default.titlelink"},
    DefaultText{"icon_emoji", "slack.default.iconemoji"},
    DefaultText{"icon_url", "slack.default.iconurl"},
    DefaultText{"callback_id", "slack.default.callbackid"},
};

// Reads Slack's URL or an app token. `prefix` starts each key: "slack_" in `global`, otherwise "".
void read_slack_access(const YamlNode& from, const std::string& prefix, AlertValues& values,
                       Integration& out) {
  const bool had_token = out.key.given();
  const bool has_url = values.url(from, prefix + "api_url", out.url);
  if (has_url) out.key = {};
  const bool has_token = values.secret(from, prefix + "app_token", out.key);
  if (has_token && !had_token && !has_url) out.url = {"https://slack.com/api/chat.postMessage"};
  const YamlNode app = values.given(from, prefix + "app_url");
  if (!app.present()) return;
  if (!out.key.given()) return values.warn(app, "has no effect without an app token");
  out.url = {};
  if (values.secret_value(app, out.url) && !out.url.text.empty())
    values.check_url(app, out.url.text);
}

void set_slack_defaults(const YamlNode& global, AlertValues& values, Integration& out) {
  out.send_resolved = false;
  read_slack_access(global, "slack_", values, out);
}

void read_slack(const YamlNode& from, AlertValues& values, Integration& out) {
  read_slack_access(from, "", values, out);
  require_secret(from, "api_url", out.url.given());
  values.texts(
      from,
      {"channel", "username", "icon_emoji", "icon_url", "title", "title_link", "pretext", "text",
       "fallback", "footer", "color", "callback_id", "image_url", "thumb_url", "message_text"},
      out.texts);
  values.flag(from, "link_names", out.texts);
  bool all_short = false;
  values.given(from, "short_fields").read(all_short);
  read_list(from, "fields", {"title", "value"}, values, out,
            [&](const YamlNode& item, Texts& field) {
              bool is_short = all_short;
              values.given(item, "short").read(is_short);
              if (is_short) field["short"] = "true";
            });
  read_list(
      from, "actions", {"type", "text", "url", "name", "value", "style"}, values, out,
      [&](const YamlNode& item, Texts& action) {
        require_value(item, "type", "write button");
        require_value(item, "text", "write the button's label");
        if (!action.contains("name")) require_value(item, "url", "write it, or name");
        Texts confirm;
        values.texts(item.key("confirm"), {"text", "title", "ok_text", "dismiss_text"}, confirm);
        for (const auto& [key, text] : confirm) action["confirm." + key] = text;
      });
  for (const YamlNode& item : from.key("mrkdwn_in").items(kListItemsMax, "a list of fields"))
    item.read(out.lists["mrkdwn_in"].emplace_back()["name"]);
}

TextStyle slack_style() {
  const auto escape = [](const std::string& text) {
    const std::string escaped = markup_escaped(text);
    return gotemplate::slack_escaped(escaped, gotemplate::slack_masked(escaped));
  };
  return {escape, gotemplate::Format::Slack};
}

json slack_fields(MessageTexts& texts) {
  json fields = rendered_list(texts, "fields", slack_style());
  for (json& one : fields) one["short"] = one.value("short", "") == "true";
  return fields;
}

// Slack rejects the whole message if a button has no label or no target.
json slack_actions(MessageTexts& texts) {
  json actions = json::array();
  for (json& one : rendered_list(texts, "actions")) {
    if (!one.contains("text") || !(one.contains("url") || one.contains("name"))) continue;
    for (const char* key : {"text", "title", "ok_text", "dismiss_text"}) {
      const std::string flat = std::string("confirm.") + key;
      if (one.contains(flat)) one["confirm"][key] = one.value(flat, "");
      one.erase(flat);
    }
    actions.push_back(std::move(one));
  }
  return actions;
}

json slack_markdown_fields(MessageTexts& texts) {
  if (!texts.to().lists.contains("mrkdwn_in"))
    return texts.has("text") ? json{"pretext", "text"} : json::array();
  json names = json::array();
  for (const json& one : rendered_list(texts, "mrkdwn_in")) names.push_back(one.value("name", ""));
  return names;
}

Status compose_slack(MessageTexts& texts, HttpMessage& message) {
  const TextStyle style = slack_style();
  const std::string title = cut_text(texts.field("title", "{{title}}", style), kTitleBytesMax);
  json attachment{{"title", title},
                  {"fallback", title},
                  {"title_link", texts.field("title_link", "{{externalURL}}")},
                  {"text", cut_text(texts.field("text", "{{text}}", style), kSlackBytesMax)},
                  {"color", trimmed_text(texts.field("color", texts.fires() ? "danger" : "good"))},
                  {"mrkdwn_in", slack_markdown_fields(texts)}};
  add_fields(texts, attachment, {"fallback", "pretext", "footer"}, style);
  add_fields(texts, attachment, {"callback_id", "image_url", "thumb_url"});
  if (json fields = slack_fields(texts); !fields.empty()) attachment["fields"] = std::move(fields);
  if (json actions = slack_actions(texts); !actions.empty())
    attachment["actions"] = std::move(actions);
  json body{{"attachments", json::array({std::move(attachment)})}};
  add_fields(texts, body, {"channel", "username", "icon_emoji", "icon_url"});
  if (texts.has("link_names")) body["link_names"] = true;
  if (texts.has("message_text"))
    body["text"] = cut_text(texts.field("message_text", "{{title}}", style), kSlackBytesMax);
  if (texts.to().key.given())
    message.request.headers.emplace_back("Authorization", "Bearer " + texts.to().key.text);
  message.request.body = write_json(body);
  return {};
}

// Unlike an incoming webhook, chat.postMessage reports an error with 200 and {"ok": false}.
void adjust_slack_outcome(const HttpOutcome& outcome, const Integration& to, DeliveryOutcome& out) {
  constexpr std::size_t kBytesMax = 4096;
  if (!succeeded(outcome.status) || outcome.body.size() > kBytesMax) return;
  const json body = read_json(outcome.body);
  const auto ok = body.find("ok");
  if (ok == body.end() || *ok != false) return;
  // The errors that Slack's Web API documents as temporary.
  constexpr std::array kTransient{"internal_error",  "fatal_error", "service_unavailable",
                                  "request_timeout", "ratelimited", "rate_limited"};
  const bool is_transient =
      body.contains("error") &&
      std::ranges::any_of(kTransient, [&](const char* one) { return body["error"] == one; });
  out = {is_transient ? 503 : 400, is_transient ? outcome.retry_after : std::nullopt,
         "Slack says " + in_quotes(without_secrets(outcome.body, to))};
}

}  // namespace

const ReceiverKind kSlackReceiver{
    .name = "slack",
    .read = read_slack,
    .compose = compose_slack,
    .set_defaults = set_slack_defaults,
    .default_texts = kSlackDefaultTexts,
    .adjust_outcome = adjust_slack_outcome,
    .needs_success_body = true,
};

}  // namespace muster::alerting
