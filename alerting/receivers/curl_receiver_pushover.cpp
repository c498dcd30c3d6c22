// The receiver `pushover_configs`: sends a push message, and cancels a resolved emergency.
//
// Driver (YAML, templates; no IO).
#include <algorithm>
#include <array>
#include <chrono>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/curl_transport.h"
#include "alerting/receivers/openssl_digests.h"
#include "alerting/receivers/wording.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

constexpr std::array kPushoverDefaultTexts{
    DefaultText{"title", "pushover.default.title"},
    DefaultText{"message", "pushover.default.message"},
    DefaultText{"url", "pushover.default.url"},
};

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

void set_pushover_defaults(const YamlNode& /*global*/, AlertValues& /*values*/, Integration& out) {
  out.url = {"https://api.pushover.net"};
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
  values.texts(from, {"message"}, out.texts,
               html ? gotemplate::Format::Html : gotemplate::Format::Text);
  read_seconds(from, "retry", 30s, 3h, values, out);
  read_seconds(from, "expire", 1s, 3h, values, out);
  read_seconds(from, "ttl", 1s, 24h * 366, values, out);
}

Status compose_pushover(MessageTexts& texts, HttpMessage& message) {
  constexpr std::size_t kTitleMax = 250;
  constexpr std::size_t kMessageMax = 1024;
  constexpr std::size_t kUrlMax = 512;
  constexpr std::size_t kUrlTitleMax = 100;
  const TextStyle style = texts.has("html") ? html_style() : TextStyle();
  const std::string token = texts.secret("token", texts.to().key);
  const std::string tag = sha256_hex(texts.notification().group_key).substr(0, 32);
  const std::string priority =
      one_of(texts, "priority", {"-2", "-1", "0", "1", "2"}, texts.fires() ? "2" : "0");
  const std::string url = trimmed_text(texts.field("url", "{{externalURL}}"));
  FormFields form{
      {"token", token},
      {"user", texts.secret("user_key", texts.to().recipient)},
      {"title", cut_characters(texts.field("title", "{{title}}"), kTitleMax)},
      {"message",
       cut_characters(trimmed_text(texts.filled("message", "{{text}}", style)), kMessageMax)},
      {"url", url.size() <= kUrlMax ? url : ""},  // a truncated URL would be useless
      {"url_title", cut_characters(texts.field("url_title"), kUrlTitleMax)},
      {"priority", priority}};
  for (const char* key : {"device", "sound", "ttl"}) form.emplace_back(key, texts.field(key));
  for (const char* key : {"html", "monospace"}) form.emplace_back(key, texts.has(key) ? "1" : "");
  if (priority == "2") {
    form.emplace_back("retry", texts.field("retry", "60"));
    form.emplace_back("expire", texts.field("expire", "3600"));
    form.emplace_back("tags", tag);
  }
  std::erase_if(form, [](const auto& one) { return one.second.empty(); });
  HttpRequest& request = message.request;
  const std::string root = request.url;
  request.url = url_with_path(root, "/1/messages.json");
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = form_encoded(form);
  if (texts.fires() || priority == "2") return {};
  // An emergency message repeats until somebody acknowledges it, unless it is cancelled.
  HttpRequest& cancel = message.follow_ups.emplace_back(request);
  cancel.url = url_with_path(root, "/1/receipts/cancel_by_tag/" + tag + ".json");
  cancel.body = form_encoded({{"token", token}});
  return {};
}

// Pushover's documentation asks for 5 s between attempts. 429 means that the monthly quota is used
// up.
void adjust_pushover_outcome(const HttpOutcome& outcome, const Integration& /*to*/,
                             DeliveryOutcome& out) {
  if (worth_a_retry(outcome.status) && !out.retry_after)
    out.retry_after = outcome.status == 429 ? 900s : 5s;
}

}  // namespace

const ReceiverKind kPushoverReceiver{
    .name = "pushover",
    .read = read_pushover,
    .compose = compose_pushover,
    .set_defaults = set_pushover_defaults,
    .default_texts = kPushoverDefaultTexts,
    .adjust_outcome = adjust_pushover_outcome,
};

}  // namespace muster::alerting
