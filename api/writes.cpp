#include "api/writes.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>

#include <nlohmann/json.hpp>

#include "alerting/silences.h"
#include "base/base64.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "base/text.h"
#include "identity/json_fields.h"
#include "identity/user_certificate.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::uint32_t kUsesMax = 10'000;
constexpr Duration kTokenTtlMax = std::chrono::hours(24 * 365 * 10);
constexpr Duration kJoinTtlUsual = std::chrono::hours(1);
constexpr Duration kJoinTtlMax = std::chrono::hours(24 * 30);
constexpr Duration kDrainDeadlineMax = std::chrono::hours(24 * 30);
constexpr Duration kSilenceMax = std::chrono::hours(24 * 365);

tl::unexpected<Error> wrong(const std::string& key, const std::string& expected) {
  return fail(Code::InvalidArgument, "body: " + key + ": expected " + expected);
}

bool number(std::string_view text, std::uint64_t& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return !text.empty() && error == std::errc() && end == text.data() + text.size();
}

// An object whose keys are looked at one by one; a key that nobody asked for is an error.
class Fields {  // NOLINT(bugprone-exception-escape): the destructor of a json allocates
 public:
  [[nodiscard]] static Result<Fields> parse(std::string_view body,
                                            std::initializer_list<const char*> known) {
    Fields fields;
    std::string why;
    fields.object_ = identity::parse_json<json>(body, &why);
    if (!why.empty()) return fail(Code::InvalidArgument, "body: expected one JSON object: " + why);
    return check(std::move(fields), known);
  }
  [[nodiscard]] static Result<Fields> of(const json& object,
                                         std::initializer_list<const char*> known) {
    Fields fields;
    fields.object_ = object;
    return check(std::move(fields), known);
  }
  [[nodiscard]] bool has(const char* key) const { return object_.contains(key); }
  [[nodiscard]] const json& at(const char* key) const { return object_.at(key); }
  // One line of text of at most `bytes_max`; empty when it is not there and need not be.
  [[nodiscard]] Result<std::string> text(const char* key, bool needed,
                                         std::size_t bytes_max) const {
    if (!has(key) && !needed) return std::string();
    if (has(key) && at(key).is_string()) {
      auto value = at(key).get<std::string>();
      const bool fits = value.size() <= bytes_max && one_line_text(value);
      if (fits && !(needed && value.empty())) return value;
    }
    return wrong(key, "a line of text of at most " + std::to_string(bytes_max) + " bytes");
  }
  [[nodiscard]] Result<std::uint64_t> integer(const char* key, std::uint64_t otherwise,
                                              std::uint64_t max) const {
    if (!has(key)) return otherwise;
    if (at(key).is_number_unsigned() && at(key).get<std::uint64_t>() <= max) {
      return at(key).get<std::uint64_t>();
    }
    return wrong(key, "a number from 0 to " + std::to_string(max));
  }
  [[nodiscard]] Result<Duration> duration(const char* key, Duration otherwise, Duration max) const {
    if (!has(key)) return otherwise;
    const std::string expected =
        "a duration of at most " + duration_text(max) + ", such as \"90s\" or \"24h\"";
    if (!at(key).is_string()) return wrong(key, expected);
    const auto value = parse_duration(at(key).get<std::string>());
    if (!value || *value <= Duration::zero() || *value > max) return wrong(key, expected);
    return *value;
  }

 private:
  [[nodiscard]] static Result<Fields> check(Fields fields,
                                            std::initializer_list<const char*> known) {
    if (!fields.object_.is_object()) {
      return fail(Code::InvalidArgument, "body: expected one JSON object");
    }
    for (const auto& [key, value] : fields.object_.items()) {
      if (std::find(known.begin(), known.end(), key) != known.end()) continue;
      return fail(Code::InvalidArgument,
                  "body: no such key: " + in_quotes(key) + "; there are " + join(known, ", "));
    }
    return fields;
  }
  json object_;
};

Result<PutConfig> set_of_fields(const std::string& name, const Fields& fields) {
  const auto comment = fields.text("comment", false, kCommentBytesMax);
  if (!comment) return tl::unexpected(comment.error());
  const auto canary = fields.text("canary", false, kIdBytesMax);
  if (!canary || !(canary->empty() || valid_name(*canary))) return wrong("canary", "a node's name");
  return PutConfig{.name = name, .comment = *comment, .canary = *canary};
}

Result<PutFile> file_of(const json& item) {
  const auto fields = Fields::of(item, {"name", "content", "content_base64", "mode"});
  if (!fields) return tl::unexpected(fields.error());
  const auto name = fields->text("name", true, kCommentBytesMax);
  if (!name) return tl::unexpected(name.error());
  const char* key = fields->has("content") ? "content" : "content_base64";
  if (fields->has("content") == fields->has("content_base64") || !fields->at(key).is_string()) {
    return wrong(in_quotes(*name), "either content or content_base64, a text");
  }
  std::optional<std::string> bytes = fields->at(key).get<std::string>();
  if (!fields->has("content")) bytes = from_base64(*bytes);
  if (!bytes) return wrong(in_quotes(*name), "base64 with its padding, on one line");
  PutFile file{*name, std::move(*bytes)};
  if (!fields->has("mode")) return file;
  const std::string mode = fields->text("mode", true, 4).value_or("");
  const auto read = std::from_chars(mode.data(), mode.data() + mode.size(), file.mode, 8);
  if (read.ptr == mode.data() + mode.size() && file.mode != 0) return file;
  return wrong(in_quotes(*name), "an octal mode as text, such as \"0755\"");
}

std::int64_t milliseconds(WallTime at) { return at.time_since_epoch().count(); }
WallTime wall(std::uint64_t ms) {
  return WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(ms)));
}
WallTime after(WallTime now, Duration wait) {
  return now + std::chrono::duration_cast<std::chrono::milliseconds>(wait);
}

Result<Matcher> parse_matcher(const json& from, const alerting::WholeMatch& whole_match) {
  auto fields = Fields::of(from, {"label", "op", "value"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  auto label = fields->text("label", true, kIdBytesMax);
  auto value = fields->text("value", false, kCommentBytesMax);
  auto op = fields->text("op", false, 2);
  for (const auto* part : {&label, &value, &op}) {
    if (!*part) return tl::unexpected<Error>(part->error());
  }
  return alerting::read_matcher({std::move(*label), std::move(*op), std::move(*value)},
                                whole_match);
}

Status read_silence_times(const Fields& fields, WallTime now, SilenceRecord& out) {
  if (fields.has("downtime") && !fields.at("downtime").is_boolean())
    return wrong("downtime", "true or false");
  out.is_downtime =
      fields.has("during") || (fields.has("downtime") && fields.at("downtime").get<bool>());
  if (fields.has("during")) {  // the coordinator finds the times
    if (fields.has("duration") || fields.has("starts_ms") || fields.has("ends_ms"))
      return fail(Code::InvalidArgument,
                  "body: during contradicts duration, starts_ms and ends_ms");
    return fields.text("during", true, kIdBytesMax).map([&](std::string name) {
      out.during = std::move(name);
    });
  }
  constexpr std::uint64_t kMsMax = 253'402'300'799'000;  // the year 9999
  const auto starts =
      fields.integer("starts_ms", static_cast<std::uint64_t>(milliseconds(now)), kMsMax);
  if (!starts) return tl::unexpected<Error>(starts.error());
  out.starts = wall(*starts);
  if (fields.has("duration") == fields.has("ends_ms")) {
    return fail(Code::InvalidArgument, "body: expected either duration or ends_ms");
  }
  const auto duration = fields.duration("duration", Duration::zero(), kSilenceMax);
  const auto ends = fields.integer("ends_ms", 0, kMsMax);
  if (!duration) return tl::unexpected<Error>(duration.error());
  if (!ends) return tl::unexpected<Error>(ends.error());
  out.ends = fields.has("duration") ? after(out.starts, *duration) : wall(*ends);
  if (out.ends <= out.starts) return wrong("ends_ms", "a moment after the start");
  return {};
}

}  // namespace

Result<std::optional<std::uint64_t>> expected_index(std::string_view if_match,
                                                    std::string_view if_none_match) {
  if (if_match.empty() && if_none_match.empty()) return std::nullopt;
  if (!if_match.empty() && !if_none_match.empty()) {
    return fail(Code::InvalidArgument, "send either If-Match or If-None-Match");
  }
  if (if_none_match == "*") return 0;
  if (!if_none_match.empty()) {
    return fail(Code::InvalidArgument,
                "If-None-Match: a change takes * only: the key must not be there");
  }
  std::uint64_t index = 0;
  const bool quoted = if_match.size() > 2 && if_match.front() == '"' && if_match.back() == '"';
  if (quoted && number(if_match.substr(1, if_match.size() - 2), index) && index > 0) return index;
  return fail(Code::InvalidArgument,
              "If-Match: expected the ETag of the key, such as \"17\" with "
              "its quotes, found " +
                  in_quotes(if_match));
}

Result<CommandBody> parse_lease(const std::string& name, std::string_view body) {
  auto fields = Fields::parse(body, {"holder", "ttl", "token"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  auto holder = fields->text("holder", true, kIdBytesMax);
  if (!holder) return tl::unexpected<Error>(holder.error());
  if (fields->has("token")) {
    if (fields->has("ttl")) return wrong("ttl", "none beside token: a renewal keeps it");
    const auto token = fields->integer("token", 0, std::numeric_limits<std::uint64_t>::max());
    if (!token) return tl::unexpected<Error>(token.error());
    return RenewLease{name, std::move(*holder), *token};
  }
  const auto ttl =
      fields->duration("ttl", Duration::zero(), std::chrono::milliseconds(kLeaseTtlMsMax));
  if (!ttl) return tl::unexpected<Error>(ttl.error());
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(*ttl).count();
  if (ms < kLeaseTtlMsMin) {
    return wrong("ttl", "a duration from 1s to 24h, or instead the token of a lease to renew");
  }
  return GrantLease{name, std::move(*holder), static_cast<std::uint32_t>(ms)};
}

Result<CommandBody> release_of(const std::string& name, const std::string& holder,
                               const std::string& token) {
  std::uint64_t value = 0;
  if (holder.empty() || !number(token, value)) {
    return fail(Code::InvalidArgument,
                "a lease is released by its holder: send ?holder=HOLDER&token=TOKEN");
  }
  return ReleaseLease{name, holder, value};
}

Result<TokenRecord> parse_token_request(std::string_view body, WallTime now) {
  auto fields = Fields::parse(body, {"role", "join", "uses", "ttl", "description", "check"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  TokenRecord token;
  auto description = fields->text("description", false, kCommentBytesMax);
  if (!description) return tl::unexpected<Error>(description.error());
  token.description = std::move(*description);
  const bool join = fields->has("join");
  if (join == fields->has("role")) {
    return fail(Code::InvalidArgument,
                "body: expected either role (viewer, operator or admin) or join (agent or master)");
  }
  const auto word = fields->text(join ? "join" : "role", true, 16);
  if (!word) return tl::unexpected<Error>(word.error());
  if (join) {
    token.kind = TokenKind::Join;
    const auto role = parse_node_role(*word);
    if (!role) return wrong("join", "agent or master, found " + in_quotes(*word));
    token.node_role = *role;
    const auto uses = fields->integer("uses", 1, kUsesMax);
    if (!uses) return tl::unexpected<Error>(uses.error());
    if (*uses == 0) return wrong("uses", "at least 1");
    token.uses_left = static_cast<std::uint32_t>(*uses);
  } else if (*word == kPingRole) {
    token.kind = TokenKind::Ping;
    token.check = fields->text("check", true, kIdBytesMax).value_or("");
    if (!valid_name(token.check))
      return wrong("check", "the name of the heartbeat check that it may ping");
  } else {
    const auto role = parse_role(*word);
    if (!role) return wrong("role", "viewer, operator or admin, found " + in_quotes(*word));
    token.role = *role;
  }
  if (!join && fields->has("uses")) return wrong("uses", "none: only join tokens are used up");
  if (token.check.empty() && fields->has("check"))
    return wrong("check", "none: only the role ping has one");
  const auto ttl = fields->duration("ttl", join ? kJoinTtlUsual : Duration::zero(),
                                    join ? kJoinTtlMax : kTokenTtlMax);
  if (!ttl) return tl::unexpected<Error>(ttl.error());
  if (*ttl > Duration::zero()) token.expires = after(now, *ttl);
  return token;
}

Result<rpc::CertifyUser> parse_user_certificate(std::string_view body) {
  auto fields = Fields::parse(body, {"csr", "name", "role", "ttl"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  rpc::CertifyUser ask;
  // Of many lines; whoever signs looks at what is in it.
  if (!fields->has("csr") || !fields->at("csr").is_string()) {
    return wrong("csr", "a certificate request in PEM");
  }
  ask.request = fields->at("csr").get<std::string>();
  if (ask.request.size() > kPemBytesMax) {
    return wrong("csr",
                 "a certificate request of at most " + std::to_string(kPemBytesMax) + " bytes");
  }
  auto name = fields->text("name", true, kIdBytesMax);
  if (!name) return tl::unexpected<Error>(name.error());
  if (!valid_name(*name)) {
    return wrong("name", "1 to 63 of a-z, 0-9, - and ., with a letter or digit at both ends");
  }
  ask.name = std::move(*name);
  const auto word = fields->text("role", true, 16);
  if (!word) return tl::unexpected<Error>(word.error());
  const auto role = parse_role(*word);
  if (!role) return wrong("role", "viewer, operator or admin, found " + in_quotes(*word));
  ask.role = *role;
  const auto ttl = fields->duration("ttl", identity::kUserLife, identity::kUserLifeMax);
  if (!ttl) return tl::unexpected<Error>(ttl.error());
  if (*ttl < identity::kUserLifeMin) return wrong("ttl", "a duration of at least 1m");
  ask.life_ms = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(*ttl).count());
  return ask;
}

Result<PutSilence> parse_silence(std::string_view body, const std::string& otherwise, WallTime now,
                                 const alerting::WholeMatch& whole_match) {
  auto fields = Fields::parse(body, {"id", "matchers", "duration", "starts_ms", "ends_ms",
                                     "comment", "downtime", "during"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  PutSilence put;
  auto id = fields->text("id", false, kIdBytesMax);
  auto comment = fields->text("comment", false, kCommentBytesMax);
  if (!id) return tl::unexpected<Error>(id.error());
  if (!comment) return tl::unexpected<Error>(comment.error());
  put.id = id->empty() ? otherwise : *id;
  put.silence.comment = std::move(*comment);
  if (Status ok = read_silence_times(*fields, now, put.silence); !ok)
    return tl::unexpected(ok.error());
  if (!fields->has("matchers") || !fields->at("matchers").is_array() ||
      fields->at("matchers").empty() || fields->at("matchers").size() > kMatchersMax) {
    return wrong("matchers", "a list of 1 to " + std::to_string(kMatchersMax) +
                                 " such as {\"label\": \"alertname\", \"op\": \"==\", \"value\": "
                                 "\"NodeFailed\"}");
  }
  for (const json& one : fields->at("matchers")) {
    auto matcher = parse_matcher(one, whole_match);
    if (!matcher) return tl::unexpected<Error>(matcher.error());
    put.silence.matchers.push_back(std::move(*matcher));
  }
  // Without a regular expression every release has taken such a one.
  const auto is_regex = [](const Matcher& one) { return one.kind == MatchKind::Regex; };
  if (std::ranges::none_of(put.silence.matchers, is_regex)) return put;
  return naming_an_alert(std::move(put), whole_match);
}

Result<PutSilence> naming_an_alert(PutSilence put, const alerting::WholeMatch& whole_match) {
  if (!alerting::names_no_alert(put.silence, whole_match)) return put;
  return fail(Code::InvalidArgument,
              "body: matchers: they match every alert that has none of their labels as well: add "
              "one that does not match the empty text; alertname=~\".+\" silences all");
}

Result<AcknowledgeAlert> parse_acknowledgement(const std::string& id, std::string_view body) {
  auto fields = Fields::parse(body.empty() ? "{}" : body, {"duration", "comment"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  const auto time = fields->duration("duration", std::chrono::hours(1), kSilenceMax);
  if (!time) return tl::unexpected<Error>(time.error());
  auto comment = fields->text("comment", false, kCommentBytesMax);
  if (!comment) return tl::unexpected<Error>(comment.error());
  return AcknowledgeAlert{id.substr(0, kIdBytesMax), *time, std::move(*comment)};
}

Result<NodeName> parse_master(std::string_view body, bool may_be_empty) {
  if (body.empty() && may_be_empty) return NodeName();
  auto fields = Fields::parse(body, {"name"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  if (!fields->has("name") && may_be_empty) return NodeName();
  auto name = fields->text("name", true, 63);
  if (!name) return tl::unexpected<Error>(name.error());
  if (!valid_name(*name)) return wrong("name", "a node's name, found " + in_quotes(*name));
  return std::move(*name);
}

Result<Duration> parse_drain(std::string_view body) {
  if (body.empty()) return kDrainUsual;
  const auto fields = Fields::parse(body, {"deadline"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  return fields->duration("deadline", kDrainUsual, kDrainDeadlineMax);
}

Result<NodeName> parse_switch(std::string_view body) {
  const auto fields = Fields::parse(body, {"node"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  auto name = fields->text("node", true, 63);
  if (name && !valid_name(*name)) return wrong("node", "a node's name, found " + in_quotes(*name));
  return name;
}

Result<RetireNode> parse_retirement(const NodeName& node, std::string_view body, bool is_replaced) {
  const auto fields = is_replaced ? Fields::parse(body, {"by", "deadline"})
                                  : Fields::parse(body.empty() ? "{}" : body, {"deadline"});
  if (!fields) return tl::unexpected(fields.error());
  const auto by = fields->text("by", is_replaced, kIdBytesMax);
  if (!by || (is_replaced && !valid_name(*by))) return wrong("by", "a node's name");
  return fields->duration("deadline", kDrainUsual, kDrainDeadlineMax).map([&](Duration deadline) {
    return RetireNode{node, *by, deadline};
  });
}

Result<std::vector<std::string>> parse_changes(std::string_view body) {
  const auto fields = Fields::parse(body, {"changes"});
  if (!fields) return tl::unexpected(fields.error());
  const json list = fields->has("changes") ? fields->at("changes") : json();
  if (!list.is_array() ||
      !std::all_of(list.begin(), list.end(), [](const json& one) { return one.is_string(); }))
    return wrong("changes", "a list of texts");
  return list.get<std::vector<std::string>>();
}

Result<KeepMasters> parse_kept(std::string_view body) {
  const auto fields = Fields::parse(body, {"count", "after"});
  if (!fields) return tl::unexpected(fields.error());
  const auto count = fields->integer("count", 0, 5);
  if (!count || !fields->has("count"))
    return wrong("count", "3 or 5, or 0 for every node that is set up as one");
  return fields->duration("after", std::chrono::minutes(10), kDrainDeadlineMax)
      .map([&](Duration after) {
        return KeepMasters{{static_cast<std::uint32_t>(*count), after}};
      });
}

Result<SteerRollout> parse_steering(const std::string& name, std::string_view body) {
  constexpr std::array<std::string_view, 4> kOrders{"pause", "resume", "promote", "revert"};
  const auto fields = Fields::parse(body, {"action", "revision", "comment"});
  if (!fields) return tl::unexpected(fields.error());
  const auto* action = std::find(kOrders.begin(), kOrders.end(),
                                 fields->text("action", true, kIdBytesMax).value_or(""));
  if (action == kOrders.end()) return wrong("action", "pause, resume, promote or revert");
  const auto order = static_cast<RolloutOrder>(action - kOrders.begin());
  const auto revision = fields->integer("revision", 0, ~std::uint64_t{0});
  if (!revision || (fields->has("revision") && (*revision == 0 || order != RolloutOrder::Revert)))
    return wrong("revision", "a revision's number, and only with revert");
  return fields->text("comment", false, kCommentBytesMax).map([&](const std::string& comment) {
    return SteerRollout{name, order, *revision, comment};
  });
}

Result<ScaleWorkload> parse_count(const std::string& name, std::string_view body) {
  const auto fields = Fields::parse(body, {"copies"});
  if (!fields) return tl::unexpected(fields.error());
  if (fields->has("copies") && fields->at("copies") == "auto") return ScaleWorkload{name};
  const auto copies = fields->integer("copies", 0, kWorkloadInstancesMax);
  if (!copies || !fields->has("copies"))
    return wrong("copies", "auto, or a number from 0 to " + std::to_string(kWorkloadInstancesMax));
  return ScaleWorkload{name, static_cast<std::uint32_t>(*copies)};
}

Result<std::string> parse_release(std::string_view body) {
  if (body.empty()) return std::string();
  const auto fields = Fields::parse(body, {"comment"});
  if (!fields) return tl::unexpected<Error>(fields.error());
  return fields->text("comment", false, kCommentBytesMax);
}

Result<CommandBody> parse_set(const std::string& name, std::string_view body) {
  const auto fields = Fields::parse(body, {"files", "comment", "canary"});
  Result<PutConfig> put =
      fields.and_then([&](const Fields& all) { return set_of_fields(name, all); });
  if (!put) return tl::unexpected(put.error());
  if (!fields->has("files") || !fields->at("files").is_array())
    return wrong("files", "a list of {name, content}");
  for (const json& item : fields->at("files")) {
    Result<PutFile> file = file_of(item);
    if (!file) return tl::unexpected(file.error());
    put->files.push_back(std::move(*file));
  }
  return check_files(put->files).map([&] { return CommandBody(std::move(*put)); });
}

// No error quotes the body: it has the values.
Result<PutSecret> parse_secrets(std::string_view body) {
  const auto fields = Fields::parse(body, {"secrets"});
  const auto refuse = [] {
    return wrong("secrets",
                 "a list of 1 to 16 {name, content or content_base64}, each with a secret's name");
  };
  if (!fields || !fields->has("secrets") || !fields->at("secrets").is_array()) return refuse();
  std::vector<SecretValue> all;
  for (const json& item : fields->at("secrets")) {
    Result<PutFile> file = file_of(item);
    if (!file || file->mode != 0 || !valid_name(file->name) || all.size() == kSecretsAtOnceMax)
      return refuse();
    if (file->bytes.empty() || file->bytes.size() > kSecretBytesMax)
      return wrong(file->name, "1 byte to 512 KiB");
    all.push_back({file->name, {"", std::make_shared<const std::string>(std::move(file->bytes))}});
  }
  if (all.empty()) return refuse();
  return PutSecret{all.front().name, all.front().value, 0, {all.begin() + 1, all.end()}};
}

Result<CommandBody> parse_revert(const std::string& name, std::string_view body) {
  const auto fields = Fields::parse(body.empty() ? "{}" : body, {"version", "comment", "canary"});
  Result<PutConfig> put =
      fields.and_then([&](const Fields& all) { return set_of_fields(name, all); });
  if (!put) return tl::unexpected(put.error());
  return fields->integer("version", 0, ~std::uint64_t{0}).map([&](std::uint64_t version) {
    put->like = version;
    return CommandBody(std::move(*put));
  });
}

}  // namespace muster::agent
