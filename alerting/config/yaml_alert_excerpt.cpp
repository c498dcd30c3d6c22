#include "alerting/config/yaml_alert_excerpt.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "alerting/config/yaml_alert_parts.h"
#include "alerting/re2_whole_match.h"
#include "alerting/routing.h"
#include "base/json_text.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

using Json = std::string;

void append(Json& list, const Json& item) { list += (list.empty() ? "" : ", ") + item; }

Json json_string(std::string_view text) {
  Json json;
  append_json_string(json, text);
  return json;
}

Json member(std::string_view key, const Json& value) { return json_string(key) + ": " + value; }

std::vector<YamlNode> items_of(const YamlNode& list) { return list.items(kYamlValuesMax, ""); }

// Returns the prefix of the keys in `global` that are defaults for a list such as slack_configs.
std::string default_prefix(const std::string& list) {
  return list == "email_configs" ? "smtp_" : list.substr(0, list.find('_') + 1);
}

bool sets(const YamlNode& item, std::string key) {
  if (key.ends_with("_file")) key.resize(key.rfind('_'));
  const auto has = [&](const std::string& name) {
    return item.has(name) && !item.key(name).is_blank();
  };
  return has(key) || has(key + "_file");
}

class Excerpt {
 public:
  Excerpt(const AlertingConfig& config, const Labels& labels)
      : config_(config), taken_(routes_of(config, labels, make_whole_match())) {}

  Json of(const YamlNode& root) {
    Json members;
    if (!config_.receivers.empty()) {
      append(members, member("route", route(root.key("route"), config_.route).value_or("{}")));
      append(members, member("receivers", receivers(root.key("receivers"))));
    }
    if (integrations_.empty() && config_.alertmanagers.empty()) return {};
    append(members, member("global", defaults(root.key("global"))));
    append(members, member("time_intervals", intervals(root)));
    for (const char* key : {"alertmanagers", "templates"}) {
      if (root.has(key)) append(members, member(key, root.key(key).json(true)));
    }
    return "{" + members + "}";
  }

 private:
  // Returns nothing if the alert takes neither this route nor one below it.
  std::optional<Json> route(const YamlNode& written, const Route& read) {
    Json children;
    const std::vector<YamlNode> below = items_of(written.key("routes"));
    for (std::size_t i = 0; i < below.size(); ++i) {
      if (const auto child = route(below[i], read.routes.at(i))) append(children, *child);
    }
    const bool is_taken = std::ranges::count(taken_, &read) != 0;
    if (!is_taken && children.empty()) return std::nullopt;
    named_.insert(read.receivers.begin(), read.receivers.end());
    intervals_.insert(read.mute_during.begin(), read.mute_during.end());
    intervals_.insert(read.active_during.begin(), read.active_during.end());
    Json members = member("routes", "[" + children + "]");
    for (const auto& [key, value] : written.entries(kYamlKeysMax)) {
      if (key != "routes" && key != "escalate") append(members, member(key, value.json(true)));
    }
    if (is_taken) {
      notified_.insert(read.receivers.begin(), read.receivers.end());
      append(members, member("escalate", escalations(read)));
    }
    return "{" + members + "}";
  }

  // They are written out, because a route inherits none through a receiver that is only a name.
  Json escalations(const Route& route) {
    Json steps;
    for (const Escalation& step : route.escalate) {
      notified_.insert(step.receiver);
      append(steps, "{" + member("after", json_string(duration_text(step.after))) + ", " +
                        member("receiver", json_string(config_.receivers[step.receiver].name)) +
                        "}");
    }
    return "[" + steps + "]";
  }

  Json receivers(const YamlNode& list) {
    Json kept;
    const std::vector<YamlNode> all = items_of(list);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (!notified_.contains(i)) {
        if (named_.contains(i)) append(kept, "{" + member("name", all[i].key("name").json()) + "}");
        continue;
      }
      append(kept, all[i].json(true));
      for (const auto& [key, value] : all[i].entries(kYamlKeysMax)) {
        if (!value.is_list()) continue;
        for (const YamlNode& item : items_of(value))
          integrations_.emplace_back(default_prefix(key), item);
      }
    }
    return "[" + kept + "]";
  }

  [[nodiscard]] bool is_default_used(const std::string& key) const {
    return std::ranges::any_of(integrations_, [&](const auto& one) {
      const auto& [prefix, item] = one;
      if (key == "http_config") return prefix != "smtp_" && !sets(item, key);
      // slack_app_url applies to an integration's own token only if slack_app_token is set too.
      return key.starts_with(prefix) &&
             (key.starts_with("slack_app_") || !sets(item, key.substr(prefix.size())));
    });
  }

  [[nodiscard]] Json defaults(const YamlNode& global) const {
    Json kept;
    for (const auto& [key, value] : global.entries(kYamlKeysMax)) {
      if (is_default_used(key)) append(kept, member(key, value.json(true)));
    }
    return "{" + kept + "}";
  }

  [[nodiscard]] Json intervals(const YamlNode& root) const {
    Json kept;
    for (const char* key : {"time_intervals", "mute_time_intervals"}) {
      for (const YamlNode& item : items_of(root.key(key))) {
        if (intervals_.contains(item.peek("name"))) append(kept, item.json(true));
      }
    }
    return "[" + kept + "]";
  }

  const AlertingConfig& config_;
  std::vector<const Route*> taken_;
  std::set<std::size_t> notified_;  // indexes of the receivers that get the alert
  std::set<std::size_t> named_;     // and of those that the remaining routes name
  std::set<std::string> intervals_;
  std::vector<std::pair<std::string, YamlNode>> integrations_;  // with their default_prefix()
};

}  // namespace

Result<std::string> excerpt_for_alert(std::string_view text, const Labels& labels) {
  const ConfigReadOptions reading{.stored = true};
  auto file = YamlFile::parse(text, reading.file, YamlDialect::Extended);
  if (!file) return tl::unexpected(file.error());
  const std::vector<YamlNode> parts = file->documents();
  if (parts.empty()) return Json();
  const YamlNode attachment = parts.size() > 1 ? parts[1] : parts[0].as_absent();
  AlertingConfig config;
  // This also turns YAML's yes and no into what JSON can express.
  read_alerting_document(parts[0], attachment, reading, config);
  if (const std::vector<Error> errors = file->finish(); !errors.empty())
    return tl::unexpected(joined(errors));
  const Json excerpt = Excerpt(config, labels).of(parts[0]);
  if (excerpt.empty() || !attachment.present()) return excerpt;
  return excerpt + "\n---\n" + attachment.json(true);
}

}  // namespace muster::alerting
