// The receiver `telegram_configs`: sends a message with the Bot API.
//
// Driver (YAML, templates; no IO).
#include <array>
#include <cstdlib>
#include <limits>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_answers.h"
#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kTelegramCharactersMax = 4096;

constexpr std::array kTelegramDefaultTexts{
    DefaultText{"message", "telegram.default.message"},
};

void set_telegram_defaults(const YamlNode& global, AlertValues& values, Integration& out) {
  out.url = {"https://api.telegram.org"};
  values.url(global, "telegram_api_url", out.url);
  values.secret(global, "telegram_bot_token", out.key);
}

void read_telegram(const YamlNode& from, AlertValues& values, Integration& out) {
  values.url(from, "api_url", out.url);
  values.secret(from, "bot_token", out.key);
  require_secret(from, "bot_token", out.key.given());
  if (!values.path(values.given(from, "chat_id_file"), out.recipient.file)) {
    require_value(from, "chat_id", "write the number of the chat");
  } else if (values.given(from, "chat_id").present()) {
    from.key("chat_id_file").wrong("write either this or chat_id");
  }
  constexpr std::int64_t kIdMax = std::numeric_limits<std::int64_t>::max();
  for (const char* key : {"chat_id", "message_thread_id"}) {
    std::int64_t id = 0;
    if (!values.given(from, key).read_number(id, -kIdMax, kIdMax)) continue;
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
  values.texts(from, {"message"}, out.texts,
               mode == "HTML" ? gotemplate::Format::Html : gotemplate::Format::Text);
}

// Telegram rejects a message that contains nothing but markup.
bool has_visible_text(std::string_view message, bool html) {
  bool in_tag = false;
  for (const char c : message) {
    in_tag = in_tag || (html && c == '<');
    if (!in_tag && std::string_view(" \t\r\n*_`~|").find(c) == std::string_view::npos) return true;
    in_tag = in_tag && c != '>';
  }
  return false;
}

TextStyle telegram_style(const std::string& mode) {
  if (mode == "HTML") return html_style();
  if (mode == "Markdown") return {backslashed("_*`[")};
  if (mode == "MarkdownV2") return {backslashed("_*[]()~`>#+-=|{}.!\\")};
  return {};
}

Status compose_telegram(MessageTexts& texts, HttpMessage& message) {
  const Integration& to = texts.to();
  HttpRequest& request = message.request;
  request.url = url_with_path(request.url, "/bot" + to.key.text + "/sendMessage");
  const std::string mode = texts.has("message") ? texts.field("parse_mode", "HTML") : "";
  const std::string own = texts.field("message", "", telegram_style(mode));
  const std::string usual =
      cut_text(texts.mustache("{{title}}\n\n{{text}}"), kTelegramCharactersMax);
  const std::string chat = to.recipient.given() ? to.recipient.text : texts.field("chat_id");
  const json number = read_json(chat);
  json body{{"chat_id", number.is_number_integer() ? number : json(chat)},
            {"text", usual},
            {"disable_web_page_preview", true},
            {"disable_notification", texts.has("disable_notifications")}};
  if (texts.has("message_thread_id"))
    body["message_thread_id"] = read_json(texts.field("message_thread_id"));
  request.body = write_json(body);
  if (!has_visible_text(own, mode == "HTML")) return {};
  if (!mode.empty()) {
    // Telegram would reject the whole message if its markup were truncated.
    if (utf16_length(own) > kTelegramCharactersMax) {
      texts.report("the message is too long for Telegram, so the default was used");
      return {};
    }
    message.plain = request;
    body["parse_mode"] = mode;
  }
  body["text"] = cut_characters(own, kTelegramCharactersMax);
  request.body = write_json(body);
  return {};
}

}  // namespace

const ReceiverKind kTelegramReceiver{
    .name = "telegram",
    .read = read_telegram,
    .compose = compose_telegram,
    .set_defaults = set_telegram_defaults,
    .default_texts = kTelegramDefaultTexts,
    .adjust_outcome = use_retry_after_in_body,
};

}  // namespace muster::alerting
