// The receiver `webhook_configs`: posts Alertmanager's JSON or a custom payload, and can sign it.
//
// Driver (YAML, templates; no IO).
#include <chrono>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/openssl_digests.h"
#include "base/json_text.h"
#include "base/percent.h"
#include "workloads/spec/workload_check.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

void read_payload(const YamlNode& from, AlertValues& values) {
  if (from.is_mapping()) {
    for (const auto& [name, node] : from.entries(kYamlKeysMax)) read_payload(node, values);
  } else if (from.is_list()) {
    for (const YamlNode& item : from.items(kYamlValuesMax, "a list")) read_payload(item, values);
  } else if (std::string text; from.is_text()) {
    values.text(from, text);
  }
}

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

Status compose_webhook(MessageTexts& texts, HttpMessage& message) {
  HttpRequest& request = message.request;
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

}  // namespace

const ReceiverKind kWebhookReceiver{
    .name = "webhook",
    .read = read_webhook,
    .compose = compose_webhook,
};

}  // namespace muster::alerting
