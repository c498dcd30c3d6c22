#include "workloads/spec/consul_object.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/quantity.h"

namespace muster::workloads {
namespace {

using nlohmann::json;

constexpr std::size_t kConsulProblemsMax = 100;

// Clients send whole structures in which every unused member has its zero value.
bool is_zero_value(const json& value, int depth = 4) {
  if (value.is_string()) return value.get_ref<const std::string&>().empty();
  if (value.is_boolean()) return !value.get<bool>();
  if (value.is_number()) return value.get<double>() == 0;
  if (value.is_array()) return value.empty();
  if (!value.is_object()) return true;
  if (depth == 0) return false;
  for (const auto& [key, inner] : value.get_ref<const json::object_t&>()) {
    // An empty sidecar_service asks for a proxy with all defaults.
    if (!is_zero_value(inner, depth - 1) ||
        (inner.is_object() && consul_key(key) == "sidecarservice"))
      return false;
  }
  return true;
}

}  // namespace

std::string consul_key(std::string_view key) {
  std::string plain = lower_case(std::string(key));
  std::erase(plain, '_');
  return plain;
}

ConsulObject::ConsulObject(const json& value, std::string path, ConsulProblems& problems)
    : path_(std::move(path)), problems_(&problems) {
  if (!value.is_object()) {
    wrong("", "expected a JSON object");
    return;
  }
  for (const auto& [key, inner] : value.get_ref<const json::object_t&>()) {
    if (inner.is_null()) continue;
    const auto [known, is_new] = entries_.try_emplace(consul_key(key), Entry{key, &inner});
    if (is_new || is_zero_value(inner)) continue;
    if (!is_zero_value(*known->second.value)) wrong(key, "is there twice, in different spellings");
    known->second = {key, &inner};
  }
}

std::string ConsulObject::path_of(std::string_view key) const {
  const auto entry = entries_.find(consul_key(key));
  const std::string_view written = entry == entries_.end() ? key : entry->second.written;
  const bool is_plain = written.size() <= 64 && one_line_text(written);
  return path_ + (path_.empty() || key.empty() ? "" : ".") +
         (is_plain ? std::string(written) : in_quotes(written));
}

void ConsulObject::wrong(std::string_view key, std::string what) {
  if (problems_->all.size() < kConsulProblemsMax)
    problems_->all.push_back({path_of(key), std::move(what)});
}

void ConsulObject::add(const std::vector<Problem>& problems) {
  for (const Problem& problem : problems) wrong(problem.path, problem.what);
}

ConsulObject ConsulObject::inner(std::string_view key, const json& value) const {
  return {value, path_of(key), *problems_};
}

const json* ConsulObject::find(std::string_view key) {
  const auto entry = entries_.find(consul_key(key));
  if (entry == entries_.end()) return nullptr;
  entry->second.known = true;
  return entry->second.value;
}

std::string ConsulObject::text(std::string_view key) {
  const json* value = find(key);
  if (value != nullptr && value->is_string()) return value->get<std::string>();
  if (value != nullptr) wrong(key, "expected a string");
  return "";
}

bool ConsulObject::flag(std::string_view key) {
  const json* value = find(key);
  if (value != nullptr && value->is_boolean()) return value->get<bool>();
  if (value != nullptr) wrong(key, "expected true or false");
  return false;
}

std::uint32_t ConsulObject::number(std::string_view key, std::uint32_t max) {
  const json* value = find(key);
  if (value != nullptr && value->is_number_unsigned() && value->get<std::uint64_t>() <= max)
    return value->get<std::uint32_t>();
  if (value != nullptr)
    wrong(key, "expected a number from 0 to " + std::to_string(max) + ", without quotes");
  return 0;
}

Duration ConsulObject::duration(std::string_view key) {
  const json* value = find(key);
  if (value == nullptr || is_zero_value(*value)) return {};
  if (value->is_number_unsigned() && value->get<std::uint64_t>() < std::uint64_t{1} << 62)
    return std::chrono::duration_cast<Duration>(
        std::chrono::nanoseconds(value->get<std::int64_t>()));
  if (!value->is_string()) {
    wrong(key, "expected a duration such as \"10s\"");
    return {};
  }
  const auto& written = value->get_ref<const std::string&>();
  const Result<Duration> parsed = written == "0" ? Duration{0} : parse_duration(written);
  if (!parsed) wrong(key, parsed.error().text);
  return parsed.value_or(Duration{0});
}

std::vector<std::string> ConsulObject::texts(std::string_view key) {
  const json* value = find(key);
  if (value == nullptr) return {};
  const auto is_text = [](const json& one) { return one.is_string(); };
  if (value->is_array() && std::all_of(value->begin(), value->end(), is_text))
    return value->get<std::vector<std::string>>();
  wrong(key, "expected a list of strings");
  return {};
}

std::map<std::string, const json*> ConsulObject::entries(std::string_view key) {
  const json* value = find(key);
  std::map<std::string, const json*> all;
  if (value != nullptr && !value->is_object()) wrong(key, "expected a JSON object");
  if (value == nullptr || !value->is_object()) return all;
  for (const auto& [name, inner] : value->get_ref<const json::object_t&>())
    all.emplace(name, &inner);
  return all;
}

std::vector<ConsulObject> ConsulObject::objects(std::string_view key, std::size_t max) {
  const json* value = find(key);
  std::vector<ConsulObject> all;
  if (value == nullptr) return all;
  if (!value->is_array()) {
    if (!value->is_object() || !is_zero_value(*value)) all.push_back(inner(key, *value));
  } else if (value->size() > max) {
    wrong(key, "more than " + std::to_string(max));
  } else {
    for (std::size_t i = 0; i < value->size(); ++i) {
      const json& one = (*value)[i];
      if (!one.is_object() || !is_zero_value(one))
        all.emplace_back(one, path_of(key) + "[" + std::to_string(i) + "]", *problems_);
    }
  }
  return all;
}

void ConsulObject::refuse(std::string_view key, std::string_view why) {
  const json* value = find(key);
  if (value == nullptr || is_zero_value(*value)) return;
  wrong(key, std::string(why));
  problems_->unsupported = true;
}

void ConsulObject::finish(std::string_view what) {
  for (const auto& [key, entry] : entries_) {
    if (!entry.known) wrong(entry.written, std::string(what));
  }
}

}  // namespace muster::workloads
