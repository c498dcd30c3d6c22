// Builds the messages for PagerDuty, Opsgenie, Pushover and ntfy.
#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_transport.h"
#include "alerting/receivers/openssl_digests.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kPagerDutyBytesMax = 512'000;
constexpr std::size_t kNtfyBytesMax = 4096;

// Returns the field's value if it is in `known`, or else `fallback`. The service would reject the
// whole message for an unknown value.
std::string one_of(MessageTexts& texts, const char* key,
                   std::initializer_list<std::string_view> known, const std::string& fallback) {
  const std::string value = trimmed_text(texts.field(key));
  for (const std::string_view one : known) {
    if (lower_case(std::string(one)) == lower_case(value)) return std::string(one);
  }
  return fallback;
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

json opsgenie_list(const std::string& list, std::size_t most) {
  constexpr std::size_t kCharactersMax = 50;
  json items = json::array();
  for (const std::string& one : addresses_in(on_one_line(list))) {
    if (!one.empty() && items.size() < most) items.push_back(cut_characters(one, kCharactersMax));
  }
  return items;
}

json opsgenie_responders(MessageTexts& texts) {
  constexpr std::size_t kMost = 50;
  json all = json::array();
  for (json& one : rendered_list(texts, "responders")) {
    const std::string type = lower_case(one.value("type", ""));
    one["type"] = type;
    if (type == "teams") {
      for (const std::string& name : addresses_in(one.value("name", ""))) {
        if (!name.empty()) all.push_back({{"type", "team"}, {"name", name}});
      }
    } else if (!type.empty() && one.size() > 1) {
      all.push_back(std::move(one));
    }
  }
  while (all.size() > kMost) all.erase(all.size() - 1);
  return all;
}

// Adds the integration's own details first, then the common labels while there is room.
json opsgenie_details(MessageTexts& texts) {
  std::size_t room = 8000;  // characters, for all keys and values together
  json details = json::object();
  const auto add = [&](const std::string& name, std::string_view value) {
    constexpr std::size_t kValueMin = 16;
    if (details.contains(name) || name.size() + kValueMin > room) return;
    const std::string kept = cut_characters(value, room - name.size());
    room -= name.size() + utf16_length(kept);
    details[name] = kept;
  };
  for (const auto& [name, one] : texts.to().details)
    add(name, texts.render("details." + name, one).value_or(""));
  for (const auto& [name, value] : common(texts.notification(), &Alert::labels))
    add(std::string(name), value);
  return details;
}

json opsgenie_alert(MessageTexts& texts) {
  constexpr std::size_t kMessageMax = 130;
  constexpr std::size_t kDescriptionMax = 15'000;
  constexpr std::size_t kEntityMax = 512;
  constexpr std::size_t kNoteMax = 25'000;
  constexpr std::size_t kTagsMax = 20;
  constexpr std::size_t kActionsMax = 10;
  const json all{
      {"message", cut_characters(trimmed_text(texts.filled("message", "{{title}}")), kMessageMax)},
      {"description", cut_characters(texts.field("description", "{{text}}"), kDescriptionMax)},
      {"entity", cut_characters(texts.field("entity"), kEntityMax)},
      {"note", cut_characters(texts.field("note"), kNoteMax)},
      {"priority", one_of(texts, "priority", {"P1", "P2", "P3", "P4", "P5"}, "")},
      {"tags", opsgenie_list(texts.field("tags"), kTagsMax)},
      {"actions", opsgenie_list(texts.field("actions"), kActionsMax)},
      {"responders", opsgenie_responders(texts)},
      {"details", opsgenie_details(texts)}};
  json alert;
  for (auto one = all.begin(); one != all.end(); ++one) {
    if (!one->empty() && *one != "") alert[one.key()] = *one;
  }
  return alert;
}

}  // namespace

void compose_pagerduty(MessageTexts& texts, HttpMessage& message) {
  json payload{{"summary", cut_text(texts.filled("description", "{{title}}"), kTitleBytesMax)},
               {"source", cut_text(texts.filled("source", "muster"), kTitleBytesMax)},
               {"severity", one_of(texts, "severity", {"critical", "warning", "info"}, "error")},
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
  if (texts.has("service_key")) return convert_to_v1(std::move(event), message.request);
  message.request.body = write_json(event);
}

void compose_opsgenie(MessageTexts& texts, HttpMessage& message) {
  constexpr std::size_t kSourceMax = 100;
  HttpRequest& request = message.request;
  const std::string alias = sha256_hex(texts.notification().group_key);
  const std::string source = cut_characters(texts.filled("source", "muster"), kSourceMax);
  const std::string alerts = url_with_path(request.url, "/v2/alerts");
  const auto url_of = [&](const std::string& action) {
    return alerts + "/" + alias + "/" + action + "?identifierType=alias";
  };
  request.headers.emplace_back("Authorization",
                               "GenieKey " + texts.secret("api_key", texts.to().key));
  if (!texts.fires()) {
    request.url = url_of("close");
    request.body = write_json({{"source", source}});
    return;
  }
  json alert = opsgenie_alert(texts);
  alert["alias"] = alias;
  alert["source"] = source;
  request.url = alerts;
  request.body = write_json(alert);
  if (!texts.has("update_alerts")) return;
  // If the alias is already open, the request above only increments a counter.
  for (const char* key : {"message", "description"}) {
    HttpRequest& update = message.follow_ups.emplace_back(request);
    update.method = "PUT";
    update.url = url_of(key);
    update.body = write_json({{key, alert.value(key, "")}});
  }
}

void compose_pushover(MessageTexts& texts, HttpMessage& message) {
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
  if (texts.fires() || priority == "2") return;
  // An emergency message repeats until somebody acknowledges it, unless it is cancelled.
  HttpRequest& cancel = message.follow_ups.emplace_back(request);
  cancel.url = url_with_path(root, "/1/receipts/cancel_by_tag/" + tag + ".json");
  cancel.body = form_encoded({{"token", token}});
}

void compose_ntfy(MessageTexts& texts, HttpMessage& message) {
  HttpRequest& request = message.request;
  const bool urgent = texts.fires() && text_in(common(texts.notification(), &Alert::labels),
                                               "severity") == "critical";
  const std::string priority =
      one_of(texts, "priority",
             {"1", "2", "3", "4", "5", "min", "low", "default", "high", "max", "urgent"},
             urgent ? "high" : "default");
  request.headers = {
      {"Content-Type", "text/plain; charset=utf-8"},
      {"Title", header_text(texts.field("title", "{{title}}"), " ")},
      {"Priority", priority},
      {"Tags",
       header_text(texts.field("tags", texts.fires() ? "warning" : "white_check_mark"), " ")}};
  // ntfy would turn a longer message into an attachment.
  request.body = cut_text(texts.field("message", "{{text}}"), kNtfyBytesMax - 1);
}

}  // namespace muster::alerting
