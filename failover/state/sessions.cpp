#include "failover/state/sessions.h"

#include "base/problem.h"
#include "failover/state/applying.h"

namespace muster::failover {
namespace {

std::string why_session_check_fails(const ClusterState& state, const NodeName& node,
                                    const std::string& id) {
  bool exists = false;
  bool fails = false;
  if (id == kNodeAliveCheck) {
    const auto record = state.nodes.find(node);
    exists = record != state.nodes.end();
    fails = exists && record->second.state != NodeState::Alive;
  } else {
    auto check = state.checks.find(registered_check_name(node, id));
    if (check == state.checks.end()) check = state.checks.find(id);
    exists = check != state.checks.end();
    fails = exists && ends_sessions(check->second);
  }
  if (!exists) return "Missing check '" + id + "' registration";
  return fails ? "Check '" + id + "' is in critical state" : "";
}

}  // namespace

bool is_session_id(std::string_view text) {
  if (text.size() != 36) return false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool dash = at == 8 || at == 13 || at == 18 || at == 23;
    if (dash ? c != '-' : !((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) return false;
  }
  return true;
}

bool ends_sessions(const CheckRecord& check) {
  if (check.has_result()) return check.state == CheckState::Failing;
  return check.spec.registered && check.spec.registered->initial == Health::Critical;
}

Status check_session_spec(const SessionSpec& spec) {
  if (!valid_name(spec.node)) return fail(Code::InvalidArgument, "Missing node registration");
  if (Status ok = check_comment("the session's name", spec.name, kSessionTextBytesMax); !ok)
    return ok;
  if (Status ok = check_comment("the session's TTL", spec.ttl_text, kIdBytesMax); !ok) return ok;
  if (spec.ttl != Duration{0} && (spec.ttl < kSessionTtlMin || spec.ttl > kSessionTtlMax)) {
    // Clients match on the first three words of this message.
    return fail(Code::InvalidArgument,
                "Invalid Session TTL '" + spec.ttl_text + "': it lasts from 10s to 24h");
  }
  if (spec.lock_delay < Duration{0})
    return fail(Code::InvalidArgument, "the lock delay is negative");
  for (const auto* checks : {&spec.node_checks, &spec.service_checks}) {
    if (checks->size() > kSessionChecksMax) {
      return fail(Code::InvalidArgument, "a session has at most " +
                                             std::to_string(kSessionChecksMax) +
                                             " node checks, and as many service checks");
    }
    for (const std::string& id : *checks) {
      if (Status ok = check_text("the id of a check", id, kSessionTextBytesMax); !ok) return ok;
    }
  }
  return {};
}

std::string why_session_invalid(const ClusterState& state, const SessionSpec& spec,
                                bool ignores_node_failure) {
  const auto node = state.nodes.find(spec.node);
  const bool is_failure_ignored =
      ignores_node_failure && node != state.nodes.end() && node->second.state == NodeState::Failed;
  for (const auto* checks : {&spec.node_checks, &spec.service_checks}) {
    for (const std::string& id : *checks) {
      if (id == kNodeAliveCheck && is_failure_ignored) continue;
      if (std::string why = why_session_check_fails(state, spec.node, id); !why.empty()) return why;
    }
  }
  const bool gone = node == state.nodes.end() || node->second.state == NodeState::Left;
  return gone && spec.ttl == Duration{0} ? "Missing node registration" : "";
}

}  // namespace muster::failover
