#include "cli/cli_series.h"

#include <algorithm>
#include <future>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_output.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kBytesMax = std::size_t{64} << 20;
constexpr Duration kPatience = std::chrono::seconds(10);

std::string text_of(const json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::int64_t number_of(const json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_number_integer() ? found->get<std::int64_t>() : 0;
}

std::vector<float> values_of(const json& object, const char* key) {
  std::vector<float> values;
  const auto found = object.find(key);
  if (found == object.end() || !found->is_array()) return values;
  for (const json& value : *found) {
    values.push_back(value.is_number() ? value.get<float>()
                                       : std::numeric_limits<float>::quiet_NaN());
  }
  return values;
}

// The same read below /v1/nodes/NODE; empty: there is none.
std::string relayed_path(const NodeName& node, const std::string& path) {
  const std::string base = "/v1/nodes/" + node;
  if (path == "/v1/history/series") return base + "/history";
  if (path.starts_with("/v1/logs/")) {
    std::string query = "instance=" + path.substr(path.find("s/") + 2);
    std::ranges::replace(query, '?', '&');
    return base + "/logs?" + query;
  }
  const bool is_relayed =
      path.starts_with("/v1/history?") || path == "/v1/logs" || path == "/v1/settings";
  return is_relayed ? base + path.substr(path.find('/', 1)) : "";
}

}  // namespace

Result<std::vector<MemberAddress>> member_addresses(const AgentClient& client, Duration patience) {
  const auto answer = client.download("/v1/members", kBytesMax, patience);
  if (!answer) return tl::unexpected<Error>(answer.error());
  const json body = read_json(*answer);
  if (!body.is_object() || !body.contains("members") || !body["members"].is_array()) {
    return fail(Code::Internal, "the answer to /v1/members holds no members");
  }
  std::vector<MemberAddress> members;
  for (const json& one : body["members"]) {
    if (!one.is_object()) continue;
    MemberAddress member{text_of(one, "name"), text_of(one, "state"), text_of(one, "http")};
    if (!parse_address(member.http)) member.http.clear();
    members.push_back(std::move(member));
  }
  return members;
}

Result<Meant> agent_of(const Target& target, const std::string& node) {
  const auto members = member_addresses(AgentClient(target), kPatience);
  if (!members) return tl::unexpected<Error>(members.error());
  const auto found = std::find_if(members->begin(), members->end(),
                                  [&](const MemberAddress& member) { return member.name == node; });
  if (found == members->end() || found->http.empty()) {
    return fail(Code::NotFound,
                "no member is called " + in_quotes(node) + ": see \"muster members\"");
  }
  return Meant{node, target.at(found->http), found->state, target};
}

// A node that is known to have failed is not one whose agent was forgotten.
Result<std::string> ask_agent(const Meant& meant, const std::string& path, Duration timeout) {
  const std::string relayed = relayed_path(meant.node, path);
  Result<std::string> answer = fail(Code::Unavailable, "");
  if (!relayed.empty()) answer = AgentClient(meant.through).download(relayed, kBytesMax, timeout);
  if (answer || answer.error().code == Code::InvalidArgument) return answer;
  // A user's certificate is passed on by masters only.
  auto direct = AgentClient(meant.agent).download(path, kBytesMax, timeout);
  if (direct || relayed.empty() || exit_of(direct.error().code) != Exit::Unavailable)
    answer = std::move(direct);
  if (!answer && answer.error().code == Code::Unavailable && meant.state != "alive") {
    answer.error().text = shown(meant.node) + " is " + shown(meant.state) +
                          ", as its members see it: what it remembers can be read when it is back";
  }
  return answer;
}

std::map<NodeName, Result<std::string>> ask_nodes(const Target& target,
                                                  const std::set<NodeName>& nodes,
                                                  const std::string& what, Duration timeout) {
  constexpr std::size_t kAtOnce = 32;
  std::map<NodeName, Result<std::string>> answers;
  std::map<NodeName, std::future<Result<std::string>>> asked;
  for (const NodeName& node : nodes) {
    asked[node] = std::async(std::launch::async, [&] {
      return AgentClient(target).download("/v1/nodes/" + node + "/" + what, kBytesMax, timeout);
    });
    if (asked.size() < kAtOnce && node != *nodes.rbegin()) continue;
    for (auto& [name, answer] : std::exchange(asked, {})) answers.emplace(name, answer.get());
  }
  return answers;
}

Result<HistoryRead> parse_history(const std::string& answer) {
  const json body = read_json(answer);
  if (!body.is_object() || !body.contains("series") || !body["series"].is_array() ||
      number_of(body, "step_ms") <= 0) {
    return fail(Code::Internal, "the answer to /v1/history holds no series");
  }
  using std::chrono::milliseconds;
  HistoryRead read;
  read.now = WallTime(milliseconds(number_of(body, "now_ms")));
  read.from = WallTime(milliseconds(number_of(body, "from_ms")));
  read.step = milliseconds(number_of(body, "step_ms"));
  read.interval = milliseconds(number_of(body, "interval_ms"));
  for (const json& one : body["series"]) {
    if (!one.is_object()) continue;
    SeriesRead series{text_of(one, "name"),
                      text_of(one, "unit"),
                      {values_of(one, "mean"), values_of(one, "low"), values_of(one, "high")}};
    const std::size_t size = series.column.mean.size();
    if (series.column.low.size() != size || series.column.high.size() != size) {
      return fail(Code::Internal, "the answer to /v1/history is not whole");
    }
    read.series.push_back(std::move(series));
  }
  return read;
}

}  // namespace muster::agent
