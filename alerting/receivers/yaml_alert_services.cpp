// Reads the keys of each kind of receiver that uses HTTP, such as webhooks, Slack and PagerDuty.
#include <algorithm>
#include <cstdlib>
#include <functional>
#include <limits>

#include "alerting/receivers/openssl_digests.h"
#include "alerting/config/yaml_alert_parts.h"
#include "workloads/spec/workload_check.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;
using Format = AlertValues::Format;

constexpr std::size_t kListItemsMax = 64;  // details, fields, responders and the like

void read_payload(const YamlNode& from, AlertValues& values) {
  if (from.is_mapping()) {
    for (const auto& [name, node] : from.entries(kYamlKeysMax)) read_payload(node, values);
  } else if (from.is_list()) {
    for (const YamlNode& item : from.items(kYamlValuesMax, "a list")) read_payload(item, values);
  } else if (std::string text; from.is_text()) {
    values.text(from, text);
  }
}

void read_details(const YamlNode& from, AlertValues& values, Integration& out) {
  const auto entries = from.entries(kListItemsMax);
  if (entries.size() > kAlertHeadersMax) values.note_new_feature(from, "so many details");
  for (const auto& [name, node] : entries) values.text(node, out.details[name]);
}

// Reads a list of mappings whose values are templates. `more` reads the other keys of an item.
void read_list(const YamlNode& from, const char* key, std::initializer_list<const char*> keys,
               AlertValues& values, Integration& out,
               const std::function<void(const YamlNode&, Texts&)>& more = {}) {
  for (const YamlNode& item : from.key(key).items(kListItemsMax, "a list")) {
    Texts& texts = out.lists[key].emplace_back();
    values.texts(item, keys, texts);
    if (more) more(item, texts);
  }
}

void read_key(const YamlNode& from, const std::string& key, AlertValues& values, Secret& out) {
  if (values.secret(from, key, out)) values.secret_template(from.key(key), out);
  require_secret(from, key, out.given());
}

void read_seconds(const YamlNode& from, const char* key, Duration least, Duration most,
                  AlertValues& values, Integration& out) {
  const YamlNode node = values.given(from, key);
  Duration time{};
  if (!read_between(node, time, 0s, 24h * 366) || time == 0s) return;
  const auto seconds = std::clamp(time, least, most) / 1s;
  if (time < least || time > most)
    values.warn(node, "is beyond Pushover's limits, so " + std::to_string(seconds) + "s is used");
  out.texts[key] = std::to_string(seconds);
}

}  // namespace

void read_webhook(const YamlNode& from, AlertValues& values, Integration& out) {
  if (values.secret(from, "url", out.url) && !out.url.text.empty() &&
      !values.secret_template(from.key("url"), out.url)) {
    values.check_url(from.key("url"), out.url.text);
  }
  require_secret(from, "url", out.url.given());
  values.given(from, "max_alerts").read_number<std::size_t>(out.max_alerts, 0, 1'000'000);
  values.secret(from, "secret", out.key);
  if (!out.key.text.empty() && !signing_key(out.key.text)) {
    from.key("secret").wrong(
        "expected whsec_ and base64 of 24 to 64 bytes: `openssl rand -base64 32` generates them");
  }
  for (const auto& [name, node] : from.key("headers").entries(kAlertHeadersMax)) {
    Secret value;
    values.secret_value(node, value);
    out.headers.emplace_back(name, value.text);
    if (!value.name.empty()) out.secret_headers[name] = value.name;
    if (!workloads::valid_header(name, value.text))
      node.wrong("is not a header that HTTP can carry");
  }
  const YamlNode payload = from.key("payload");
  if (!payload.present()) return;
  out.payload = payload.json(true);
  payload.conceal();  // many services expect their token in the payload
  read_payload(payload, values);
}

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

void read_slack(const YamlNode& from, AlertValues& values, Integration& out) {
  values.note_new_keys(
      from, {"app_token", "app_url", "callback_id", "image_url", "thumb_url", "message_text",
             "link_names", "short_fields", "fields", "actions", "mrkdwn_in"});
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

void read_teams(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "webhook_url", values.url(from, "webhook_url", out.url));
  values.texts(from, {"title", "text"}, out.texts);
}

void read_telegram(const YamlNode& from, AlertValues& values, Integration& out) {
  values.url(from, "api_url", out.url);
  values.secret(from, "bot_token", out.key);
  require_secret(from, "bot_token", out.key.given());
  values.note_new_keys(from, {"chat_id_file"});
  if (!values.path(values.given(from, "chat_id_file"), out.recipient.file)) {
    require_value(from, "chat_id", "write the number of the chat");
  } else if (values.given(from, "chat_id").present()) {
    from.key("chat_id_file").wrong("write either this or chat_id");
  }
  constexpr std::int64_t kIdMax = std::numeric_limits<std::int64_t>::max();
  constexpr std::int64_t kIdMaxInVersion10 = std::int64_t{1} << 53;
  for (const char* key : {"chat_id", "message_thread_id"}) {
    std::int64_t id = 0;
    if (!values.given(from, key).read_number(id, -kIdMax, kIdMax)) continue;
    if (std::abs(id) > kIdMaxInVersion10) values.note_new_feature(from.key(key), "the value");
    out.texts[key] = std::to_string(id);
  }
  values.flag(from, "disable_notifications", out.texts);
  std::string mode = "HTML";
  const YamlNode written = from.key("parse_mode");
  if ((written.is_text() ? written : values.given(from, "parse_mode")).read(mode)) {
    const bool known = mode.empty() || mode == "HTML" || mode == "Markdown" || mode == "MarkdownV2";
    if (!known) written.wrong("expected HTML, Markdown, MarkdownV2 or \"\"");
    out.texts["parse_mode"] = mode;
  }
  values.texts(from, {"message"}, out.texts, mode == "HTML" ? Format::Html : Format::Text);
}

void read_discord(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "webhook_url", values.url(from, "webhook_url", out.url));
  values.texts(from, {"title", "message", "content", "username", "avatar_url"}, out.texts);
}

void read_pagerduty(const YamlNode& from, AlertValues& values, Integration& out) {
  values.note_new_keys(from, {"service_key", "links", "images"});
  values.url(from, "url", out.url);
  if (values.secret(from, "routing_key", out.key)) {
    values.secret_template(from.key("routing_key"), out.key);
  }
  // As in Alertmanager, service_key overrides routing_key if both are given.
  if (values.secret(from, "service_key", out.key)) {
    values.secret_template(from.key("service_key"), out.key);
    out.texts["service_key"] = "true";
  }
  require_secret(from, "routing_key", out.key.given());
  values.texts(
      from,
      {"description", "severity", "source", "class", "component", "group", "client", "client_url"},
      out.texts);
  read_details(from.key("details"), values, out);
  read_list(from, "links", {"href", "text"}, values, out);
  read_list(from, "images", {"src", "alt", "href"}, values, out);
}

void read_opsgenie(const YamlNode& from, AlertValues& values, Integration& out) {
  values.url(from, "api_url", out.url);
  read_key(from, "api_key", values, out.key);
  values.texts(
      from, {"message", "description", "source", "tags", "note", "priority", "entity", "actions"},
      out.texts);
  values.flag(from, "update_alerts", out.texts);
  read_details(from.key("details"), values, out);
  read_list(from, "responders", {"type", "id", "name", "username"}, values, out,
            [](const YamlNode& item, Texts& responder) {
              require_value(item, "type", "write team, teams, user, escalation or schedule");
              if (responder.size() < 2) item.wrong("needs id, name or username");
            });
}

void read_pushover(const YamlNode& from, AlertValues& values, Integration& out) {
  values.url(from, "api_url", out.url);
  read_key(from, "token", values, out.key);
  read_key(from, "user_key", values, out.recipient);
  values.flag(from, "html", out.texts);
  values.flag(from, "monospace", out.texts);
  const bool html = out.texts.contains("html");
  if (html && out.texts.contains("monospace"))
    from.key("monospace").wrong("write either this or html");
  values.texts(from, {"title", "url", "url_title", "device", "sound", "priority"}, out.texts);
  values.texts(from, {"message"}, out.texts, html ? Format::Html : Format::Text);
  read_seconds(from, "retry", 30s, 3h, values, out);
  read_seconds(from, "expire", 1s, 3h, values, out);
  read_seconds(from, "ttl", 1s, 24h * 366, values, out);
}

void read_ntfy(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "url", values.url(from, "url", out.url));
  values.texts(from, {"title", "message", "priority", "tags"}, out.texts);
}

}  // namespace muster::alerting
