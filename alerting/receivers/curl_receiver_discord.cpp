// The receiver `discord_configs`: posts an embed to a channel's webhook.
//
// Driver (YAML, templates; no IO).
#include <algorithm>
#include <array>
#include <set>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_answers.h"
#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::array kDiscordDefaultTexts{
    DefaultText{"title", "discord.default.title"},
    DefaultText{"message", "discord.default.message"},
    DefaultText{"content", "discord.default.content"},
};

void read_discord(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "webhook_url", values.url(from, "webhook_url", out.url));
  values.texts(from, {"title", "message", "content", "username", "avatar_url"}, out.texts);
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

Status compose_discord(MessageTexts& texts, HttpMessage& message) {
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
  return {};
}

}  // namespace

const ReceiverKind kDiscordReceiver{
    .name = "discord",
    .read = read_discord,
    .compose = compose_discord,
    .default_texts = kDiscordDefaultTexts,
    .adjust_outcome = use_retry_after_in_body,
};

}  // namespace muster::alerting
