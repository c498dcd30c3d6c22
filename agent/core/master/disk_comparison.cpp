#include "agent/core/master/disk_comparison.h"

#include <algorithm>

namespace muster::agent {
namespace {

// The length of a test. Disks that have been slow need the longest, because a saturated disk also
// has fast moments.
constexpr int kRoundsWithErrors = 4;
constexpr int kRounds = 6;
constexpr int kRoundsInDoubt = 24;
constexpr Duration kDoubtFor = std::chrono::minutes(1);
// Without a pause, the entries of one test would start the next.
constexpr Duration kPauseBetweenTests = std::chrono::seconds(3);

}  // namespace

Instant DiskComparison::deadline(Instant waiting_since) const {
  if (test_) return not_before_;
  return waiting_since == kNever ? kNever : std::max(not_before_, waiting_since + round_);
}

// The entry that the own disk waits for is already a round old, so it is checked at once.
DiskComparison::Test DiskComparison::begin(const std::vector<failover::Progress>& servers,
                                           raft::Index stored, raft::Index last, bool has_errors,
                                           Instant now) const {
  const int rounds = has_errors ? kRoundsWithErrors : now < doubt_until_ ? kRoundsInDoubt : kRounds;
  Test test{{}, last + 1, std::min(stored + 1, last), rounds};
  for (const failover::Progress& one : servers) {
    if (one.voter && one.id != self_) test.faster.insert(one.id);
  }
  return test;
}

DiskComparison::Step DiskComparison::step(const std::vector<failover::Progress>& servers,
                                          raft::Index last, bool has_errors, Instant now) {
  const auto own = std::ranges::find(servers, self_, &failover::Progress::id);
  const raft::Index stored = own == servers.end() ? last : own->match;
  if (!test_) test_ = begin(servers, stored, last, has_errors, now);
  std::erase_if(test_->faster, [&](MasterId id) {
    const auto one = std::ranges::find(servers, id, &failover::Progress::id);
    return one == servers.end() || one->match < test_->awaited;
  });
  // The own disk cannot store a vote, so the others must be a majority by themselves.
  const bool can_elect =
      2 * std::ssize(test_->faster) > std::ranges::count(servers, true, &failover::Progress::voter);
  if (!can_elect) doubt_until_ = now + kDoubtFor;
  const bool is_slower = can_elect && stored < test_->first;
  if (is_slower && test_->rounds_left-- > 0) {
    test_->awaited = last + 1;
    not_before_ = now + round_;
    return {.appends = true};
  }
  const MasterId successor = is_slower ? *test_->faster.begin() : 0;
  test_.reset();
  not_before_ = now + (has_errors ? round_ : kPauseBetweenTests);
  return {.successor = successor};
}

}  // namespace muster::agent
