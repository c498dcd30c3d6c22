#include "api/query.h"

#include <algorithm>
#include <charconv>

#include "base/problem.h"
#include "base/quantity.h"

namespace muster::agent {
bool listed(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    const std::string_view one = names.substr(0, names.find(','));
    if (one == name) return true;
    names.remove_prefix(std::min(names.size(), one.size() + 1));
  }
  return false;
}

Result<Query> Query::parse(std::string_view raw) {
  Query query;
  while (!raw.empty()) {
    const std::string_view pair = raw.substr(0, raw.find('&'));
    raw.remove_prefix(std::min(raw.size(), pair.size() + 1));
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    auto name = percent_decoded(pair.substr(0, equals));
    auto value = percent_decoded(pair.substr(std::min(pair.size(), equals + 1)));
    if (!name || !value) {
      return fail(Code::InvalidArgument,
                  in_quotes(pair) + ": a percent sign is followed by two hexadecimal digits");
    }
    if (query.find(*name) != nullptr && !name->ends_with("[]") &&
        !listed("filter,node-meta,tag", *name)) {
      return fail(Code::InvalidArgument, in_quotes(*name) + " is there twice");
    }
    query.pairs_.emplace_back(std::move(*name), std::move(*value));
  }
  return query;
}

const std::string* Query::find(std::string_view name) const {
  for (const auto& [key, value] : pairs_) {
    if (key == name) return &value;
  }
  return nullptr;
}

std::string Query::text(std::string_view name) const {
  const std::string* found = find(name);
  return found == nullptr ? std::string() : *found;
}

std::vector<std::string> Query::all(std::string_view name) const {
  std::vector<std::string> out;
  for (const auto& [key, value] : pairs_) {
    if (key == name) out.push_back(value);
  }
  return out;
}

Result<std::uint64_t> Query::number(std::string_view name, std::uint64_t otherwise,
                                    std::uint64_t max) const {
  const std::string* found = find(name);
  if (found == nullptr) return otherwise;
  std::uint64_t value = 0;
  const char* const begin = found->data();
  const auto [end, error] = std::from_chars(begin, begin + found->size(), value);
  const bool whole = !found->empty() && error == std::errc() && end == begin + found->size();
  if (whole && value <= max) return value;
  return fail(Code::InvalidArgument, std::string(name) + ": expected a number from 0 to " +
                                         std::to_string(max) + ", found " + in_quotes(*found));
}

Result<Duration> Query::duration(std::string_view name, Duration otherwise, Duration max) const {
  const std::string* found = find(name);
  if (found == nullptr) return otherwise;
  auto value = parse_duration(*found);
  if (value) return std::min(*value, max);
  return fail(Code::InvalidArgument, std::string(name) + ": " + value.error().text);
}

std::string Query::raw(std::string_view left_out) const {
  std::string out;
  for (const auto& [key, value] : pairs_) {
    if (listed(left_out, key)) continue;
    out += out.empty() ? "" : "&";
    out += percent_encoded(key);
    if (!value.empty()) out += "=" + percent_encoded(value);
  }
  return out;
}

std::string Query::unknown(std::string_view known) const {
  for (const auto& [key, value] : pairs_) {
    if (!listed(known, key)) return key;
  }
  return {};
}

}  // namespace muster::agent
