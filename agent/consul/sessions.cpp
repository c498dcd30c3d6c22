#include "agent/consul/sessions.h"

#include <algorithm>
#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/consul/reads.h"
#include "agent/consul/state_read.h"
#include "api/consul_views.h"
#include "api/json.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "failover/state/sessions.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr Duration kDefaultLockDelay = std::chrono::seconds(15);

// Reads the fields of a JSON object case-insensitively. status() has the first error.
class SessionFields {
 public:
  explicit SessionFields(const json& object) {
    for (const auto& item : object.items()) fields_[lower_case(item.key())] = &item.value();
  }

  [[nodiscard]] bool has(const char* name) const { return fields_.contains(lower_case(name)); }
  [[nodiscard]] const Status& status() const { return status_; }

  std::string text(const char* name) {
    const json* value = find(name);
    if (value != nullptr && !value->is_string()) wrong(name, "a string");
    return value != nullptr && value->is_string() ? value->get<std::string>() : "";
  }

  // Each item is a string, or an object with an ID.
  std::vector<std::string> check_ids(const char* name) {
    std::vector<std::string> ids;
    const json* list = find(name);
    if (list != nullptr && !list->is_array()) wrong(name, "a list");
    if (list == nullptr || !list->is_array()) return ids;
    for (const json& item : *list) {
      const json* id = item.is_object() ? SessionFields(item).find("ID") : &item;
      if (id == nullptr || !id->is_string()) {
        wrong(name, "the ids of checks");
      } else {
        ids.push_back(id->get<std::string>());
      }
    }
    return ids;
  }

  // A number means nanoseconds, but a number below 1000 means seconds.
  Duration lock_delay() {
    const json* value = find("LockDelay");
    if (value == nullptr) return kDefaultLockDelay;
    const bool number = value->is_number() && value->get<double>() < 1e18;
    const auto delay =
        number ? Duration(static_cast<Duration::rep>(std::max(0.0, value->get<double>())))
               : parse_go_duration(text("LockDelay"));
    if (!delay) wrong("LockDelay", "a duration, such as 15s");
    const Duration given = std::max(Duration{0}, delay.value_or(Duration{0}));
    return given.count() < 1000 ? std::chrono::seconds(given.count()) : given;
  }

 private:
  [[nodiscard]] const json* find(const char* name) const {
    const auto found = fields_.find(lower_case(name));
    return found == fields_.end() || found->second->is_null() ? nullptr : found->second;
  }
  void wrong(const char* name, const char* expected) {
    if (!status_) return;
    status_ = fail(Code::InvalidArgument,
                   std::string("Request decode failed: ") + name + ": expected " + expected);
  }

  std::map<std::string, const json*> fields_;
  Status status_;
};

// Returns the session ID in the path. On nullopt, an error response has already been sent.
std::optional<std::string> session_id_of(ConsulCall& call) {
  std::string id = lower_case(call.name);
  if (failover::is_session_id(id)) return id;
  call.answer(id.empty() ? consul_refusal(400, "Missing session")
                         : consul_refusal(500, "invalid session: its id must be a UUID"));
  return std::nullopt;
}

void answer_with_sessions(const ConsulCallPtr& call, std::string query) {
  answer_from_state(call,
                    {std::string(kConsulSessionsPath), std::move(query), {Topic::Sessions, ""}});
}

}  // namespace

Result<SessionSpec> parse_consul_session(std::string_view body, const NodeName& node) {
  const json object = body.empty() ? json::object() : read_json(body);
  if (!object.is_object() && !object.is_null())
    return fail(Code::InvalidArgument, "Request decode failed: expected a JSON object");
  SessionFields fields(object);
  SessionSpec spec{.name = fields.text("Name"),
                   .node = fields.text("Node"),
                   .ttl_text = fields.text("TTL"),
                   .lock_delay = fields.lock_delay(),
                   .node_checks = fields.check_ids("NodeChecks"),
                   .service_checks = fields.check_ids("ServiceChecks")};
  if (spec.node.empty()) spec.node = node;
  // As in Consul, the older field Checks adds to the default, and removes it only if it is empty.
  std::vector<std::string> more_checks = fields.check_ids("Checks");
  if (!fields.has("NodeChecks") && !(fields.has("Checks") && more_checks.empty()))
    spec.node_checks = {std::string(kNodeAliveCheck)};
  for (std::string& id : more_checks) {
    if (std::ranges::count(spec.node_checks, id) == 0) spec.node_checks.push_back(std::move(id));
    if (spec.node_checks.size() > kSessionChecksMax) break;  // the list is rejected below
  }
  const std::string behavior = fields.text("Behavior");
  if (!fields.status()) return tl::unexpected(fields.status().error());
  spec.deletes = behavior == "delete";
  if (!behavior.empty() && !spec.deletes && behavior != "release")
    return fail(Code::Conflict,
                "Invalid Behavior " + in_quotes(behavior) + ": write release or delete");
  const auto ttl = spec.ttl_text.empty() ? Duration{0} : parse_go_duration(spec.ttl_text);
  if (!ttl) return fail(Code::Conflict, "Session TTL " + ttl.error().text);
  spec.ttl = *ttl;
  if (const Status ok = failover::check_session_spec(spec); !ok)
    return fail(Code::Conflict, ok.error().text);
  return spec;
}

void consul_create_session(const ConsulCallPtr& call) {
  auto spec = parse_consul_session(call->body, call->view().self.name);
  if (!spec) return call->answer(consul_error(spec.error()));
  std::string id = call->id;
  for (const std::size_t dash : {8U, 13U, 18U, 23U}) id.insert(dash, "-");
  call->subject = "session " + id;
  call->propose(CreateSession{id, std::move(*spec)}, [call, id](const Result<Outcome>& done) {
    call->answer(done ? ok_json({{"ID", id}}) : consul_error(done.error()));
  });
}

void consul_renew_session(const ConsulCallPtr& call) {
  const auto id = session_id_of(*call);
  if (!id) return;
  const ApiResponse ended = consul_refusal(404, "Session id '" + *id + "' not found");
  call->propose(RenewSession{*id}, [call, id = *id, ended](const Result<Outcome>& done) {
    if (!done)
      return call->answer(done.error().code == Code::NotFound ? ended : consul_error(done.error()));
    call->read(std::string(kConsulSessionsPath), "id=" + id, [call, ended](ApiResponse found) {
      if (found.status != 200) return call->answer(consul_error(found));
      call->answer(read_json(found.body).empty() ? ended
                                                 : ApiResponse{.body = std::move(found.body)});
    });
  });
}

void consul_destroy_session(const ConsulCallPtr& call) {
  const auto id = session_id_of(*call);
  if (!id) return;
  call->propose(DestroySession{*id}, [call](const Result<Outcome>& done) {
    const bool gone = done || done.error().code == Code::NotFound;
    call->answer(gone ? ApiResponse{.body = "true"} : consul_error(done.error()));
  });
}

void consul_get_session(const ConsulCallPtr& call) {
  if (const auto id = session_id_of(*call)) answer_with_sessions(call, "id=" + *id);
}

void consul_get_node_sessions(const ConsulCallPtr& call) {
  if (call->name.empty()) return call->answer(consul_refusal(400, "Missing node name"));
  if (call->name.size() > kSessionTextBytesMax)
    return call->answer(consul_refusal(400, "the name of the node is too long"));
  answer_with_sessions(call, "node=" + percent_encoded(call->name));
}

void consul_get_sessions(const ConsulCallPtr& call) { answer_with_sessions(call, ""); }

}  // namespace muster::agent
