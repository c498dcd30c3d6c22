// Builds the Data of alerting/gotemplate/templates.h from a notification or from JSON.
#include <deque>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/slack_text.h"
#include "alerting/gotemplate/templates.h"
#include "alerting/gotemplate/time_layout.h"
#include "alerting/gotemplate/value.h"
#include "base/json_text.h"
#include "base/text.h"

namespace muster::alerting::gotemplate {
namespace {

// Owns the memory that the values of one Data point to.
class DataStorage {
 public:
  Value root;

  Value text(std::string_view content) { return Value::of_text(texts_.emplace_back(content)); }

  Value items(std::vector<Value> content, Type type) {
    return Value::of_items(lists_.emplace_back(std::move(content)), type);
  }

  Value labels(const Labels& content) {
    std::vector<Value> pairs;
    pairs.reserve(2 * content.size());
    for (const auto& [name, value] : labels_.emplace_back(content))
      pairs.insert(pairs.end(), {Value::of_text(name), Value::of_text(value)});
    return items(std::move(pairs), Type::Labels);
  }

  // A time in the result still points into the storage of `value`.
  Value masked_for_slack(const Value& value) {
    if (value.kind() == Kind::String) return text(slack_masked(value.text()));
    if (value.type() == Type::Time) return value;
    std::vector<Value> content;
    content.reserve(value.items().size());
    for (const Value& item : value.items()) content.push_back(masked_for_slack(item));
    return items(std::move(content), value.type());
  }

  // JSON null gives the zero value of `type`. `path` is used in error messages.
  Result<Value> read(const nlohmann::json& json, Type type, const std::string& path) {
    const bool is_text = type == Type::String || type == Type::Time;
    if (!json.is_null() && !(is_text                ? json.is_string()
                             : type == Type::Alerts ? json.is_array()
                                                    : json.is_object())) {
      return invalid(path + " must be " +
                     (is_text                ? "a string"
                      : type == Type::Alerts ? "a list"
                                             : "an object"));
    }
    if (type == Type::String) return text(json.is_null() ? "" : json.get_ref<const std::string&>());
    if (type == Type::Time) return read_time(json, path);
    if (kind_of(type) == Kind::Struct) return read_struct(json, type, path);
    std::vector<Value> content;
    for (const auto& entry : json.items()) {
      if (type == Type::Labels) content.push_back(text(entry.key()));
      auto element =
          read(entry.value(), element_of(type),
               path + "[" + (json.is_array() ? entry.key() : in_quotes(entry.key())) + "]");
      if (!element) return element;
      content.push_back(*element);
    }
    return items(std::move(content), type);
  }

 private:
  Result<Value> read_time(const nlohmann::json& json, const std::string& path) {
    if (json.is_null()) return Value::of_time({});
    auto parsed = parse_time(kRfc3339Layout, json.get_ref<const std::string&>());
    if (!parsed) return invalid(path + " must be a time such as 2026-01-02T15:04:05Z");
    if (parsed->zone) parsed->time.location = &locations_.emplace_back(std::move(*parsed->zone));
    return Value::of_time(parsed->time);
  }

  Result<Value> read_struct(const nlohmann::json& json, Type type, const std::string& path) {
    const nlohmann::json missing;
    std::vector<Value> content;
    for (const Field& field : fields_of(type)) {
      const nlohmann::json* found = &missing;
      for (const auto& entry : json.items()) {
        if (entry.key().size() == field.json_key.size() &&
            starts_with_ignoring_case(entry.key(), field.json_key))
          found = &entry.value();
      }
      auto value = read(*found, field.type, path + "." + std::string(field.json_key));
      if (!value) return value;
      content.push_back(*value);
    }
    return items(std::move(content), type);
  }

  std::deque<std::string> texts_;
  std::deque<std::vector<Value>> lists_;
  std::deque<Labels> labels_;
  std::deque<Location> locations_;
};

Value status_value(bool firing) { return Value::of_text(firing ? "firing" : "resolved"); }

}  // namespace

// The values are in the order of fields_of().
Data Data::of(const Notification& notification) {
  const auto storage = std::make_shared<DataStorage>();
  const Value external_url = storage->text(notification.external_url);
  std::vector<Value> alerts;
  alerts.reserve(notification.alerts.size());
  for (const NotifiedAlert& one : notification.alerts) {
    const Alert& alert = one.alert;
    alerts.push_back(storage->items(
        {status_value(one.firing), storage->labels(alert.labels),
         storage->labels(alert.annotations), Value::of_time(time_of(alert.starts_at)),
         Value::of_time(one.firing ? Time{} : time_of(one.ends_at)),
         alert.generator_url.empty() ? external_url : storage->text(alert.generator_url),
         storage->text(one.fingerprint)},
        Type::Alert));
  }
  storage->root = storage->items(
      {storage->text(notification.receiver), status_value(notification.firing() > 0),
       storage->items(std::move(alerts), Type::Alerts), storage->labels(notification.group_labels),
       storage->labels(common(notification, &Alert::labels)),
       storage->labels(common(notification, &Alert::annotations)), external_url,
       storage->text(notification.reason)},
      Type::Data);
  return Data({storage, &storage->root});
}

Data Data::masked_for_slack() const {
  const auto storage = std::make_shared<DataStorage>();
  storage->root = storage->masked_for_slack(*root_);
  return Data({storage, &storage->root});
}

Result<Data> Data::from_json(std::string_view json) {
  const nlohmann::json tree = read_json(json);
  if (tree.is_discarded()) return invalid("the data is not JSON");
  const auto storage = std::make_shared<DataStorage>();
  const auto root = storage->read(tree, Type::Data, "data");
  if (!root) return tl::unexpected(root.error());
  storage->root = *root;
  return Data({storage, &storage->root});
}

}  // namespace muster::alerting::gotemplate
