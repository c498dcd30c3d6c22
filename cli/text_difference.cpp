#include "cli/text_difference.h"

#include <map>
#include <set>

#include <nlohmann/json.hpp>

#include "base/json_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;

void flatten(const json& value, const std::string& path, std::map<std::string, std::string>& out) {
  if (value.is_object() && (!value.empty() || path.empty())) {
    for (const auto& [key, below] : value.items()) {
      flatten(below, path.empty() ? key : (path + ".").append(key), out);
    }
    return;
  }
  out[path] = write_json(value);
}

std::map<std::string, std::string> flat(const std::string& text) {
  std::map<std::string, std::string> values;
  const json body = read_json(text);
  if (body.is_object()) flatten(body, "", values);
  return values;
}

}  // namespace

std::vector<Difference> differences(const std::string& before, const std::string& after) {
  const auto old = flat(before);
  const auto now = flat(after);
  std::set<std::string> paths;
  for (const auto& [path, value] : old) paths.insert(path);
  for (const auto& [path, value] : now) paths.insert(path);
  const auto value_at = [](const std::map<std::string, std::string>& values,
                           const std::string& path) {
    const auto found = values.find(path);
    return found == values.end() ? std::string() : found->second;
  };
  std::vector<Difference> all;
  for (const std::string& path : paths) {
    Difference one{path, value_at(old, path), value_at(now, path)};
    if (one.before != one.after) all.push_back(std::move(one));
  }
  return all;
}

}  // namespace muster::agent
