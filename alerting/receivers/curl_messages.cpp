#include "alerting/receivers/curl_messages.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_transport.h"
#include "alerting/receivers/openssl_digests.h"
#include "alerting/receivers/wording.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/percent.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kMailBytesMax = std::size_t{1} << 20;

std::string html_escaped(const std::string& text) {
  std::string out;
  for (const char c : markup_escaped(text))
    out += c == '"' ? "&quot;" : c == '\'' ? "&#39;" : std::string(1, c);
  return out;
}

void render_payload(MessageTexts& texts, json& value) {
  if (value.is_string()) {
    value = rendered_value(texts, "payload", value.get<std::string>(), std::string::npos);
  } else if (value.is_structured()) {
    for (json& inner : value) render_payload(texts, inner);
  }
}

// Percent-encodes characters that a label may contain but a URL may not, because libcurl would
// reject every attempt. A # is encoded too, because it would cut off the rest of the URL.
std::string sendable_url(const std::string& rendered) {
  const std::size_t scheme = rendered.find("://");
  const std::size_t path =
      scheme == std::string::npos ? scheme : rendered.find_first_of("/?", scheme + 3);
  std::string url = rendered.substr(0, path);
  for (const char c : rendered.substr(url.size())) {
    const auto byte = static_cast<unsigned char>(c);
    const std::string one(1, c);
    url += byte <= ' ' || byte >= 0x7f || c == '#' ? percent_encoded(one) : one;
  }
  return url;
}

Status compose_webhook(MessageTexts& texts, HttpRequest& request) {
  const Integration& to = texts.to();
  const Notification& notification = texts.notification();
  if (is_go_template(to.url.text)) request.url = sendable_url(texts.secret("url", to.url));
  if (!to.payload.empty()) {
    json payload = read_json(to.payload);
    render_payload(texts, payload);
    request.body = write_json(payload);
  } else if (to.max_alerts == 0) {
    request.body = to_json(notification);
  } else {
    request.body = to_json(cut_to(notification, to.max_alerts));
  }
  const std::string& id = notification.idempotency_key;
  request.headers.emplace_back("Idempotency-Key", id);
  if (!to.key.given()) return {};
  const auto key = signing_key(to.key.text);
  if (!key)
    return fail(Code::InvalidArgument, "its secret is not whsec_ and base64 of 24 to 64 bytes");
  const std::string timestamp = std::to_string(
      std::chrono::floor<std::chrono::seconds>(notification.at).time_since_epoch().count());
  request.headers.emplace_back("webhook-id", id);
  request.headers.emplace_back("webhook-timestamp", timestamp);
  request.headers.emplace_back("webhook-signature",
                               webhook_signature(*key, id, timestamp, request.body));
  return {};
}

bool has_header(const std::vector<std::pair<std::string, std::string>>& headers, const char* name) {
  return std::ranges::any_of(headers,
                             [&](const auto& one) { return equal_ignoring_case(one.first, name); });
}

void add_settings(const Integration& to, HttpRequest& request) {
  auto own = to.headers;
  for (const auto& [name, value] : to.http_headers) own.emplace_back(name, value.text);
  if (has_header(own, "Content-Type"))
    std::erase_if(request.headers, [](const auto& one) { return one.first == "Content-Type"; });
  // True if the service's own key has already set the header.
  const bool is_authorized = has_header(request.headers, "Authorization");
  request.headers.insert(request.headers.end(), own.begin(), own.end());
  if (!is_authorized && to.credentials.given())
    request.headers.emplace_back("Authorization", to.scheme + " " + to.credentials.text);
  if (!is_authorized && (!to.username.empty() || to.password.given())) {
    request.headers.emplace_back("Authorization",
                                 "Basic " + base64(to.username + ":" + to.password.text));
  }
  request.timeout = to.timeout;
  request.follow_same_host_redirects = to.follow_redirects;
  use_transport(to.transport, request);
}

// An address has no default. If its template fails, the template text is used literally.
std::string address_field(MessageTexts& texts, const std::string& key) {
  const auto found = texts.to().texts.find(key);
  if (found == texts.to().texts.end()) return {};
  return trimmed_text(on_one_line(texts.render(key, found->second).value_or(found->second)));
}

void add_mail_headers(MessageTexts& texts, Mail& mail) {
  std::string subject = title_of(texts.notification());
  for (const auto& [name, one] : texts.to().details) {
    const std::optional<std::string> value = texts.render(name, one);
    if (!value) continue;
    const std::string small = lower_case(name);
    const std::string addresses = addresses_text(addresses_in(cut_text(*value, kTitleBytesMax)));
    if (name == "Subject") {
      subject = is_go_template(one) ? trimmed_text(*value) : *value;
    } else if (small == "to" || small == "from") {
      (small == "to" ? mail.shown_to : mail.shown_from) = addresses;
    } else {
      const bool has_addresses = small == "reply-to" || small == "cc";
      mail.headers.push_back(name + ": " +
                             (has_addresses ? addresses : header_text(*value, "\r\n ")));
    }
  }
  mail.headers.push_back("Subject: " + header_text(subject, "\r\n "));
}

}  // namespace

std::string markup_escaped(const std::string& text) {
  std::string out;
  for (const char c : text) {
    out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  }
  return out;
}

TextStyle html_style() { return {html_escaped, gotemplate::Format::Html}; }

std::string url_with_path(const std::string& url, const std::string& path) {
  return url.substr(0, url.find_last_not_of('/') + 1) + path;
}

void add_fields(MessageTexts& texts, json& object, std::initializer_list<const char*> keys,
                const TextStyle& style) {
  for (const char* key : keys) {
    const std::string value = texts.field(key, "", style);
    if (!value.empty()) object[key] = cut_text(value, kTitleBytesMax);
  }
}

json rendered_list(MessageTexts& texts, const std::string& key, const TextStyle& style) {
  json list = json::array();
  const auto found = texts.to().lists.find(key);
  if (found == texts.to().lists.end()) return list;
  for (const Texts& item : found->second) {
    json& object = list.emplace_back(json::object());
    for (const auto& [name, text] : item) {
      const std::string value = texts.render(key, text, style).value_or("");
      if (!value.empty()) object[name] = cut_text(value, 2 * kTitleBytesMax);
    }
  }
  return list;
}

json rendered_value(MessageTexts& texts, const std::string& name, const std::string& text,
                    std::size_t bytes_max) {
  // Limits the nesting depth, because JSON is written recursively.
  constexpr std::size_t kBracketsMax = 1000;
  const std::optional<std::string> own = texts.render(name, text);
  const std::string value = own ? *own : texts.mustache("{{title}}\n\n{{text}}");
  if (own && value.size() <= bytes_max && text.find("toJson") != std::string::npos &&
      is_go_template(text)) {
    const auto opens = std::ranges::count_if(value, [](char c) { return c == '[' || c == '{'; });
    json structure = std::cmp_less_equal(opens, kBracketsMax) ? read_json(value) : json();
    if (structure.is_structured()) return structure;
  }
  return value.size() <= bytes_max ? value : cut_text(value, bytes_max);
}

Result<HttpMessage> message_for(const Integration& to, const Notification& notification) {
  HttpMessage message;
  HttpRequest& request = message.request;
  request.method = "POST";
  request.url = to.url.text;
  request.headers = {{"Content-Type", "application/json"}};
  MessageTexts texts(to, notification);
  switch (to.channel) {
    case Channel::Webhook:
      if (Status done = compose_webhook(texts, request); !done) return tl::unexpected(done.error());
      break;
    case Channel::Slack: compose_slack(texts, message); break;
    case Channel::Teams: compose_teams(texts, message); break;
    case Channel::Telegram: compose_telegram(texts, message); break;
    case Channel::Discord: compose_discord(texts, message); break;
    case Channel::PagerDuty: compose_pagerduty(texts, message); break;
    case Channel::Opsgenie: compose_opsgenie(texts, message); break;
    case Channel::Pushover: compose_pushover(texts, message); break;
    case Channel::Ntfy: compose_ntfy(texts, message); break;
    case Channel::Alertmanager:
      request.url = url_with_path(request.url, "/api/v2/alerts");
      request.body = to_postable_json(notification);
      break;
    case Channel::Heartbeat:
      request.method = "GET";
      request.headers.clear();
      break;
    case Channel::Email: CHECK(false);
  }
  add_settings(to, request);
  if (message.plain) add_settings(to, *message.plain);
  for (HttpRequest& one : message.follow_ups) add_settings(to, one);
  message.problems = texts.problems();
  return message;
}

Mail mail_for(const Integration& to, const Notification& notification) {
  MessageTexts texts(to, notification);
  Mail mail;
  mail.server = to.url.text;
  mail.hello = texts.field("hello");
  mail.from = address_field(texts, "from");
  for (std::string& one : addresses_in(address_field(texts, "to"))) {
    if (mailbox_of(one).empty()) {
      if (!one.empty()) texts.report("the recipient " + in_quotes(one) + " is not a valid address");
    } else if (mail.to.size() < kRecipientsMax) {
      mail.to.push_back(std::move(one));
    } else {
      texts.report("a mail has at most " + std::to_string(kRecipientsMax) + " recipients");
    }
  }
  mail.at = notification.at;
  mail.id = notification.idempotency_key;
  add_mail_headers(texts, mail);
  mail.text = cut_text(texts.field("text", "{{text}}\n{{externalURL}}\n"), kMailBytesMax);
  mail.html = cut_text(texts.field("html", "", html_style()), kMailBytesMax);
  mail.problems = texts.problems();
  return mail;
}

}  // namespace muster::alerting
