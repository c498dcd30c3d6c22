#include "agent/consul/kv.h"

#include <limits>
#include <memory>
#include <utility>

#include "agent/consul/reads.h"
#include "agent/consul/state_read.h"
#include "api/consul_views.h"
#include "api/writes.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

// Responds with an error to an invalid key or prefix, so that it is never forwarded.
bool accepts_key(ConsulCall& call, bool may_be_empty) {
  if (call.name.empty() && !may_be_empty) {
    call.answer(consul_refusal(400, "Missing key name"));
    return false;
  }
  const Status valid = call.name.empty() ? Status() : check_key(call.name);
  if (!valid) call.answer(consul_error(valid.error()));
  return valid.has_value();
}

// Builds the command from the parameters that writes and deletes share.
Result<ChangeKey> key_change_of(ConsulCall& call, KeyVerb verb) {
  constexpr auto kAny = std::numeric_limits<std::uint64_t>::max();
  ChangeKey change{verb, call.name, std::make_shared<const std::string>(std::move(call.body))};
  const auto flags = call.query.number("flags", 0, kAny);
  if (!flags) return tl::unexpected(flags.error());
  change.flags = *flags;
  const auto expected = call.query.number("cas", 0, kAny);
  if (!expected) return tl::unexpected(expected.error());
  if (call.query.has("cas")) change.expected = *expected;
  return change;
}

void propose_key_change(const ConsulCallPtr& call, Result<ChangeKey> change) {
  if (!change) return call->answer(consul_error(change.error()));
  call->propose(std::move(*change), [call](const Result<Outcome>& done) {
    if (!done && !done.error().precondition_failed) return call->answer(consul_error(done.error()));
    call->subject = done ? "" : "answered false: " + done.error().text;
    call->answer({.body = done ? "true" : "false"});
  });
}

}  // namespace

void consul_get_keys(const ConsulCallPtr& call) {
  const Query& query = call->query;
  const bool lists = query.has("keys") || query.has("recurse");
  if (!accepts_key(*call, lists)) return;
  ConsulStateRead read{std::string(kConsulKeysPath), "", {Topic::Keys, call->name, !lists}};
  if (!lists) {
    read.path += "/" + percent_encoded(call->name);
    read.query = query.has("raw") ? "raw" : "";
    return answer_from_state(call, std::move(read));
  }
  read.query = "prefix=" + percent_encoded(call->name);
  read.empty_is_absent = !query.has("keys") || !call->name.empty();
  if (query.has("keys")) {
    // Consul accepts the misspelling too.
    const std::string separator = query.text(query.has("separator") ? "separator" : "seperator");
    if (separator.size() > kKeyBytesMax)
      return call->answer(consul_refusal(400, "the separator is longer than any key"));
    read.query += "&keys&separator=" + percent_encoded(separator);
  }
  answer_from_state(call, std::move(read));
}

void consul_put_key(const ConsulCallPtr& call) {
  if (!accepts_key(*call, false)) return;
  const bool acquires = call->query.has("acquire");
  const bool releases = call->query.has("release");
  if ((acquires && releases) || (call->query.has("cas") && (acquires || releases)))
    return call->answer(
        consul_refusal(400, "Conflicting flags: use one of cas, acquire and release"));
  const KeyVerb verb = acquires ? KeyVerb::Acquire : releases ? KeyVerb::Release : KeyVerb::Set;
  Result<ChangeKey> change = key_change_of(*call, verb);
  if (change && verb != KeyVerb::Set) {
    change->session = lower_case(call->query.text(acquires ? "acquire" : "release"));
    if (change->session.empty() || change->session.size() > kIdBytesMax)
      return call->answer(consul_refusal(500, "invalid session: expected the id of a session"));
  }
  propose_key_change(call, std::move(change));
}

void consul_delete_keys(const ConsulCallPtr& call) {
  const bool recurses = call->query.has("recurse");
  if (recurses && call->query.has("cas"))
    return call->answer(consul_refusal(400, "Conflicting flags: use one of cas and recurse"));
  if (recurses && call->name.empty() && !call->query.has("all"))
    return call->answer(
        consul_refusal(400, "an empty prefix would delete every key: confirm that with ?all"));
  if (!accepts_key(*call, recurses)) return;
  call->body.clear();
  if (!recurses) return propose_key_change(call, key_change_of(*call, KeyVerb::Delete));
  call->propose(DeletePrefix{call->name}, [call](const Result<Outcome>& done) {
    const bool gone = done || done.error().code == Code::NotFound;
    call->answer(gone ? ApiResponse{.body = "true"} : consul_error(done.error()));
  });
}

}  // namespace muster::agent
