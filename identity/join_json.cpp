#include "identity/join_json.h"

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"
#include "identity/json_fields.h"

namespace muster::identity {
namespace {

using nlohmann::json;
using Fields = JsonFields<json>;

constexpr std::size_t kNameBytesMax = 64;
constexpr std::size_t kPemBytesMax = std::size_t{64} << 10;
constexpr std::size_t kGossipKeysMax = 16;
constexpr std::size_t kMastersMax = 64;
constexpr std::size_t kGossipMax = 64;
constexpr std::size_t kProblemTextBytesMax = 1000;

tl::unexpected<Error> malformed(const char* what, const std::string& wrong) {
  return fail(Code::InvalidArgument, std::string(what) + " is malformed: " + wrong +
                                         " is missing, or not what it should be");
}

std::int64_t milliseconds_of(WallTime at) { return at.time_since_epoch().count(); }

Code code_of_status(int status) {
  switch (status) {
    case 400: return Code::InvalidArgument;
    case 401:
    case 403: return Code::PermissionDenied;
    case 404: return Code::NotFound;
    case 409:
    case 412: return Code::Conflict;
    case 429: return Code::Exhausted;
    case 503: return Code::Unavailable;
    case 504: return Code::Unknown;
    default: return Code::Internal;
  }
}

// Anything but one short line is quoted, so that an answer cannot control the terminal.
std::string problem_text(const json& problem, const char* key) {
  const auto found = problem.find(key);
  if (found == problem.end() || !found->is_string()) return {};
  std::string text = found->get<std::string>();
  if (text.size() > kProblemTextBytesMax || !one_line_text(text)) return in_quotes(text);
  return text;
}

}  // namespace

std::string text_of(const JoinRequest& request) {
  json text{{"token", request.token},
            {"name", request.name},
            {"csr", request.request},
            {"clock", milliseconds_of(request.clock)}};
  if (!request.dns_names.empty()) text["dns_names"] = request.dns_names;
  if (!request.address.empty()) text["address"] = request.address;
  return write_ascii_json(text);
}

Result<JoinRequest> parse_join_request(std::string_view text) {
  std::string wrong;
  if (text.size() > kJoinRequestBytesMax) return malformed("the request to join", "the whole");
  const json parsed = parse_json<json>(text);
  Fields fields(parsed, wrong);
  JoinRequest request;
  request.token = fields.text("token", kNameBytesMax * 4);
  request.name = fields.text("name", kNameBytesMax);
  request.request = fields.text("csr", kJoinRequestBytesMax);
  request.clock = fields.time("clock");
  request.dns_names = fields.optional_texts("dns_names", kDnsNamesMax);
  if (parsed.contains("address")) request.address = fields.text("address", kNameBytesMax);
  if (!wrong.empty()) return malformed("the request to join", wrong);
  return request;
}

std::string text_of(const JoinAnswer& answer) {
  json keys = json::array();
  for (const GossipKey& key : answer.gossip_keys.keys) {
    keys.push_back({{"id", key.id}, {"secret", key.secret}});
  }
  json masters = json::array();
  for (const auto& [name, rpc] : answer.masters) {
    masters.push_back({{"name", name}, {"rpc", rpc.text()}});
  }
  json gossip = json::array();
  for (const Address& address : answer.gossip) gossip.push_back(address.text());
  return write_ascii_json({{"cluster", answer.cluster},
                           {"cluster_id", answer.cluster_id},
                           {"role", to_text(answer.role)},
                           {"certificate", answer.certificate},
                           {"bundle", answer.bundle},
                           {"gossip_keys",
                            {{"revision", answer.gossip_keys.revision},
                             {"primary", answer.gossip_keys.primary},
                             {"keys", keys}}},
                           {"masters", masters},
                           {"gossip", gossip}});
}

Result<JoinAnswer> parse_join_answer(std::string_view text) {
  std::string wrong;
  if (text.size() > kJoinAnswerBytesMax) return malformed("the masters' answer", "the whole");
  const json parsed = read_json(text);
  Fields fields(parsed, wrong);
  JoinAnswer answer;
  answer.cluster = fields.text("cluster", kNameBytesMax);
  answer.cluster_id = fields.text("cluster_id", kNameBytesMax);
  const auto role = parse_node_role(fields.text("role", kNameBytesMax));
  if (role) answer.role = *role;
  answer.certificate = fields.text("certificate", kPemBytesMax);
  answer.bundle = fields.text("bundle", kPemBytesMax);
  Fields ring(fields.object("gossip_keys"), wrong);
  answer.gossip_keys.revision = ring.number("revision");
  answer.gossip_keys.primary = ring.text("primary", kNameBytesMax);
  for (const json& item : ring.list("keys", kGossipKeysMax)) {
    Fields key(item, wrong);
    answer.gossip_keys.keys.push_back(
        {key.text("id", kNameBytesMax), key.text("secret", kNameBytesMax)});
  }
  for (const json& item : fields.list("masters", kMastersMax)) {
    Fields master(item, wrong);
    answer.masters.emplace_back(master.text("name", kNameBytesMax), master.address("rpc"));
  }
  for (const json& item : fields.list("gossip", kGossipMax)) {
    const auto address = parse_address(item.is_string() ? item.get<std::string>() : std::string());
    if (!address) {
      fields.blame("gossip");
    } else {
      answer.gossip.push_back(*address);
    }
  }
  if (!role) fields.blame("role");
  if (!valid_name(answer.cluster)) fields.blame("cluster");
  if (!wrong.empty()) return malformed("the masters' answer", wrong);
  return answer;
}

Error join_error(int status, std::string_view body) {
  const auto problem = read_json(body);
  std::string text;
  if (problem.is_object()) {
    text = problem_text(problem, "detail");
    if (text.empty()) text = problem_text(problem, "title");
    // The text of a refusal already says what to do. `next` is general advice for programs.
    const bool waits = status == 429 || status >= 500;
    const std::string next = waits ? problem_text(problem, "next") : "";
    if (!next.empty()) text += (text.empty() ? "" : "; ") + next;
  }
  if (text.empty()) text = "the master answered " + std::to_string(status);
  return {code_of_status(status), std::move(text)};
}

}  // namespace muster::identity
