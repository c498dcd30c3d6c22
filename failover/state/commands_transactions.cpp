// Applies Consul's key/value transactions.
#include <memory>
#include <utility>

#include "base/json_text.h"
#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/consul_entry.h"

namespace muster::failover {
namespace {

using Verb = TransactionVerb;

constexpr std::size_t kErrorListBytesMax = std::size_t{32} << 10;  // further errors are omitted
// Leaves room for one more value in the response.
constexpr std::size_t kResultsBytesMax = kOutcomeBytesMax - 2 * kValueBytesMax;

std::string as_json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

tl::unexpected<Error> operation_failed(std::string why) {
  return tl::unexpected(Error{Code::Conflict, std::move(why), true});
}

KeyRecord without_value(KeyRecord record) {
  record.value = std::make_shared<const std::string>();
  return record;
}

Status add_result(std::string& results, const std::string& key, const KeyRecord& record) {
  if (results.size() > kResultsBytesMax) {
    return operation_failed("the results of a transaction have at most " +
                            size_text(kResultsBytesMax) + ": read these keys through /v1/kv");
  }
  results += results.empty() ? "{\"KV\":" : ",{\"KV\":";
  append_consul_entry(results, key, record);
  results += '}';
  return {};
}

void add_error(std::string& errors, std::size_t operation, std::string_view what) {
  errors += (errors.empty() ? "{\"OpIndex\":" : ",{\"OpIndex\":") + std::to_string(operation) +
            ",\"What\":" + as_json_string(what) + "}";
}

Status run_check(const KeyOperation& operation, const KeyRecord* record, std::string& results) {
  const std::string key = as_json_string(operation.key);
  if (operation.verb == Verb::CheckNotExists)
    return record == nullptr ? Status() : operation_failed("key " + key + " exists");
  const bool of_index = operation.verb == Verb::CheckIndex;
  const std::string what = of_index ? "index" : "session";
  if (record == nullptr)
    return operation_failed("failed to check " + what + ", key " + key + " doesn't exist");
  const std::string found =
      of_index ? std::to_string(record->modified) : as_json_string(record->session);
  const std::string wanted =
      of_index ? std::to_string(operation.index) : as_json_string(operation.session);
  if (found == wanted) return add_result(results, operation.key, without_value(*record));
  return operation_failed("failed " + what + " check for key " + key + ", current " +
                          (of_index ? "modify index " : "session ") + found + " != " + wanted);
}

Status run_read(const ClusterState& state, const KeyOperation& operation, std::string& results) {
  const std::string& key = operation.key;
  if (operation.verb == Verb::GetTree) {
    for (auto at = state.kv.lower_bound(key); at != state.kv.end() && at->first.starts_with(key);
         ++at) {
      if (Status added = add_result(results, at->first, at->second); !added) return added;
    }
    return {};
  }
  const auto found = state.kv.find(key);
  const KeyRecord* record = found == state.kv.end() ? nullptr : &found->second;
  if (operation.verb != Verb::Get && operation.verb != Verb::GetOrEmpty)
    return run_check(operation, record, results);
  if (record != nullptr) return add_result(results, key, *record);
  if (operation.verb == Verb::GetOrEmpty) return add_result(results, key, without_value({}));
  return operation_failed("key " + as_json_string(key) + " doesn't exist");
}

// Returns nothing unless the operation changes a single key.
std::optional<ChangeKey> change_for(const KeyOperation& operation) {
  const auto change = [&](KeyVerb verb, std::optional<std::uint64_t> expected = {}) {
    return ChangeKey{verb,     operation.key,    operation.value, operation.flags,
                     expected, operation.session};
  };
  switch (operation.verb) {
    case Verb::Set: return change(KeyVerb::Set);
    case Verb::CompareAndSet: return change(KeyVerb::Set, operation.index);
    case Verb::Lock: return change(KeyVerb::Acquire);
    case Verb::Unlock: return change(KeyVerb::Release);
    case Verb::Delete: return change(KeyVerb::Delete);
    case Verb::CompareAndDelete: return change(KeyVerb::Delete, operation.index);
    default: return std::nullopt;
  }
}

// Clients match on these messages.
std::string why_refused(const ChangeKey& change, const ClusterState& state) {
  const std::string key = "key " + as_json_string(change.key);
  switch (change.verb) {
    case KeyVerb::Set: return "failed to set " + key + ", index is stale";
    case KeyVerb::Delete: return "failed to delete " + key + ", index is stale";
    case KeyVerb::Release:
      return "failed to unlock " + key + ", lock isn't held, or is held by another session";
    case KeyVerb::Acquire: break;
  }
  const bool is_delayed = state.lock_delays.contains(change.key);
  return "failed to lock " + key + (is_delayed ? " due to lock delay" : ", lock is already held");
}

// Appends to `results`. With Error::precondition_failed, the error has Consul's text.
Status run_operation(Applying& applying, const KeyOperation& operation, std::string& results) {
  const ClusterState& state = applying.state();
  if (operation.verb == Verb::DeleteTree) {
    const Result<std::string> said = applying(DeletePrefix{operation.key});
    return said || said.error().code == Code::NotFound ? Status() : tl::unexpected(said.error());
  }
  if (operation.key.empty()) return operation_failed("Must provide key");
  const std::optional<ChangeKey> change = change_for(operation);
  if (!change) return run_read(state, operation, results);
  const bool needs_session = change->verb == KeyVerb::Acquire || change->verb == KeyVerb::Release;
  if (needs_session && change->session.empty()) return operation_failed("missing session");
  if (const Result<std::string> said = applying(*change); !said) {
    return operation_failed(said.error().precondition_failed ? why_refused(*change, state)
                                                             : said.error().text);
  }
  if (change->verb == KeyVerb::Delete) return {};
  return add_result(results, change->key, without_value(state.kv.at(change->key)));
}

}  // namespace

Applying::Said Applying::operator()(const KeyTransaction& c) {
  const ClusterState before = state_;
  std::string results;
  std::string errors;
  // As in Consul, lock delays are tested first, and are then the only errors.
  for (std::size_t i = 0; i < c.operations.size() && errors.size() < kErrorListBytesMax; ++i) {
    const KeyOperation& one = c.operations[i];
    if (one.verb == Verb::Lock && before.lock_delays.contains(one.key))
      add_error(errors, i,
                why_refused({KeyVerb::Acquire, one.key, one.value, 0, {}, one.session}, before));
  }
  if (!errors.empty()) return operation_failed("[" + errors + "]");
  for (std::size_t i = 0; i < c.operations.size() && errors.size() < kErrorListBytesMax; ++i) {
    Status done = run_operation(*this, c.operations[i], results);
    const bool deletes_too_many = before.kv.size() > state_.kv.size() + kDeletedAtOnceMax;
    if (deletes_too_many) {
      done = operation_failed("a transaction deletes at most " + std::to_string(kDeletedAtOnceMax) +
                              " keys");
    }
    if (done) continue;
    add_error(errors, i, done.error().text);
    if (deletes_too_many || done.error().code == Code::Exhausted) break;
  }
  if (errors.empty()) return "[" + results + "]";
  state_ = before;
  return operation_failed("[" + errors + "]");
}

}  // namespace muster::failover
