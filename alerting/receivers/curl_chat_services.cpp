// Builds the messages for Slack, Microsoft Teams, Telegram and Discord.
#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kSlackBytesMax = 7000;    // Slack truncates an attachment at 8,000 characters
constexpr std::size_t kTeamsBytesMax = 27'000;  // the limit is 28 KB for the whole message
constexpr std::size_t kTelegramCharactersMax = 4096;

Templates::Escape backslashed(std::string_view signs) {
  return [signs](const std::string& text) {
    std::string out;
    for (const char c : text) out.append(signs.find(c) == signs.npos ? "" : "\\").append(1, c);
    return out;
  };
}

// Links are not escaped, because a backslash would become part of the link.
std::string discord_escaped(const std::string& text) {
  const Templates::Escape escape = backslashed("\\*_~`|[<@");
  std::string out;
  for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
    end = std::min(text.find_first_of(" \t\r\n<", at + 1), text.size());
    const std::string word = text.substr(at, end - at);
    const std::size_t link = std::min({word.find("https://"), word.find("http://"), word.size()});
    out.append(escape(word.substr(0, link))).append(word, link);
  }
  return out;
}

Labels without_at_signs(const Labels& labels) {
  Labels kept;
  for (const auto& [name, value] : labels) {
    std::string text(value);
    std::ranges::replace(text, '@', '_');
    kept.set(name, text);
  }
  return kept;
}

// Returns the IDs in mentions such as <@123>. `opening` is the text before the digits.
std::set<std::string> mentioned_ids(std::string_view text, std::string_view opening) {
  constexpr std::size_t kIdsMax = 100;
  // A longer ID may not fit in 64 bits, and Discord would reject the message.
  constexpr std::size_t kDigitsMax = 19;
  std::set<std::string> ids;
  for (std::size_t at = text.find(opening); at != text.npos && ids.size() < kIdsMax;
       at = text.find(opening)) {
    text.remove_prefix(at + opening.size());
    if (text.starts_with('!')) text.remove_prefix(1);
    const std::size_t end = text.find_first_not_of("0123456789");
    if (end > 0 && end <= kDigitsMax && text[end] == '>') ids.emplace(text.substr(0, end));
  }
  return ids;
}

// By default, a webhook notifies every mentioned user and no role. Here a mention counts only if
// its @ comes from the template, so the text of an alert cannot notify anyone.
json discord_mentions(const MessageTexts& texts, const TextStyle& style, std::size_t most) {
  Notification plain = texts.notification();
  plain.group_key.clear();
  plain.group_labels = without_at_signs(plain.group_labels);
  for (NotifiedAlert& one : plain.alerts) {
    one.alert.labels = without_at_signs(one.alert.labels);
    one.alert.annotations = without_at_signs(one.alert.annotations);
    std::ranges::replace(one.alert.generator_url, '@', '_');
  }
  const std::string own =
      cut_characters(MessageTexts(texts.to(), plain).field("content", "", style), most);
  const bool everyone = own.find("@everyone") != own.npos || own.find("@here") != own.npos;
  return {{"parse", everyone ? json::array({"everyone"}) : json::array()},
          {"users", mentioned_ids(own, "<@")},
          {"roles", mentioned_ids(own, "<@&")}};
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

json slack_fields(MessageTexts& texts) {
  json fields = rendered_list(texts, "fields", {markup_escaped});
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

TextStyle telegram_style(const std::string& mode) {
  if (mode == "HTML") return html_style();
  if (mode == "Markdown") return {backslashed("_*`[")};
  if (mode == "MarkdownV2") return {backslashed("_*[]()~`>#+-=|{}.!\\")};
  return {};
}

}  // namespace

void compose_slack(MessageTexts& texts, HttpMessage& message) {
  const TextStyle style{markup_escaped};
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
}

// A TextRun does not render Markdown. A TextBlock does, and Go templates written for Alertmanager
// rely on that.
void compose_teams(MessageTexts& texts, HttpMessage& message) {
  const auto block = [&](const char* key, json run) {
    if (texts.has(key) && is_go_template(texts.to().texts.at(key))) {
      run.update({{"type", "TextBlock"}, {"wrap", true}});
      return run;
    }
    run["type"] = "TextRun";
    return json{{"type", "RichTextBlock"}, {"inlines", json::array({std::move(run)})}};
  };
  HttpRequest& request = message.request;
  const json title =
      block("title", {{"text", cut_text(texts.field("title", "{{title}}"), kTitleBytesMax)},
                      {"weight", "Bolder"},
                      {"size", "Medium"},
                      {"color", texts.fires() ? "Attention" : "Good"}});
  const std::string words = texts.field("text", "{{text}}");
  for (std::size_t most = kTeamsBytesMax;
       request.body.empty() || request.body.size() > kTeamsBytesMax; most = most * 3 / 4) {
    const json card{
        {"$schema", "http://adaptivecards.io/schemas/adaptive-card.json"},
        {"type", "AdaptiveCard"},
        {"version", "1.2"},
        {"msteams", {{"width", "full"}}},
        {"body", json::array({title, block("text", {{"text", cut_text(words, most)}})})}};
    const json attachment{{"contentType", "application/vnd.microsoft.card.adaptive"},
                          {"content", card}};
    request.body = write_json({{"type", "message"}, {"attachments", json::array({attachment})}});
  }
}

void compose_telegram(MessageTexts& texts, HttpMessage& message) {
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
  if (!has_visible_text(own, mode == "HTML")) return;
  if (!mode.empty()) {
    // Telegram would reject the whole message if its markup were truncated.
    if (utf16_length(own) > kTelegramCharactersMax)
      return texts.report("the message is too long for Telegram, so the default was used");
    message.plain = request;
    body["parse_mode"] = mode;
  }
  body["text"] = cut_characters(own, kTelegramCharactersMax);
  request.body = write_json(body);
}

void compose_discord(MessageTexts& texts, HttpMessage& message) {
  constexpr std::size_t kTitleMax = 256;
  constexpr std::size_t kDescriptionMax = 4096;
  constexpr std::size_t kContentMax = 2000;
  constexpr std::size_t kUsernameMax = 80;
  constexpr int kRed = 0xd93025;
  constexpr int kGreen = 0x2e9e4f;
  const TextStyle style{discord_escaped};
  const json embed{
      {"title", cut_characters(texts.filled("title", "{{title}}", style), kTitleMax)},
      {"description", cut_characters(texts.filled("message", "{{text}}", style), kDescriptionMax)},
      {"color", texts.fires() ? kRed : kGreen}};
  json body{{"embeds", json::array({embed})}};
  if (const std::string content = texts.field("content", "", style); !content.empty()) {
    body["content"] = cut_characters(content, kContentMax);
    body["allowed_mentions"] = discord_mentions(texts, style, kContentMax);
  }
  if (const std::string name = trimmed_text(texts.field("username")); !name.empty())
    body["username"] = cut_characters(name, kUsernameMax);
  add_fields(texts, body, {"avatar_url"});
  // Without wait=true, Discord returns 204 even for a message that it then fails to store.
  std::string& url = message.request.url;
  if (url.find("wait=") == url.npos) url += url.find('?') == url.npos ? "?wait=true" : "&wait=true";
  message.request.body = write_json(body);
}

}  // namespace muster::alerting
