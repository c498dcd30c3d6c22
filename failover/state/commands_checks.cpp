// Applies the commands for checks.
#include "failover/state/commands_checks.h"

#include <algorithm>
#include <utility>

#include "base/quantity.h"
#include "failover/state/applying.h"
#include "failover/state/check_relations.h"
#include "failover/state/commands_silences.h"
#include "failover/state/limits.h"

namespace muster::failover {
namespace {

constexpr std::size_t kNodeEventsMax = 10;  // per change of a check

tl::unexpected<Error> no_check(const std::string& name) {
  return fail(Code::NotFound,
              "no check is called " + in_quotes(name) + ": `muster checks` lists them");
}

std::string event_kind(CheckState state) { return "check-" + std::string(to_text(state)); }

CheckChange without_times(CheckChange change) {
  change.began_at = change.seen_at = {};
  for (CheckVote& vote : change.votes) vote.failing_since = vote.seen_at = {};
  return change;
}

void change_check(Applying& applying, CheckRecord& record, const CheckChange& change) {
  const EventSubject subject{"check", change.name};
  if (change.past_from != WallTime{}) {
    if (change.state == CheckState::Failing)
      applying.events().add("check-outage", subject,
                            {{"duration", duration_text(std::chrono::round<std::chrono::seconds>(
                                              change.seen_at - change.past_from))}});
    return apply_change(record, change, applying.at());
  }
  // A new check that passes gets no event, because thousands may be applied at once.
  const CheckState before = record.has_result() ? record.state : CheckState::Passing;
  const bool per_node = is_per_node(record.spec);
  if (change.state != before) {
    std::vector<std::string> grounds;
    for (const CheckVote& vote : change.votes) {
      if (grounds.size() == kCheckersMax) break;
      grounds.push_back(vote.node + ": " + std::string(to_text(vote.state)) + ": " + vote.message);
    }
    applying.events().add(event_kind(change.state), subject, {{"reason", change.reason}},
                          std::move(grounds));
  }
  std::size_t events = 0;
  const auto add = [&](const std::string& key, const NodeName& node, const std::string& reason) {
    if (per_node && ++events <= kNodeEventsMax)
      applying.events().add(key, subject, {{"node", node}, {"reason", reason}});
  };
  const bool only_nodes = change.state == before;
  for (const CheckVote& vote : change.votes) {
    const CheckVote* old = vote_of(record.votes, vote.node);
    if (only_nodes && !vote.absent && (old == nullptr || old->state != vote.state))
      add(event_kind(vote.state) + ".node", vote.node, vote.message);
    if (!vote.action.empty() && (old == nullptr || old->action != vote.action))
      add("check-action", vote.node, vote.action);
  }
  for (const CheckVote& old : record.votes) {
    if (only_nodes && !old.absent && vote_of(change.votes, old.node) == nullptr)
      add("check-passing.node", old.node, "");
  }
  // The state must be the same on masters that do not know the newer members.
  const std::uint32_t version = applying.state().version;
  apply_change(record, version >= kRelease0_12 ? change : without_times(change), applying.at());
  if (version < kRelease0_11) record.outages.clear();
}

}  // namespace

Applying::Said Applying::operator()(const PutCheck& c) {
  if (c.spec.depends_on.empty() && c.spec.public_name.empty()) return put_check(c.spec);
  const ClusterState before = state_;
  Said said = put_check(c.spec);
  std::set<std::string_view> validated;
  Status ok = said ? check_dependencies_of(before, state_, c.spec.name, validated) : Status();
  if (ok && !c.spec.public_name.empty()) ok = check_public_names(state_);
  if (ok) return said;
  state_ = before;
  return tl::unexpected(ok.error());
}

Applying::Said Applying::put_check(const CheckSpec& spec) {
  const auto known = state_.checks.find(spec.name);
  const bool is_new = known == state_.checks.end();
  if (!is_new && known->second.spec == spec)
    return unchanged("check " + spec.name + " is unchanged");
  if (spec.registered) return register_check(*this, spec);
  if (is_new && state_.checks.size() >= kClusterChecksMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kClusterChecksMax) +
                                     " checks, which is the limit: delete one first");
  }
  for (const std::string& secret : secrets_of(spec.probe)) {
    if (state_.secrets.contains(secret)) continue;
    return fail(Code::Conflict, "check " + spec.name + " uses the secret " + secret +
                                    ", which does not exist: create it with `muster secret put`");
  }
  store_check(*this, spec);
  if (spec.workload.empty())
    events_.add(is_new ? "check-applied" : "check-applied.changed", {"check", spec.name});
  return "check " + spec.name + (is_new ? " is created" : " is updated");
}

void store_check(Applying& applying, const CheckSpec& spec) {
  ClusterState& state = applying.state();
  const bool is_new = !state.checks.contains(spec.name);
  CheckRecord& record = state.checks[spec.name];
  state.registered_bytes += listed_bytes(spec) - listed_bytes(record.spec);
  // A check that becomes a heartbeat check is reset, because no node would correct its old state.
  const bool becomes_heartbeat = is_pinged(spec) && !is_pinged(record.spec);
  const bool is_rescheduled =
      options_of(spec.probe).schedule != options_of(record.spec.probe).schedule ||
      options_of(spec.probe).time_zone != options_of(record.spec.probe).time_zone;
  if (becomes_heartbeat) record = {};
  if (is_new || becomes_heartbeat) record.since = applying.at();
  if (!is_pinged(spec)) record.pinged_at = record.started_at = {};
  record.job_failed = record.job_failed && is_pinged(spec);
  // Other changes keep `applied_at`. Otherwise each change would postpone the failure of a
  // heartbeat check that was never pinged.
  if (becomes_heartbeat || is_rescheduled || !is_pinged(spec)) record.applied_at = applying.at();
  record.spec = spec;
  record.version = applying.index();
  if (is_new || becomes_heartbeat) plan_downtime(state, "check", spec.name, applying.at());
}

void erase_check(ClusterState& state, const std::string& name) {
  state.registered_bytes -= listed_bytes(state.checks.at(name).spec);
  state.checks.erase(name);
}

Applying::Said Applying::operator()(const DeleteCheck& c) {
  // Nothing can depend on the check of an endpoint or of a registered service.
  if (state_.version < kRelease0_11 || !valid_name(c.name)) return delete_check(c.name);
  const ClusterState before = state_;
  Said said = delete_check(c.name);
  const Status ok = check_dependencies_exist(before, state_);
  if (ok) return said;
  state_ = before;
  return tl::unexpected(ok.error());
}

Applying::Said Applying::delete_check(const std::string& name) {
  const auto record = state_.checks.find(name);
  if (record == state_.checks.end()) return no_check(name);
  if (record->second.spec.workload.empty()) events_.add("check-deleted", {"check", name});
  erase_check(state_, name);
  return "check " + name + " is deleted";
}

Applying::Said Applying::operator()(const PingCheck& c) {
  const auto known = state_.checks.find(c.name);
  if (known == state_.checks.end()) return no_check(c.name);
  if (!is_pinged(known->second.spec))
    return fail(Code::Conflict, "check " + c.name + " is not a heartbeat check");
  const WallTime sent = at_ - std::chrono::floor<WallTime::duration>(std::max(c.age, Duration{0}));
  if (c.age > Duration{0} && sent < known->second.pinged_at)
    return unchanged("check " + c.name + " has had a later ping");
  CheckRecord& record = state_.checks[c.name];
  record.version = index_;
  if (c.event == JobEvent::Started) {
    // If runs never finish, the first start counts. A new start therefore resolves no failure.
    // A run that started in planned downtime has no deadline, so the next start replaces it.
    const bool is_excused =
        state_.version >= kRelease0_12 && is_within(record.planned, record.started_at);
    if (record.started_at == WallTime{} || is_excused) record.started_at = sent;
    return "the job of check " + c.name + " has started";
  }
  record.pinged_at = sent;
  if (record.started_at <= sent || c.age == Duration{0}) record.started_at = {};
  record.job_failed = c.event == JobEvent::Failed;
  const std::string reason = (record.job_failed ? "the job has failed" : "pinged in time") +
                             (c.message.empty() ? "" : ": " + c.message);
  change_check(*this, record,
               {.name = c.name,
                .state = record.job_failed ? CheckState::Failing : CheckState::Passing,
                .reason = reason,
                .began_at = sent,
                .seen_at = sent});
  return "check " + c.name + (record.job_failed ? " is failing" : " is pinged");
}

Applying::Said Applying::operator()(const ChangeChecks& c) {
  for (const CheckChange& change : c.changes) {
    const auto known = state_.checks.find(change.name);
    if (known != state_.checks.end() && known->second.version == change.version)
      change_check(*this, state_.checks[change.name], change);
  }
  return "noted";
}

}  // namespace muster::failover
