// The receiver `opsgenie_configs`: creates, updates and closes alerts with the Alert API.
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
#include "base/problem.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::array kOpsgenieDefaultTexts{
    DefaultText{"message", "opsgenie.default.message"},
    DefaultText{"description", "opsgenie.default.description"},
    DefaultText{"source", "opsgenie.default.source"},
};

void set_opsgenie_defaults(const YamlNode& global, AlertValues& values, Integration& out) {
  out.is_pager = true;
  out.url = {"https://api.opsgenie.com"};
  values.url(global, "opsgenie_api_url", out.url);
  values.secret(global, "opsgenie_api_key", out.key);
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

// P3 is Opsgenie's own default.
std::string opsgenie_priority(const Notification& notification) {
  constexpr std::array kByPriority{"P5", "P3", "P3", "P2", "P1"};
  return kByPriority.at(static_cast<std::size_t>(priority_of(notification)));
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
      {"priority", one_of(texts, "priority", {"P1", "P2", "P3", "P4", "P5"},
                          opsgenie_priority(texts.notification()))},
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

Status compose_opsgenie(MessageTexts& texts, HttpMessage& message) {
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
    return {};
  }
  json alert = opsgenie_alert(texts);
  alert["alias"] = alias;
  alert["source"] = source;
  request.url = alerts;
  request.body = write_json(alert);
  // If the alias is already open, the request above only increments a counter.
  const auto update = [&](const char* key) {
    HttpRequest& put = message.follow_ups.emplace_back(request);
    put.method = "PUT";
    put.url = url_of(key);
    put.body = write_json({{key, alert.value(key, "")}});
  };
  // A template that reads .CommonLabels.severity finds none in a group of several severities. The
  // priority that it then gives must not lower that of the open alert.
  const bool is_lowered = alert.value("priority", "") > opsgenie_priority(texts.notification());
  if (texts.notification().reason != "first notification" && !is_lowered) update("priority");
  if (texts.has("update_alerts")) {
    update("message");
    update("description");
  }
  return {};
}

}  // namespace

const ReceiverKind kOpsgenieReceiver{
    .name = "opsgenie",
    .read = read_opsgenie,
    .compose = compose_opsgenie,
    .set_defaults = set_opsgenie_defaults,
    .default_texts = kOpsgenieDefaultTexts,
};

}  // namespace muster::alerting
