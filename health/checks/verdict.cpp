#include "health/checks/verdict.h"

#include <algorithm>

#include "base/quantity.h"
#include "health/checks/heartbeat.h"

namespace muster::health {
namespace {

// An election or the restart of an agent takes less time, and so may the period of a check.
constexpr std::chrono::seconds kUnseenMin{15};

struct Poll {
  std::vector<CheckVote> votes;   // sorted by node
  std::vector<WallTime> since;    // for each vote: the first of the runs that led to it
  std::vector<NodeName> pending;  // nodes that have no result yet
  [[nodiscard]] std::size_t size() const { return votes.size() + pending.size(); }
};

Poll poll_of(const CheckRecord& record, const CheckObservations& observations, WallTime now) {
  Poll poll;
  each_observation(
      observations, record.spec.name, [&](NodeName node, const CheckObservation& seen) {
        const CheckReport& report = seen.report;
        if (seen.absent) {
          poll.votes.push_back(
              {std::move(node), CheckState::Unknown, why_checker_absent(record.spec), "", true});
          poll.since.push_back(now);
        } else if (report.decided) {
          poll.votes.push_back({std::move(node), report.state, report.message, report.action});
          poll.since.push_back(std::max(seen.since, record.applied_at));
        } else {
          poll.pending.push_back(std::move(node));
        }
      });
  return poll;
}

// The worst state that a quorum has reached or exceeded, if the pending nodes report `assumed`.
CheckState tally(const Poll& poll, std::size_t quorum, CheckState assumed) {
  const auto count = [&](auto... states) {
    const auto is_one = [&](CheckState state) { return ((state == states) || ...); };
    return static_cast<std::size_t>(std::ranges::count_if(poll.votes, is_one, &CheckVote::state)) +
           (is_one(assumed) ? poll.pending.size() : 0);
  };
  if (count(CheckState::Failing) >= quorum) return CheckState::Failing;
  if (count(CheckState::Failing, CheckState::Warning) >= quorum) return CheckState::Warning;
  const bool doubted =
      count(CheckState::Failing, CheckState::Warning, CheckState::Unknown) >= quorum;
  return doubted ? CheckState::Unknown : CheckState::Passing;
}

// For example "2 of 3 nodes: status 502".
std::string reason_of(const std::vector<CheckVote>& votes, std::size_t nodes, CheckState state) {
  const auto first = std::ranges::find(votes, state, &CheckVote::state);
  if (state == CheckState::Passing || first == votes.end()) return "";
  const auto count = static_cast<std::size_t>(std::ranges::count(votes, state, &CheckVote::state));
  return (count == 1 ? first->node
                     : std::to_string(count) + " of " + std::to_string(nodes) + " nodes") +
         ": " + first->message;
}

// A failure began when `quorum` nodes had seen their first failed run. It ended when the last of
// the nodes that have recovered saw its first success. Returns 0 if the reports do not say.
WallTime began_at(const CheckRecord& record, const Poll& poll, CheckState state,
                  std::size_t quorum) {
  const bool fails = state == CheckState::Failing;
  std::vector<WallTime> times;
  for (std::size_t i = 0; i < poll.votes.size(); ++i) {
    const CheckVote* old = vote_of(record.votes, poll.votes[i].node);
    const bool was_bad = old != nullptr && old->state >= CheckState::Unknown;
    if (fails ? poll.votes[i].state == state : was_bad && poll.votes[i].state < CheckState::Unknown)
      times.push_back(poll.since[i]);
  }
  if (times.empty() || state == CheckState::Unknown) return {};
  std::ranges::sort(times);
  return times.at((fails ? std::min(quorum, times.size()) : times.size()) - 1);
}

std::optional<CheckChange> by_quorum(const CheckRecord& record, Poll poll, CheckChange change) {
  const std::size_t quorum = quorum_of(record.spec, poll.size());
  change.state = tally(poll, quorum, CheckState::Passing);
  const bool is_open = change.state != tally(poll, quorum, CheckState::Failing);
  if (is_open && !record.has_result()) return std::nullopt;
  const bool may_stay = record.has_result() && tally(poll, quorum, record.state) == record.state;
  if (may_stay) change.state = record.state;
  if (may_stay && is_open) return std::nullopt;
  // Missing reports must not make a check pass.
  if (is_open && change.state == CheckState::Passing) return std::nullopt;
  change.reason = reason_of(poll.votes, poll.size(), change.state);
  change.began_at = began_at(record, poll, change.state, quorum);
  if (change.state != CheckState::Passing) change.votes = std::move(poll.votes);
  return change;
}

// A node's outage lasts until the node sees a success, or planned downtime ends without a failure.
WallTime failing_since(const CheckRecord& record, const CheckVote& vote, WallTime first_run,
                       WallTime now) {
  const CheckVote* old = vote_of(record.votes, vote.node);
  const WallTime open = old != nullptr ? old->failing_since : WallTime{};
  if (vote.state == CheckState::Failing) return open != WallTime{} ? open : first_run;
  const bool stays = vote.state == CheckState::Unknown && old != nullptr &&
                     !condition_of(record, now, old).unconfirmed_since;
  return stays ? open : WallTime{};
}

std::optional<CheckChange> by_node(const CheckRecord& record, Poll poll, CheckChange change) {
  const std::size_t nodes = poll.size();
  const bool is_complete = poll.pending.empty();
  // Clients also read the output of a registered check that passes.
  const std::string output =
      record.spec.registered && !poll.votes.empty() ? poll.votes.front().message : "";
  const WallTime now = change.seen_at;
  for (std::size_t i = 0; i < poll.votes.size(); ++i) {
    CheckVote& vote = change.votes.emplace_back(poll.votes[i]);
    vote.failing_since = failing_since(record, vote, poll.since[i], now);
    vote.seen_at = now;
  }
  for (const CheckVote& old : record.votes) {
    if (std::ranges::binary_search(poll.pending, old.node)) change.votes.push_back(old);
  }
  std::erase_if(change.votes,
                [](const CheckVote& vote) { return vote.state == CheckState::Passing; });
  // A check must not pass just because it has moved to other nodes, none of which has a result yet.
  const bool was_passing = record.has_result() && record.state == CheckState::Passing;
  if (change.votes.empty() && !was_passing && !is_complete && poll.pending.size() == nodes)
    return std::nullopt;
  std::ranges::stable_sort(change.votes, std::greater(), &CheckVote::state);
  change.state = change.votes.empty() ? CheckState::Passing : change.votes.front().state;
  change.reason = change.votes.empty() ? output : reason_of(change.votes, nodes, change.state);
  change.began_at = began_at(record, poll, change.state, 1);
  // The vote of a node that has no result yet confirms nothing.
  if (change.state != CheckState::Passing &&
      std::ranges::count(poll.votes, change.state, &CheckVote::state) == 0)
    change.seen_at = record.seen_at;
  change.votes.resize(std::min(change.votes.size(), kCheckVotesMax));
  std::ranges::sort(change.votes, {}, &CheckVote::node);
  if (!record.has_result() && change.votes.empty() && !is_complete) return std::nullopt;
  return change;
}

std::optional<CheckChange> by_pings(const CheckRecord& record, WallTime now, const Zones& zones,
                                    CheckChange change) {
  const bool pinged = record.pinged_at != WallTime{};
  const bool overdue = now >= ping_deadline(record, zones);
  if (record.job_failed) {
    // After planned downtime, a failure that began in it needs another one, or a missed ping.
    const bool was_planned = std::ranges::any_of(record.planned, [&](const TimeSpan& span) {
      return span.from <= record.failing_since && record.pinged_at < span.until;
    });
    if (was_planned && !overdue) return std::nullopt;
    change.state = CheckState::Failing;
    change.reason = record.reason;
    return change;
  }
  if (!overdue && !pinged) return std::nullopt;
  change.state = overdue ? CheckState::Failing : CheckState::Passing;
  if (now >= run_deadline(record))
    change.reason = "the job started at " + utc_text(record.started_at) + " and has not ended";
  else if (overdue)
    change.reason = pinged ? "no ping since " + utc_text(record.pinged_at)
                    : record.state == CheckState::Passing ? "no ping since the restore"
                                                          : "it was never pinged";
  return change;
}

bool needs_write(const CheckRecord& record, const CheckChange& change, WallTime now,
                 bool compares_messages) {
  const auto is_confirmed = [&](const CheckVote* old, WallTime seen_at) {
    const std::optional<WallTime> since = condition_of(record, now, old).unconfirmed_since;
    return since && seen_at >= *since;
  };
  const auto same = [&](const CheckVote& a, const CheckVote& b) {
    return a.node == b.node && a.state == b.state && a.action == b.action && a.absent == b.absent &&
           !is_confirmed(&a, b.seen_at) &&
           (!compares_messages || a.state == CheckState::Passing || a.message == b.message);
  };
  return !record.has_result() || record.state != change.state ||
         is_confirmed(nullptr, change.seen_at) ||
         !std::ranges::equal(record.votes, change.votes, same);
}

}  // namespace

std::optional<CheckChange> judge_check(const CheckRecord& record,
                                       const CheckObservations& observations, WallTime now,
                                       bool compares_messages, const Zones& zones) {
  Poll poll = poll_of(record, observations, now);
  std::optional<CheckChange> change =
      CheckChange{.name = record.spec.name, .version = record.version, .seen_at = now};
  if (record.spec.registered && record.spec.registered->is_maintenance()) {
    change->state = CheckState::Failing;
    change->reason = record.spec.registered->notes;
  } else if (is_pinged(record.spec)) {
    change = by_pings(record, now, zones, *change);
  } else if (poll.size() == 0) {
    change->reason =
        "no node can run it: none that is up meets its constraints and allows what it does";
  } else {
    change = (is_per_node(record.spec) ? by_node : by_quorum)(record, std::move(poll), *change);
  }
  return change && needs_write(record, *change, now, compares_messages) ? change : std::nullopt;
}

std::vector<CheckChange> unreported_outages(const CheckRecord& record,
                                            const CheckObservations& observations,
                                            TimeSpan unwatched, WallTime now) {
  TimeSpans failures;
  std::vector<WallTime> passing_since;
  bool is_complete = true;
  WallTime seen_from = WallTime::max();
  each_observation(observations, record.spec.name,
                   [&](const NodeName&, const CheckObservation& seen) {
                     if (seen.absent) return;
                     is_complete = is_complete && seen.report.decided;
                     failures.append_range(seen.report.unreported);
                     seen_from = std::min(seen_from, seen.report.running_since);
                     if (seen.report.state != CheckState::Failing)
                       passing_since.push_back(seen.since);
                   });
  std::vector<CheckChange> changes;
  if (!is_complete || !record.has_result() || record.state == CheckState::Unknown ||
      condition_of(record, now).is_down)
    return changes;
  WallTime recorded = std::max(unwatched.from, record.seen_at);
  const auto add = [&](CheckState state, TimeSpan time) {
    changes.push_back({.name = record.spec.name,
                       .version = record.version,
                       .state = state,
                       .seen_at = time.until,
                       .past_from = std::max(time.from, recorded)});
    recorded = time.until;
  };
  // A node that has started the check since knows nothing of the time before that.
  const auto add_unseen_before = [&](WallTime next) {
    const WallTime until = std::min(seen_from, unwatched.until);
    if (seen_from != WallTime::max() && until <= next && until - recorded >= kUnseenMin)
      add(CheckState::Unknown, {recorded, until});
  };
  std::ranges::sort(failures, {}, &TimeSpan::from);
  for (const TimeSpan& one : failures) {
    const WallTime from = std::max(one.from, unwatched.from);
    if (from < recorded || one.until <= from || from >= unwatched.until) continue;
    const WallTime middle = from + (one.until - from) / 2;
    const auto failing =
        static_cast<std::size_t>(std::ranges::count_if(failures, [&](const TimeSpan& other) {
          return other.from <= middle && middle <= other.until;
        }));
    const auto passing = static_cast<std::size_t>(
        std::ranges::count_if(passing_since, [&](WallTime since) { return since < one.from; }));
    if (!is_per_node(record.spec) && failing < quorum_of(record.spec, failing + passing)) continue;
    add_unseen_before(from + kUnseenMin);
    add(CheckState::Failing, one);
  }
  add_unseen_before(WallTime::max());
  return changes;
}

}  // namespace muster::health
