// Applies the commands for the sessions and key locks of the Consul API.
#include <algorithm>
#include <utility>
#include <vector>

#include "failover/state/applying.h"
#include "failover/state/commands_keys.h"
#include "failover/state/sessions.h"

namespace muster::failover {
namespace {

tl::unexpected<Error> key_precondition_failed(std::string why) {
  return tl::unexpected(Error{Code::Conflict, std::move(why), true});
}

// Clients match on the first two words of this message.
tl::unexpected<Error> no_session(const std::string& id) {
  return fail(Code::NotFound, "invalid session " + in_quotes(id));
}

Status check_acquire(const ClusterState& state, const ChangeKey& c, const KeyRecord& present) {
  if (state.lock_delays.contains(c.key))
    return key_precondition_failed("the key is in its lock delay");
  if (!state.sessions.contains(c.session)) return no_session(c.session);
  if (present.session == c.session) return {};
  if (!present.session.empty()) return key_precondition_failed("another session holds the key");
  if (state.held_keys.entries.size() + state.lock_delays.size() < kLockedKeysMax) return {};
  return fail(Code::Exhausted, std::to_string(kLockedKeysMax) +
                                   " keys are locked, more are not allowed: release some first");
}

// Returns how many keys the session held.
std::size_t end_session(ClusterState& state, std::uint64_t index, const std::string& id) {
  const SessionSpec spec = state.sessions.at(id).spec;
  const std::string first = HeldKeys::entry(id, "");
  std::vector<std::string> keys;
  const auto& held = state.held_keys.entries;
  for (auto it = held.lower_bound(first); it != held.end() && it->first.starts_with(first); ++it)
    keys.push_back(it->first.substr(first.size()));
  for (const std::string& key : keys) {
    if (spec.deletes) {
      drop_key(state, key);
    } else {
      state.held_keys.entries.erase(first + key);
      KeyRecord& record = state.kv[key];
      record.session.clear();
      record.modified = index;
      ++record.version;
    }
    note_key_change(state, index, key, false);
    if (spec.lock_delay > Duration{0})
      state.lock_delays.put(key, {std::min(spec.lock_delay, kLockDelayMax), index});
  }
  state.sessions.erase(id);
  state.sessions_changed = index;
  return keys.size();
}

}  // namespace

Applying::Said Applying::operator()(const ChangeKey& c) {
  if (Status ok = check_key_and_value(c.key, c.value); !ok) return tl::unexpected(ok.error());
  const auto found = state_.kv.find(c.key);
  const bool exists = found != state_.kv.end();
  if (c.verb == KeyVerb::Delete && !exists) return "there was no such key";
  const KeyRecord present = exists ? found->second : KeyRecord{};
  if (c.expected && *c.expected != present.modified)
    return key_precondition_failed("the key is not at the expected index");
  KeyRecord record = present;
  record.value = c.value;
  record.flags = c.flags;
  switch (c.verb) {
    case KeyVerb::Delete:
      drop_key(state_, c.key);
      note_key_change(state_, index_, c.key, false);
      return "deleted at index " + std::to_string(index_);
    case KeyVerb::Set:
      record.lock_index = 0;  // as in Consul, even while the key is held
      break;
    case KeyVerb::Acquire:
      if (Status ok = check_acquire(state_, c, present); !ok) return tl::unexpected(ok.error());
      if (present.session != c.session) ++record.lock_index;
      record.session = c.session;
      break;
    case KeyVerb::Release:
      if (c.session.empty() || present.session != c.session)
        return key_precondition_failed("this session does not hold the key");
      record.session.clear();
      break;
  }
  if (exists && record == present) return "unchanged";
  return write_key(state_, index_, c.key, std::move(record));
}

Applying::Said Applying::operator()(const CreateSession& c) {
  if (!is_session_id(c.id)) return fail(Code::InvalidArgument, "the id of a session is a UUID");
  if (Status ok = check_session_spec(c.spec); !ok) return tl::unexpected(ok.error());
  if (state_.sessions.contains(c.id))
    return fail(Code::Conflict, "session " + c.id + " exists already");
  const auto node = state_.nodes.find(c.spec.node);
  if (node == state_.nodes.end() || node->second.state == NodeState::Left)
    return fail(Code::Conflict, "Missing node registration");
  if (std::string why = why_session_invalid(state_, c.spec); !why.empty())
    return fail(Code::Conflict, std::move(why));
  if (state_.sessions.size() >= kLockSessionsMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kLockSessionsMax) +
                                     " sessions, more are not allowed: destroy some first");
  }
  state_.sessions.put(c.id, {c.spec, index_, index_});
  state_.sessions_changed = index_;
  return "created";
}

Applying::Said Applying::operator()(const RenewSession& c) {
  SessionRecord* const session = state_.sessions.edit(c.id);
  if (session == nullptr) return no_session(c.id);
  session->renewed = index_;
  return "renewed";
}

Applying::Said Applying::operator()(const DestroySession& c) {
  if (!state_.sessions.contains(c.id)) return no_session(c.id);
  end_session(state_, index_, c.id);
  return "destroyed";
}

Applying::Said Applying::operator()(const ExpireSessions& c) {
  std::size_t ended = 0;
  for (const LockDelayExpiry& over : c.lock_delays) {
    const auto found = state_.lock_delays.find(over.key);
    if (found == state_.lock_delays.end() || found->second.index != over.index) continue;
    state_.lock_delays.erase(over.key);
    ++ended;
  }
  for (const SessionExpiry& over : c.sessions) {
    const auto found = state_.sessions.find(over.id);
    if (found == state_.sessions.end()) continue;
    const SessionSpec spec = found->second.spec;
    const std::string reason = over.renewed == found->second.renewed
                                   ? "it was not renewed"
                                   : why_session_invalid(state_, spec);
    if (reason.empty()) continue;
    ++ended;
    if (const std::size_t keys = end_session(state_, index_, over.id); keys > 0) {
      events_.add("session-expired", {"session", over.id},
                  {{"comment", spec.name},
                   {"node", spec.node},
                   {"count", std::to_string(keys)},
                   {"reason", reason}});
    }
  }
  if (ended == 0) return fail(Code::Conflict, "these sessions and lock delays have changed since");
  return std::to_string(ended) + " sessions and lock delays ended";
}

}  // namespace muster::failover
