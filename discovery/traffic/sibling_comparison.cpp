#include "discovery/traffic/sibling_comparison.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/value_text.h"

namespace muster::discovery {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRecentMemory = 3s;
constexpr Duration kUsualMemory = 30s;
constexpr Duration kForgottenAfter = 10min;

// The minimum evidence for each decision, as passed to fails_more().
constexpr double kToSuspect = 8;
constexpr double kToConfirm = 16;
constexpr double kToFailProbation = 6;
constexpr double kToPutBack = 10;
constexpr Duration kSuspectAtLeast = 1500ms;
constexpr Duration kSuspectAtMost = 5min;
constexpr double kRequestsToClear = 10;

// A few slow requests raise a mean a lot, so only a run of slow intervals counts.
constexpr double kSlowFactor = 4;
constexpr double kTypicalSecondsMin = 0.005;  // HAProxy's timing is too coarse below this
constexpr int kSlowToSuspect = 9;
constexpr int kSlowToConfirm = 13;
constexpr int kSlowToFailProbation = 4;
constexpr Duration kWarmUp = 1min;  // a new instance may be slow during this time
constexpr Duration kSameAge = 10s;

// Request timeouts. The first requests to a new process may have to wait for its caches and
// connections.
constexpr Duration kTimeoutMin = 1s;
constexpr Duration kTimeoutMax = 5min;
constexpr Duration kColdTimeout = 5s;
constexpr Duration kColdFor = 15s;
constexpr std::uint64_t kStuckToConfirm = 3;
constexpr Duration kSilentToConfirm = 4s;

constexpr double kProbationRequests = 20;
constexpr double kProbationFailuresMin = 3;
constexpr Duration kProbationAtMost = 1min;
constexpr Duration kRemovalReviewTime = 15s;
constexpr double kRiseMin = 0.02;  // the least rise of the siblings' failed share that counts

Duration doubled(Duration first, std::uint32_t times, Duration most) {
  return std::min(first * (1U << std::min(times - 1, 10U)), most);
}

// For an even number of values, returns the lower of the middle two.
double median(std::vector<double>& values) {
  const auto middle = values.begin() + (std::ssize(values) - 1) / 2;
  std::nth_element(values.begin(), middle, values.end());
  return *middle;
}

bool mostly_fails_to_connect(const RequestTally& own) {
  return own.failed_connections > own.errors && 2 * own.failed_connections >= own.overdue;
}

std::string failures_text(const RequestTally& own, const RequestTally& siblings) {
  const std::string share = percent_text(own.failure_share());
  return (mostly_fails_to_connect(own) ? share + " of the connections to it fail"
          : own.overdue > own.errors   ? "it does not answer " + share + " of its requests"
                                       : "it answers " + share + " of its requests with errors") +
         "; its siblings fail " + percent_text(siblings.failure_share());
}

}  // namespace

SiblingComparison::SiblingComparison() : answered_(kUsualMemory) {}

void SiblingComparison::enter(Member& member, Stage stage, Instant now) {
  member.stage = stage;
  member.since = now;
  if (stage != Stage::Suspect) member.evidence = {};
  member.evidence.own = member.evidence.of_siblings = {};
}

std::ptrdiff_t SiblingComparison::room() const {
  std::ptrdiff_t serving = 0;
  std::ptrdiff_t out = 0;
  for (const auto& [id, member] : members_) {
    const bool is_out = member.stage == Stage::Out || member.stage == Stage::OnProbation;
    out += is_out;
    serving += !is_out && member.is_ready;
  }
  return (serving + out) / 2 - out;
}

void SiblingComparison::follow(const ServiceList& list, const Service& service) {
  for (auto entry = members_.begin(); entry != members_.end();) {
    Member& member = entry->second;
    const auto endpoint = service.endpoints.find(entry->first);
    const EndpointState state = endpoint == service.endpoints.end()
                                    ? EndpointState::Stopping
                                    : list.state_of(endpoint->second);
    member.is_ready = state == EndpointState::Ready;
    // Remember an outlier that is not ready: the coordinator marks it so if it stays bad.
    const bool stays = member.is_ready || (state == EndpointState::NotReady && member.times != 0);
    entry = stays ? std::next(entry) : members_.erase(entry);
  }
  const bool is_off = service.terms.outlier_threshold.is_off;
  std::ptrdiff_t surplus = -room();
  is_undisturbed_ = true;
  for (auto& [id, member] : members_) {
    if (member.stage == Stage::Serving) continue;
    if (is_off || (member.stage != Stage::Suspect && surplus-- > 0))
      enter(member, Stage::Serving, counted_at_);
    is_undisturbed_ = is_undisturbed_ && member.stage == Stage::Serving;
  }
}

void SiblingComparison::count(CountsByEndpoint& counts, Duration interval, Instant now) {
  for (const auto& [id, some] : counts) answered_.add(RequestTally::of(some.counts), now);
  if (const RequestTally usual = answered_.at(now); usual.answers >= 1) {
    const std::chrono::duration<double> slow(kSlowFactor * usual.mean_seconds());
    timeout_ = std::clamp(std::chrono::ceil<Duration>(slow), kTimeoutMin, kTimeoutMax);
  }
  // The mean number of requests that wait for one endpoint, by Little's law.
  const double usual_waiting = answered_.per_second(now).seconds /
                               static_cast<double>(std::max<std::size_t>(members_.size(), 1));
  for (auto& [id, member] : members_) {
    const auto found = counts.find(id);
    ServerCounts own = found == counts.end() ? ServerCounts{} : found->second;
    if (own.counts.requests != 0) last_request_ = now;
    if (own.counts.answers != 0) member.answered_at = now;
    const bool is_cold =
        member.first_seen > first_counted_at_ && now < member.first_seen + kColdFor;
    const Duration timeout =
        std::max(timeout_.value_or(kTimeoutMax), is_cold ? kColdTimeout : Duration{0});
    const std::uint64_t overdue = member.backlog.advance(own, timeout, usual_waiting, now);
    if (overdue != 0 && timeout_) own.counts.overdue = counts[id].counts.overdue = overdue;
    const RequestTally tally = RequestTally::of(own.counts);
    Evidence& evidence = member.evidence;
    evidence.recent = evidence.recent * faded(interval, kRecentMemory) + tally;
    evidence.usual = evidence.usual * faded(interval, kUsualMemory) + tally;
  }
}

SiblingComparison::Totals SiblingComparison::totals(const CountsByEndpoint& counts) const {
  Totals all;
  std::vector<double> times;
  for (const auto& [id, member] : members_) {
    if (!member.gets_requests()) continue;
    const Evidence& evidence = member.evidence;
    if (const auto own = counts.find(id); own != counts.end())
      all.interval += RequestTally::of(own->second.counts);
    all.with_stuck_requests += member.backlog.stuck() != 0 ? 1U : 0U;
    all.recent += evidence.recent;
    all.usual += evidence.usual;
    all.first_seen = std::min(all.first_seen, member.first_seen);
    // Leave out endpoints that mostly fail: one that only answers with errors is often the fastest.
    if (evidence.usual.answers >= 1 && evidence.recent.failure_share() < 0.5)
      times.push_back(std::max(evidence.usual.mean_seconds(), evidence.recent.mean_seconds()));
  }
  if (times.size() >= 2) all.typical_seconds = std::max(median(times), kTypicalSecondsMin);
  return all;
}

void SiblingComparison::add_evidence(Member& member, const RequestTally& own, const Totals& all,
                                     Instant now) {
  Evidence& evidence = member.evidence;
  evidence.own += own;
  evidence.of_siblings += all.interval - own;
  if (own.answers == 0) return;
  // Averages two intervals, because HAProxy's mean moves in steps.
  const double mean = (own + std::exchange(evidence.last_answered, own)).mean_seconds();
  const bool warms_up =
      now < member.first_seen + kWarmUp && member.first_seen > all.first_seen + kSameAge;
  const bool is_slow =
      !warms_up && all.typical_seconds > 0 && mean >= kSlowFactor * all.typical_seconds;
  evidence.slow_intervals = is_slow ? evidence.slow_intervals + 1 : 0;
}

void SiblingComparison::take_out(Member& member, bool is_slow, const Totals& all, Instant now) {
  const Evidence& evidence = member.evidence;
  const bool cannot_connect = !is_slow && mostly_fails_to_connect(evidence.own);
  if (std::exchange(member.cannot_connect, cannot_connect) != cannot_connect) {
    member.times = 0;
    member.is_known_bad = false;
  }
  member.stays_bad = std::exchange(member.is_known_bad, true);
  member.why = is_slow ? "it answers in " + value_text(evidence.own.mean_seconds(), "s") +
                             "; its siblings need at most " + value_text(all.typical_seconds, "s")
                       : failures_text(evidence.own, evidence.of_siblings);
  ++member.times;
  // A failed connection is retried at a sibling, so an early probation costs clients little.
  member.probation_at =
      now + (cannot_connect ? doubled(2s, member.times, 30s) : doubled(30s, member.times, 5min));
  enter(member, Stage::Out, now);
}

void SiblingComparison::judge_suspect(EndpointId id, Member& member, const Totals& all,
                                      double margin, Instant now) {
  const Evidence& evidence = member.evidence;
  if (now < member.since + kSuspectAtLeast) return;
  const bool fails = fails_more(evidence.own, evidence.of_siblings, margin, kToConfirm);
  // If all clients are waiting for this endpoint, no further request arrives that could confirm the
  // suspicion.
  const bool holds_all_clients = member.backlog.stuck() >= kStuckToConfirm &&
                                 all.with_stuck_requests == 1 &&
                                 now >= member.answered_at + kSilentToConfirm;
  const bool is_slow = !fails && !holds_all_clients && evidence.slow_intervals >= kSlowToConfirm;
  if (fails || holds_all_clients || is_slow) {
    if (room() <= 0 || now < no_removal_until_) return enter(member, Stage::Serving, now);
    if (!fails && holds_all_clients)
      member.evidence.own.overdue += static_cast<double>(member.backlog.stuck());
    const double share = (evidence.own + evidence.of_siblings).failure_share();
    review_ = {id,
               now + kRemovalReviewTime,
               intervals_,
               evidence.of_siblings,
               std::max((share - evidence.of_siblings.failure_share()) / 2, kRiseMin),
               is_slow ? evidence.own.mean_seconds() : 0};
    return take_out(member, is_slow, all, now);
  }
  const bool is_cleared = evidence.slow_intervals < kSlowToSuspect &&
                          evidence.own.requests() >= kRequestsToClear &&
                          !fails_more(evidence.own, evidence.of_siblings, margin, 0);
  if (is_cleared || now >= member.since + kSuspectAtMost) enter(member, Stage::Serving, now);
}

void SiblingComparison::judge_probation(Member& member, const Totals& all, double margin,
                                        Instant now) {
  const Evidence& evidence = member.evidence;
  // probation starts once the endpoint is ready
  if (!member.is_ready) return enter(member, Stage::OnProbation, now);
  const bool fails = evidence.own.failures() >= kProbationFailuresMin &&
                     fails_more(evidence.own, evidence.of_siblings, margin, kToFailProbation);
  if (fails || evidence.slow_intervals >= kSlowToFailProbation)
    return take_out(member, !fails, all, now);
  // One successful connection shows that the port is open.
  const double needed =
      member.cannot_connect && evidence.own.failures() == 0 ? 1 : kProbationRequests;
  const bool has_passed = evidence.own.requests() >= needed && evidence.slow_intervals == 0;
  if (has_passed) member.is_known_bad = false;
  if (has_passed || now >= member.since + kProbationAtMost) enter(member, Stage::Serving, now);
}

void SiblingComparison::judge(EndpointId id, Member& member, const Totals& all, double margin,
                              Instant now) {
  const Evidence& evidence = member.evidence;
  switch (member.stage) {
    case Stage::Suspect: return judge_suspect(id, member, all, margin, now);
    case Stage::OnProbation: return judge_probation(member, all, margin, now);
    case Stage::Out:
      if (now >= member.probation_at) enter(member, Stage::OnProbation, now);
      return;
    case Stage::Serving: break;
  }
  if (now >= member.since + kForgottenAfter) {
    member.times = 0;
    member.is_known_bad = false;
  }
  if (!member.is_ready || now < no_removal_until_) return;
  if (evidence.slow_intervals >= kSlowToSuspect ||
      fails_more(evidence.recent, all.recent - evidence.recent, margin, kToSuspect) ||
      fails_more(evidence.usual, all.usual - evidence.usual, margin, kToSuspect))
    enter(member, Stage::Suspect, now);
}

bool SiblingComparison::has_trouble_moved(const Totals& all) const {
  const RemovalReview& after = *review_;
  if (fails_more(after.siblings_after, after.siblings_before, after.margin, kToPutBack))
    return true;
  const auto has_become_slow = [&](const auto& entry) {
    const auto slow = static_cast<std::uint64_t>(entry.second.evidence.slow_intervals);
    return slow >= kSlowToFailProbation && slow <= intervals_ - after.interval;
  };
  return after.slow_seconds > 0 && (2 * all.typical_seconds >= after.slow_seconds ||
                                    std::ranges::any_of(members_, has_become_slow));
}

// Puts the endpoint back if its siblings fail or are slow in its place. The cause is then a client
// that was bound to the endpoint, the load, or something that all instances share.
void SiblingComparison::review_removal(const Totals& all, Instant now) {
  if (!review_) return;
  const auto member = members_.find(review_->endpoint);
  if (now >= review_->until || member == members_.end() || member->second.stage != Stage::Out)
    return review_.reset();
  review_->siblings_after += all.interval;
  if (!has_trouble_moved(all)) return;
  review_.reset();
  member->second.times = 0;
  member->second.is_known_bad = false;
  enter(member->second, Stage::Serving, now);
  if (now >= no_removal_until_ + kForgottenAfter) useless_removals_ = 0;
  no_removal_until_ = now + doubled(1min, ++useless_removals_, 30min);
}

void SiblingComparison::on_counts(const ServiceList& list, const Service& service,
                                  CountsByEndpoint& counts, Instant now) {
  const Duration interval = counted_at_ == kNever ? Duration{0} : now - counted_at_;
  counted_at_ = now;
  first_counted_at_ = std::min(first_counted_at_, now);
  ++intervals_;
  for (const auto& [id, endpoint] : service.endpoints) {
    if (endpoint.state == EndpointState::Ready && !members_.contains(id))
      members_.emplace(id, Member{.first_seen = now, .since = now, .answered_at = now});
  }
  follow(list, service);
  count(counts, interval, now);
  const std::optional<double> margin =
      service.terms.outlier_threshold.share(kDefaultOutlierPercent);
  if (!margin) return;
  const Totals all = totals(counts);
  review_removal(all, now);
  for (auto& [id, member] : members_) {
    if (member.gets_requests()) {
      const auto own = counts.find(id);
      add_evidence(member,
                   own == counts.end() ? RequestTally{} : RequestTally::of(own->second.counts), all,
                   now);
    }
    judge(id, member, all, *margin, now);
    is_undisturbed_ = is_undisturbed_ && member.stage == Stage::Serving;
  }
}

std::map<EndpointId, std::uint32_t> SiblingComparison::weights(const Service& service) const {
  std::map<EndpointId, std::uint32_t> weights;
  for (const auto& [id, member] : members_) {
    if (member.stage == Stage::Serving) continue;
    const std::uint32_t usual = service.endpoints.at(id).weight;
    if (member.stage != Stage::Suspect) {
      weights[id] = member.stage == Stage::Out ? 0 : std::max(usual / 10, 1U);
    } else if (service.terms.balance == Balance::RoundRobin) {
      // Keep changing the suspect's weight. If every third request is faulty, round robin with
      // fixed weights would send all faulty requests to the same one of three instances.
      weights[id] = std::max(usual * static_cast<std::uint32_t>(7 + intervals_ % 2) / 10, 1U);
    }
  }
  return weights;
}

void SiblingComparison::add_outliers(const Service& service, std::vector<Outlier>& all) const {
  for (const auto& [id, member] : members_) {
    if (member.stage != Stage::Out && member.stage != Stage::OnProbation) continue;
    const Endpoint& endpoint = service.endpoints.at(id);
    const std::string which = (id & kNotAnInstance) != 0
                                  ? "endpoint " + endpoint.address.text()
                                  : "instance " + std::to_string(id) + " on " + endpoint.node;
    all.push_back({endpoint.workload, id, which, member.why, member.times, member.cannot_connect,
                   member.stage == Stage::OnProbation, member.stays_bad});
  }
}

bool SiblingComparison::can_be_forgotten(Instant now) const {
  return is_undisturbed_ && now >= std::max(last_request_ + kForgottenAfter, no_removal_until_);
}

}  // namespace muster::discovery
