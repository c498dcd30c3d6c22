// Alertmanager's functions on lists and maps, and the methods of its alerts and labels.
#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "alerting/gotemplate/bounded_text.h"
#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::size_t kAlertsPerStep = 8;

Result<Value> joined(std::span<const Value> texts, std::string_view separator, const Call& call) {
  BoundedText out(call.work);
  for (std::size_t i = 0; i < texts.size() && out.ok(); ++i) {
    if (i > 0) out.add(separator);
    out.add(texts[i].text());
  }
  return call.keep(out.take());
}

Result<Value> arguments_as(const Call& call, Type type) {
  return call.work.keep({call.arguments.begin(), call.arguments.end()}, type);
}

Result<Value> appended(const Call& call) {
  std::vector<Value> items;
  items.reserve(call[0].size() + call.arguments.size() - 1);
  items.insert(items.end(), call[0].items().begin(), call[0].items().end());
  items.insert(items.end(), call.arguments.begin() + 1, call.arguments.end());
  return call.work.keep(std::move(items), Type::List);
}

Result<Value> dictionary(const Call& call) {
  if (call.arguments.size() % 2 != 0) return invalid("the last key has no value");
  std::map<std::string_view, Value> sorted;
  for (std::size_t i = 0; i < call.arguments.size(); i += 2) {
    if (call[i].type() != Type::String) return wrong_type("cannot use as a key", call[i].type());
    sorted[call[i].text()] = call[i + 1];
  }
  std::vector<Value> items;
  for (const auto& [key, value] : sorted) items.insert(items.end(), {Value::of_text(key), value});
  return call.work.keep(std::move(items), Type::Dict);
}

Result<Value> alerts_with_status(const Call& call, std::string_view status) {
  const auto alerts = call[0].items();
  if (auto paid = call.work.spend(alerts.size() / kAlertsPerStep); !paid)
    return tl::unexpected(paid.error());
  const auto fits = [&](const Value& alert) { return alert.items()[0].text() == status; };
  const auto begin = std::find_if(alerts.begin(), alerts.end(), fits);
  const auto end = std::find_if_not(begin, alerts.end(), fits);
  // In a notification, alerts with the same status are adjacent, so they do not have to be copied.
  if (std::none_of(end, alerts.end(), fits)) return Value::of_items({begin, end}, Type::AlertList);
  std::vector<Value> chosen;
  std::copy_if(begin, alerts.end(), std::back_inserter(chosen), fits);
  return call.work.keep(std::move(chosen), Type::AlertList);
}

// Returns the items of Pairs unchanged. Labels are returned sorted by name, with alertname first.
std::vector<Value> pairs_of(const Value& whole) {
  if (whole.type() == Type::Pairs) return {whole.items().begin(), whole.items().end()};
  std::vector<Value> pairs;
  pairs.reserve(whole.size());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    const auto pair = whole.items().subspan(2 * i, 2);
    pairs.insert(pair[0].text() == "alertname" ? pairs.begin() : pairs.end(),
                 Value::of_items(pair, Type::Pair));
  }
  return pairs;
}

Result<Value> pair_fields(const Call& call, std::size_t field) {
  std::vector<Value> texts = pairs_of(call[0]);
  for (Value& text : texts) text = text.items()[field];
  return call.work.keep(std::move(texts), Type::Strings);
}
Result<Value> pair_names(const Call& call) { return pair_fields(call, 0); }
Result<Value> pair_values(const Call& call) { return pair_fields(call, 1); }

Result<Value> pairs_text(const Call& call) {
  BoundedText out(call.work);
  std::string_view separator;
  for (const Value& pair : pairs_of(call[0])) {
    out.add(std::exchange(separator, ", "));
    out.add(pair.items()[0].text());
    out.add("=");
    out.add(pair.items()[1].text());
  }
  return call.keep(out.take());
}

Result<Value> without_names(const Call& call) {
  std::set<std::string_view> names;
  for (const Value& name : call[1].items()) {
    if (auto paid = call.work.spend(1 + name.size() / kBytesPerStep); !paid)
      return tl::unexpected(paid.error());
    names.insert(name.text());
  }
  const auto all = call[0].items();
  std::vector<Value> items;
  items.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); i += 2) {
    if (!names.contains(all[i].text())) items.insert(items.end(), {all[i], all[i + 1]});
  }
  return call.work.keep(std::move(items), Type::Labels);
}

// clang-format off
constexpr auto kCollectionFunctions = [] {
  using enum Type;
  return std::to_array<Function>({
      {"join", String, {String, Strings},
       [](const Call& c) { return joined(c[1].items(), c[0].text(), c); }},
      {"stringSlice", Strings, {}, [](const Call& c) { return arguments_as(c, Strings); }, String},
      {"list", List, {}, [](const Call& c) { return arguments_as(c, List); }, Any},
      {"append", List, {List}, appended, Any},
      {"dict", Dict, {}, dictionary, Any},
      {"Firing", AlertList, {Alerts},
       [](const Call& c) { return alerts_with_status(c, "firing"); }},
      {"Resolved", AlertList, {Alerts},
       [](const Call& c) { return alerts_with_status(c, "resolved"); }},
      {"SortedPairs", Pairs, {Labels},
       [](const Call& c) { return c.work.keep(pairs_of(c[0]), Pairs); }},
      {"Remove", Labels, {Labels, Strings}, without_names},
      {"Names", Strings, {Labels}, pair_names},
      {"Names", Strings, {Pairs}, pair_names},
      {"Values", Strings, {Labels}, pair_values},
      {"Values", Strings, {Pairs}, pair_values},
      {"String", String, {Labels}, pairs_text},
      {"String", String, {Pairs}, pairs_text},
      {"Join", String, {Strings, String},
       [](const Call& c) { return joined(c[0].items(), c[1].text(), c); }},
  });
}();
// clang-format on

}  // namespace

std::span<const Function> collection_functions() { return kCollectionFunctions; }

}  // namespace muster::alerting::gotemplate
