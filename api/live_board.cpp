#include "api/live_board.h"

#include <algorithm>
#include <charconv>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

void add_member(std::string& members, std::string_view key, std::string_view json) {
  if (!members.empty()) members += ',';
  append_json_string(members, key);
  members += ':';
  members += json.empty() ? "null" : json;
}

// Limits the nesting depth, because nlohmann's writer recurses once per level.
bool is_shallow(const nlohmann::json& value, int levels) {
  if (!value.is_structured()) return true;
  return levels > 0 && std::all_of(value.begin(), value.end(),
                                   [&](const auto& part) { return is_shallow(part, levels - 1); });
}

}  // namespace

Result<LiveTopics> live_topics(std::string_view names) {
  LiveTopics topics;
  if (names.empty()) return topics.set();
  for (std::size_t at = 0; at <= names.size();) {
    const std::string_view name = names.substr(at, names.find(',', at) - at);
    at += name.size() + 1;
    const auto* found = std::find(kLiveTopics.begin(), kLiveTopics.end(), name);
    if (found == kLiveTopics.end()) {
      std::string all;
      for (const std::string_view one : kLiveTopics)
        all.append(all.empty() ? "" : ", ").append(one);
      return fail(Code::InvalidArgument, "topics: " + in_quotes(name) + " is none of " + all);
    }
    topics.set(static_cast<std::size_t>(found - kLiveTopics.begin()));
  }
  return topics.set(static_cast<std::size_t>(LiveTopic::Agent));
}

void LiveBoard::put(LiveTopic topic, const std::string& key, std::string row) {
  Table& table = tables_[static_cast<std::size_t>(topic)];
  if (row.empty() && !table.contains(key)) return;
  const auto [place, fresh] = table.try_emplace(key);
  Row& kept = place->second;
  if (kept.json == row) return;
  if (!fresh && kept.json.empty()) --deleted_;
  if (row.empty()) ++deleted_;
  by_change_.erase(kept.change);
  kept = {std::move(row), ++changes_};
  by_change_.try_emplace(by_change_.end(), changes_, static_cast<std::size_t>(topic), key);
  if (deleted_ > kDeletedRowsMax) forget_deleted_rows();
}

// Forgets the older half of the deleted rows.
void LiveBoard::forget_deleted_rows() {
  for (auto one = by_change_.begin(); deleted_ > kDeletedRowsMax / 2;) {
    const auto& [topic, key] = one->second;
    if (!tables_[topic].at(key).json.empty()) {
      ++one;
      continue;
    }
    tables_[topic].erase(key);
    known_since_ = one->first;
    --deleted_;
    one = by_change_.erase(one);
  }
}

void LiveBoard::replace(LiveTopic topic, Rows rows) {
  for (const auto& [key, row] : tables_[static_cast<std::size_t>(topic)]) rows.try_emplace(key);
  for (auto& [key, row] : rows) put(topic, key, std::move(row));
}

LiveBoard::Update LiveBoard::since(std::string_view cursor, LiveTopics topics) const {
  std::uint64_t seen = 0;
  const std::string_view number = cursor.substr(std::min(cursor.size(), epoch_.size() + 1));
  std::from_chars(number.data(), number.data() + number.size(), seen);
  Update update;
  update.whole =
      cursor != epoch_ + "-" + std::to_string(seen) || seen < known_since_ || seen > changes_;
  std::array<std::string, kLiveTopics.size()> members;
  for (auto one = by_change_.upper_bound(update.whole ? 0 : seen); one != by_change_.end(); ++one) {
    const auto& [topic, key] = one->second;
    if (!topics[topic]) continue;
    const std::string& row = tables_[topic].at(key).json;
    if (!update.whole || !row.empty()) add_member(members[topic], key, row);
  }
  for (std::size_t topic = 0; topic < members.size(); ++topic) {
    if (!members[topic].empty() || (update.whole && topics[topic]))
      add_member(update.rows, kLiveTopics[topic], "{" + members[topic] + "}");
  }
  if (!update.rows.empty()) update.rows = "{" + update.rows + "}";
  return update;
}

std::string LiveBoard::encode_update(const Update& update) const {
  std::string text = update.whole ? R"({"whole":true,"cursor":)" : R"({"whole":false,"cursor":)";
  append_json_string(text, cursor());
  return text + R"(,"rows":)" + (update.rows.empty() ? "{}" : update.rows) + "}";
}

Result<std::string> LiveBoard::take(std::string_view encoded) {
  constexpr int kLevelsMax = 8;
  const nlohmann::json all = read_json(encoded);
  if (!all.is_object() || !is_shallow(all, kLevelsMax) || !all.contains("rows") ||
      !all.contains("cursor") || !all["cursor"].is_string() || !all["rows"].is_object()) {
    return fail(Code::InvalidArgument, "the coordinator's answer cannot be read");
  }
  const bool whole = all.contains("whole") && all["whole"] == true;
  for (auto index = static_cast<std::size_t>(LiveTopic::Cluster); index < tables_.size(); ++index) {
    const auto topic = static_cast<LiveTopic>(index);
    Rows rows;
    const auto table = all["rows"].find(kLiveTopics[index]);
    if (table != all["rows"].end() && table->is_object()) {
      for (const auto& [key, row] : table->items())
        rows[key] = row.is_object() ? write_json(row) : "";
    }
    if (whole) {
      replace(topic, std::move(rows));
    } else {
      for (auto& [key, row] : rows) put(topic, key, std::move(row));
    }
  }
  return all["cursor"].get<std::string>();
}

}  // namespace muster::agent
