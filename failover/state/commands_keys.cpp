#include "failover/state/commands_keys.h"

#include <utility>

#include "base/problem.h"
#include "failover/state/applying.h"

namespace muster::failover {
namespace {

std::uint64_t size_of(const std::string& key, const KeyRecord& record) {
  return key.size() + record.value->size();
}

// Compare-and-set: `modified` is 0 when there is no such key.
Status check_expected(const Applying& by, const std::string& key, std::uint64_t modified,
                      const std::optional<std::uint64_t>& expected) {
  if (!expected || *expected == modified) return {};
  const std::string present =
      modified == 0 ? " is not there" : " was last written at index " + std::to_string(modified);
  return fail(Code::Conflict, "the key " + by.quoted(key) + present + ", not " +
                                  (*expected == 0 ? "absent" : "at " + std::to_string(*expected)) +
                                  ": read it and decide again");
}

Status check_lease(const GrantLease& c) {
  if (Status ok = check_text("the lease's name", c.name, kIdBytesMax); !ok) return ok;
  if (Status ok = check_text("the holder", c.holder, kIdBytesMax); !ok) return ok;
  if (c.ttl_ms >= kLeaseTtlMsMin && c.ttl_ms <= kLeaseTtlMsMax) return {};
  return fail(Code::InvalidArgument, "a lease lasts " + std::to_string(kLeaseTtlMsMin) + " to " +
                                         std::to_string(kLeaseTtlMsMax) + " ms, not " +
                                         std::to_string(c.ttl_ms));
}

// Returns the lease if `holder` has it under this token.
Result<LeaseRecord> held_lease(const Applying& applying, const std::string& name,
                               const std::string& holder, std::uint64_t token) {
  const ClusterState& state = applying.state();
  const auto found = state.leases.find(name);
  if (found == state.leases.end()) {
    return fail(Code::NotFound, "nobody holds the lease " + applying.quoted(name) +
                                    ": it expired or was released, ask for it again");
  }
  if (found->second.holder == holder && found->second.token == token) return found->second;
  return fail(Code::Conflict, "the lease " + applying.quoted(name) + " is held by " +
                                  applying.quoted(found->second.holder) +
                                  " under another token: stop what it is for");
}

}  // namespace

void note_key_change(ClusterState& state, std::uint64_t index, std::string key, bool prefix) {
  state.kv_changes.push_back({.index = index, .key = std::move(key), .prefix = prefix});
  while (state.kv_changes.size() > kKeyChangesMax) {
    state.kv_changes_from = state.kv_changes.front().index;
    state.kv_changes.pop_front();
  }
}

void drop_key(ClusterState& state, const std::string& key) {
  const KeyRecord& record = state.kv.at(key);
  if (!record.session.empty()) state.held_keys.entries.erase(HeldKeys::entry(record.session, key));
  state.kv_bytes -= size_of(key, record);
  state.kv.erase(key);
}

Result<std::string> write_key(ClusterState& state, std::uint64_t index, const std::string& key,
                              KeyRecord record) {
  const auto found = state.kv.find(key);
  const bool fresh = found == state.kv.end();
  if (fresh && state.kv.size() >= kKeysMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kKeysMax) +
                                     " keys, more are not allowed: delete some first");
  }
  const std::uint64_t before = fresh ? 0 : size_of(key, found->second);
  const std::uint64_t bytes = state.kv_bytes - before + size_of(key, record);
  if (bytes > kKeyValueBytesMax) {
    return fail(Code::Exhausted, "keys and values would take " + std::to_string(bytes) +
                                     " bytes, at most " + std::to_string(kKeyValueBytesMax) +
                                     " are allowed: delete some first");
  }
  if (!fresh && !found->second.session.empty())
    state.held_keys.entries.erase(HeldKeys::entry(found->second.session, key));
  if (!record.session.empty())
    state.held_keys.entries.put(HeldKeys::entry(record.session, key), true);
  record.created = fresh ? index : found->second.created;
  record.modified = index;
  record.version = fresh ? 1 : found->second.version + 1;
  state.kv_bytes = bytes;
  state.kv.put(key, std::move(record));
  note_key_change(state, index, key, false);
  return "put at index " + std::to_string(index);
}

Status check_key_and_value(const std::string& key, const Blob& value) {
  if (Status ok = check_text("the key", key, kKeyBytesMax); !ok) return ok;
  if (value->size() <= kValueBytesMax) return {};
  return fail(Code::InvalidArgument, "the value has " + std::to_string(value->size()) +
                                         " bytes, at most " + std::to_string(kValueBytesMax) +
                                         " are allowed: keep it elsewhere and its address here");
}

Applying::Said Applying::operator()(const PutKey& c) {
  if (Status ok = check_key_and_value(c.key, c.value); !ok) return tl::unexpected(ok.error());
  const auto found = state_.kv.find(c.key);
  KeyRecord record = found == state_.kv.end() ? KeyRecord{} : found->second;
  if (Status ok = check_expected(*this, c.key, record.modified, c.expected); !ok) {
    return tl::unexpected(ok.error());
  }
  // The key gets a new index in any case, so that a compare-and-set has one winner.
  already_done_ = record.value != nullptr && *record.value == *c.value && found != state_.kv.end();
  record.value = c.value;
  return write_key(state_, index_, c.key, std::move(record));
}

Applying::Said Applying::operator()(const DeleteKey& c) {
  const auto found = state_.kv.find(c.key);
  const std::uint64_t modified = found == state_.kv.end() ? 0 : found->second.modified;
  if (Status ok = check_expected(*this, c.key, modified, c.expected); !ok) {
    return tl::unexpected(ok.error());
  }
  if (modified == 0) {
    return fail(Code::NotFound, "there is no key " + quoted(c.key));
  }
  drop_key(state_, c.key);
  note_key_change(state_, index_, c.key, false);
  return "deleted at index " + std::to_string(index_);
}

Applying::Said Applying::operator()(const DeletePrefix& c) {
  if (Status ok = check_comment("the prefix", c.prefix, kKeyBytesMax); !ok) {
    return tl::unexpected(ok.error());
  }
  const std::size_t most =
      interim::has_new_deletion_limit(version_) ? kDeletedAtOnceMax : kDeletedAtOnceMaxBefore4;
  std::vector<std::string> keys;
  for (auto it = state_.kv.lower_bound(c.prefix); it != state_.kv.end(); ++it) {
    if (!it->first.starts_with(c.prefix)) break;
    if (keys.size() == most) {
      return fail(Code::Exhausted, "more than " + std::to_string(most) + " keys begin with " +
                                       quoted(c.prefix) + ": delete them by longer prefixes");
    }
    keys.push_back(it->first);
  }
  if (keys.empty()) {
    return fail(Code::NotFound, "no key begins with " + quoted(c.prefix));
  }
  for (const std::string& key : keys) drop_key(state_, key);
  note_key_change(state_, index_, c.prefix, true);
  return std::to_string(keys.size()) + " keys deleted at index " + std::to_string(index_);
}

Applying::Said Applying::operator()(const GrantLease& c) {
  if (Status ok = check_lease(c); !ok) return tl::unexpected(ok.error());
  const auto found = state_.leases.find(c.name);
  const bool fresh = found == state_.leases.end();
  if (!fresh && found->second.holder != c.holder) {
    return fail(Code::Conflict, "the lease " + quoted(c.name) + " is held by " +
                                    quoted(found->second.holder) +
                                    ": wait until it is released or expires");
  }
  if (fresh && state_.leases.size() >= kLeasesMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kLeasesMax) +
                                     " leases, more are not allowed: release some first");
  }
  token_ = state_.next_token++;
  state_.leases.put(c.name, {.holder = c.holder,
                             .token = token_,
                             .ttl_ms = c.ttl_ms,
                             .granted_at = at_,
                             .renewed = index_});
  return "granted with token " + std::to_string(token_);
}

Applying::Said Applying::operator()(const RenewLease& c) {
  Result<LeaseRecord> lease = held_lease(*this, c.name, c.holder, c.token);
  if (!lease) return tl::unexpected(lease.error());
  lease->renewed = index_;
  token_ = lease->token;
  state_.leases.put(c.name, *lease);
  return "renewed for " + std::to_string(lease->ttl_ms) + " ms";
}

Applying::Said Applying::operator()(const ReleaseLease& c) {
  const Result<LeaseRecord> lease = held_lease(*this, c.name, c.holder, c.token);
  if (!lease) return tl::unexpected(lease.error());
  state_.leases.erase(c.name);
  return "released";
}

Applying::Said Applying::operator()(const ExpireLease& c) {
  const auto found = state_.leases.find(c.name);
  if (found == state_.leases.end() || found->second.token != c.token ||
      found->second.renewed != c.renewed) {
    return fail(Code::Conflict, "the lease " + quoted(c.name) + " has changed since");
  }
  const std::string holder = found->second.holder;
  const std::string ttl = std::to_string(found->second.ttl_ms);
  state_.leases.erase(c.name);
  const std::string lease = quoted(c.name);
  const std::string quoted_holder = quoted(holder);
  const EventWriter::Fields frozen{{"lease", lease}, {"holder", quoted_holder}, {"ttl_ms", ttl}};
  const EventWriter::Fields typed{{"holder", holder}, {"ttl_ms", ttl}};
  events_.add("lease-expired", {"lease", c.name}, events_.is_typed() ? typed : frozen);
  return EventWriter::answer("lease-expired", {"lease", c.name}, frozen);
}

}  // namespace muster::failover
