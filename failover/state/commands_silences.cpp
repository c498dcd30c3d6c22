// Applies the commands for silences and planned downtime.
#include "failover/state/commands_silences.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"
#include "failover/state/applying.h"

namespace muster::failover {
namespace {

Status check_silence(const PutSilence& c, WallTime at) {
  if (Status ok = check_text("the silence's id", c.id, kIdBytesMax); !ok) return ok;
  const SilenceRecord& silence = c.silence;
  if (silence.matchers.empty() || silence.matchers.size() > kMatchersMax) {
    return fail(Code::InvalidArgument, "a silence has 1 to " + std::to_string(kMatchersMax) +
                                           " matchers, this one has " +
                                           std::to_string(silence.matchers.size()));
  }
  for (const Matcher& matcher : silence.matchers) {
    if (Status ok = check_text("a matcher's label", matcher.label, kIdBytesMax); !ok) return ok;
    if (Status ok = check_comment("a matcher's value", matcher.value, kCommentBytesMax); !ok) {
      return ok;
    }
  }
  if (silence.ends <= silence.starts || silence.ends <= at) {
    return fail(Code::InvalidArgument, "the silence would be over before it begins");
  }
  return check_comment("the comment", silence.comment, kCommentBytesMax);
}

Status check_downtime(const ClusterState& state, const SilenceRecord& silence) {
  const Matcher& subject = silence.matchers.front();
  const bool is_check = subject.label == "check";
  if (silence.matchers.size() != 1 || subject.kind != MatchKind::Equal ||
      (!is_check && subject.label != "workload")) {
    return fail(Code::InvalidArgument,
                "planned downtime has one matcher: check=NAME or workload=NAME");
  }
  if (is_check ? state.checks.contains(subject.value) : state.workloads.contains(subject.value))
    return {};
  return fail(Code::NotFound, "no " + subject.label + " is called " + in_quotes(subject.value));
}

// Replaces the future spans with `coming`. Past spans are kept for as long as uptime is counted.
TimeSpans replanned(TimeSpans spans, const TimeSpans& coming, WallTime now) {
  constexpr std::size_t kPlannedMax = 1000;
  for (TimeSpan& span : spans) span.until = std::min(span.until, now);
  for (const TimeSpan& span : coming) spans.push_back({std::max(span.from, now), span.until});
  std::ranges::stable_sort(spans, {}, &TimeSpan::from);
  TimeSpans joined;
  for (const TimeSpan& span : spans) {
    if (span.until <= span.from || span.until < now - std::chrono::days(32)) continue;
    if (joined.empty() || span.from > joined.back().until) joined.push_back(span);
    joined.back().until = std::max(joined.back().until, span.until);
  }
  const std::size_t surplus = joined.size() - std::min(joined.size(), kPlannedMax);
  joined.erase(joined.begin(), joined.begin() + static_cast<std::ptrdiff_t>(surplus));
  return joined;
}

}  // namespace

Applying::Said Applying::operator()(const PutSilence& c) {
  if (Status ok = check_silence(c, at_); !ok) return tl::unexpected(ok.error());
  if (Status ok = c.silence.is_downtime ? check_downtime(state_, c.silence) : Status(); !ok)
    return tl::unexpected(ok.error());
  const bool fresh = !state_.silences.contains(c.id);
  if (fresh && state_.silences.size() >= kSilencesMax) {  // expired silences make room
    state_.silences.erase_if(
        [&](const auto& entry) { return entry.second.ends <= at_ && entry.second.during.empty(); });
  }
  if (fresh && state_.silences.size() >= kSilencesMax) {
    return fail(Code::Exhausted, "there are " + std::to_string(kSilencesMax) +
                                     " silences, more are not allowed: delete one first");
  }
  SilenceRecord& silence = state_.silences[c.id];
  const SilenceRecord before = std::exchange(silence, c.silence);
  if (silence.created_by.empty()) silence.created_by = by_.name;
  for (const SilenceRecord* one : {&before, &c.silence}) {
    if (one->is_downtime)
      plan_downtime(state_, one->matchers.front().label, one->matchers.front().value, at_);
  }
  return events_.announce(fresh ? "silence-put" : "silence-put.changed", {"silence", c.id});
}

Applying::Said Applying::operator()(const DeleteSilence& c) {
  if (!state_.silences.contains(c.id)) {
    return fail(Code::NotFound,
                "no silence has the id " + quoted(c.id) + ": `muster silence list` lists them");
  }
  const SilenceRecord silence = std::as_const(state_).silences.at(c.id);
  state_.silences.erase(c.id);
  if (silence.is_downtime)
    plan_downtime(state_, silence.matchers.front().label, silence.matchers.front().value, at_);
  events_.add("silence-deleted", {"silence", c.id});
  return "silence " + c.id + " is deleted";
}

Applying::Said Applying::operator()(const MoveSilence& c) {
  const auto known = std::as_const(state_).silences.find(c.id);
  if (known == state_.silences.end() || !known->second.is_downtime || known->second.during.empty())
    return fail(Code::NotFound, "no silence that recurs has the id " + quoted(c.id));
  SilenceRecord& silence = state_.silences[c.id];
  silence.starts = c.starts;
  silence.ends = c.ends;
  plan_downtime(state_, silence.matchers.front().label, silence.matchers.front().value, at_);
  return "noted";
}

void plan_downtime(ClusterState& state, const std::string& kind, const std::string& name,
                   WallTime at) {
  const bool is_check = kind == "check";
  if (!(is_check ? state.checks.contains(name) : state.outages.contains(name))) return;
  TimeSpans coming;
  for (const auto& [id, silence] : state.silences) {
    if (!silence.is_downtime) continue;
    const Matcher& subject = silence.matchers.front();
    if (subject.label == kind && subject.value == name)
      coming.push_back({silence.starts, silence.ends});
  }
  TimeSpans& planned = is_check ? state.checks[name].planned : state.outages[name].planned;
  planned = replanned(std::move(planned), coming, at);
}

}  // namespace muster::failover
