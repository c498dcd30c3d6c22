#include "api/consul_views.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/api.h"
#include "api/changes.h"
#include "api/json.h"
#include "api/writes.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "failover/state/consul_entry.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kConsulListBytesMax = std::size_t{48} << 20;  // must fit into one RPC frame

std::uint64_t last_key_change(const ClusterState& state) {
  return state.kv_changes.empty() ? state.kv_changes_from : state.kv_changes.rbegin()->index;
}

// Returns the index of the last change to a key below `prefix`. `empty`: no such key exists now.
// The index never decreases, even after a deletion has been dropped from the change history.
std::uint64_t last_change_below(const ClusterState& state, const std::string& prefix, bool empty) {
  for (auto change = state.kv_changes.rbegin(); change != state.kv_changes.rend(); ++change) {
    if (concerns(*change, prefix)) return change->index;
  }
  return empty ? last_key_change(state) : state.kv_changes_from;
}

// Returns a string that sorts after every key below `folder`. Keys are UTF-8, which has no byte
// 0xff.
std::string after_folder(std::string_view folder) { return std::string(folder) + '\xff'; }

json consul_session_json(const std::string& id, const SessionRecord& session) {
  const SessionSpec& spec = session.spec;
  json services;
  for (const std::string& check : spec.service_checks)
    services.push_back({{"ID", check}, {"Namespace", ""}});
  return {{"ID", id},
          {"Name", spec.name},
          {"Node", spec.node},
          {"LockDelay", spec.lock_delay.count()},
          {"Behavior", spec.deletes ? "delete" : "release"},
          {"TTL", spec.ttl_text},
          {"NodeChecks", spec.node_checks},
          {"ServiceChecks", std::move(services)},
          {"CreateIndex", session.created},
          {"ModifyIndex", session.created}};
}

ApiResponse consul_indexed(ApiResponse response, std::uint64_t index, const ClusterState& state) {
  return indexed(std::move(response), state)
      .with(kConsulIndexHeader, std::to_string(std::max<std::uint64_t>(index, 1)));
}

}  // namespace

ApiResponse consul_key(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto found = state.kv.find(read.name);
  if (found == state.kv.end()) {
    return consul_indexed(problem(Error{Code::NotFound, "there is no key " + in_quotes(read.name)}),
                          last_key_change(state), state);
  }
  ApiResponse response;
  if (read.query.has("raw")) {
    response.content_type = kBytesType;
    response.body = *found->second.value;
  } else {
    response.body = "[";
    failover::append_consul_entry(response.body, found->first, found->second);
    response.body += ']';
  }
  return consul_indexed(std::move(response), found->second.modified, state);
}

ApiResponse consul_key_list(const ViewRead& read) {
  const ClusterState& state = read.state();
  const std::string prefix = read.query.text("prefix");
  const bool keys_only = read.query.has("keys");
  const std::string separator = keys_only ? read.query.text("separator") : "";
  std::string body = "[";
  auto key = state.kv.lower_bound(prefix);
  while (key != state.kv.end() && key->first.starts_with(prefix)) {
    if (body.size() > kConsulListBytesMax) {
      return problem(Error{Code::Exhausted,
                           "the keys below " + in_quotes(prefix) + " take more than " +
                               size_text(kConsulListBytesMax) + ": read them by longer prefixes"});
    }
    if (body.size() > 1) body += ',';
    const std::size_t cut =
        separator.empty() ? std::string::npos : key->first.find(separator, prefix.size());
    if (cut != std::string::npos) {
      const std::string folder = key->first.substr(0, cut + separator.size());
      append_json_string(body, folder);
      const std::string next = after_folder(folder);
      key = key->first < next ? state.kv.lower_bound(next) : std::next(key);
      continue;
    }
    keys_only ? append_json_string(body, key->first)
              : failover::append_consul_entry(body, key->first, key->second);
    ++key;
  }
  const std::uint64_t index = last_change_below(state, prefix, body.size() == 1);
  return consul_indexed({.body = std::move(body += ']')}, index, state);
}

ApiResponse consul_session_list(const ViewRead& read) {
  const ClusterState& state = read.state();
  json list = json::array();
  const std::string node = lower_case(read.query.text("node"));
  const auto add = [&](const auto& session) {
    if (node.empty() || lower_case(session.second.spec.node) == node)
      list.push_back(consul_session_json(session.first, session.second));
  };
  if (!read.query.has("id")) {
    std::for_each(state.sessions.begin(), state.sessions.end(), add);
  } else if (const auto one = state.sessions.find(read.query.text("id"));
             one != state.sessions.end()) {
    add(*one);
  }
  return consul_indexed(ok_json(list), state.sessions_changed, state);
}

}  // namespace muster::agent
