// The receiver `pagerduty_configs`: triggers and resolves incidents with the Events API.
//
// Driver (YAML, templates; no IO).
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/openssl_digests.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kPagerDutyBytesMax = 512'000;

constexpr std::array kPagerDutyDefaultTexts{
    DefaultText{"description", "pagerduty.default.description"},
    DefaultText{"client", "pagerduty.default.client"},
    DefaultText{"client_url", "pagerduty.default.clientURL"},
};

void set_pagerduty_defaults(const YamlNode& global, AlertValues& values, Integration& out) {
  out.is_pager = true;
  out.url = {"https://events.pagerduty.com/v2/enqueue"};
  values.url(global, "pagerduty_url", out.url);
}

void read_pagerduty(const YamlNode& from, AlertValues& values, Integration& out) {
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

json items_with(const char* needed, const json& list) {
  json kept = json::array();
  for (const json& one : list) {
    if (one.contains(needed)) kept.push_back(one);
  }
  return kept;
}

json pagerduty_details(MessageTexts& texts) {
  Texts details{
      {"alerts", "{{text}}"}, {"num_firing", "{{firing}}"}, {"num_resolved", "{{resolved}}"}};
  for (const auto& [name, one] : texts.to().details) details[name] = one;
  // One byte takes at most six bytes in JSON. The rest of the event takes a few thousand bytes.
  const std::size_t share = kPagerDutyBytesMax / 8 / details.size();
  json rendered;
  for (const auto& [name, one] : details)
    rendered[name] = rendered_value(texts, "details." + name, one, share);
  return rendered;
}

std::string pagerduty_severity(MessageTexts& texts) {
  constexpr std::array kByPriority{"info", "warning", "error", "error", "critical"};
  return one_of(texts, "severity", {"critical", "error", "warning", "info"},
                kByPriority.at(static_cast<std::size_t>(priority_of(texts.notification()))));
}

// Converts the event for Events API v1, which integrations with a `service_key` use.
void convert_to_v1(json event, HttpRequest& request) {
  constexpr std::string_view kV2Path = "/v2/enqueue";
  if (request.url.ends_with(kV2Path)) {
    request.url.resize(request.url.size() - kV2Path.size());
    request.url += "/generic/2010-04-15/create_event.json";
  }
  json contexts = json::array();
  for (const auto& [key, type] : {std::pair("links", "link"), std::pair("images", "image")}) {
    for (json& one : event[key]) {
      one["type"] = type;
      contexts.push_back(one);
    }
  }
  request.body = write_json({{"service_key", event["routing_key"]},
                             {"event_type", event["event_action"]},
                             {"incident_key", event["dedup_key"]},
                             {"description", event["payload"]["summary"]},
                             {"details", event["payload"]["custom_details"]},
                             {"client", event["client"]},
                             {"client_url", event["client_url"]},
                             {"contexts", std::move(contexts)}});
}

Status compose_pagerduty(MessageTexts& texts, HttpMessage& message) {
  json payload{{"summary", cut_text(texts.filled("description", "{{title}}"), kTitleBytesMax)},
               {"source", cut_text(texts.filled("source", "muster"), kTitleBytesMax)},
               {"severity", pagerduty_severity(texts)},
               {"custom_details", pagerduty_details(texts)}};
  add_fields(texts, payload, {"class", "component", "group"});
  json event{{"routing_key", texts.secret("the key", texts.to().key)},
             {"event_action", texts.fires() ? "trigger" : "resolve"},
             {"dedup_key", sha256_hex(texts.notification().group_key)},
             {"client", cut_text(texts.field("client", "muster"), kTitleBytesMax)},
             {"client_url", cut_text(texts.field("client_url", "{{externalURL}}"), kTitleBytesMax)},
             {"payload", std::move(payload)}};
  for (const auto& [key, needed] : {std::pair("links", "href"), std::pair("images", "src")}) {
    if (json list = items_with(needed, rendered_list(texts, key)); !list.empty())
      event[key] = std::move(list);
  }
  if (texts.has("service_key")) {
    convert_to_v1(std::move(event), message.request);
  } else {
    message.request.body = write_json(event);
  }
  return {};
}

// Events API v1 limits the rate with 403.
void adjust_pagerduty_outcome(const HttpOutcome& outcome, const Integration& to,
                              DeliveryOutcome& out) {
  if (outcome.status == 403 && to.texts.contains("service_key")) out.status = 429;
}

}  // namespace

const ReceiverKind kPagerDutyReceiver{
    .name = "pagerduty",
    .read = read_pagerduty,
    .compose = compose_pagerduty,
    .set_defaults = set_pagerduty_defaults,
    .default_texts = kPagerDutyDefaultTexts,
    .adjust_outcome = adjust_pagerduty_outcome,
};

}  // namespace muster::alerting
