#include "agent/core/node/own_conditions.h"

#include <algorithm>
#include <utility>

#include "failover/leases/lease.h"

namespace muster::agent {
namespace {

// How long a failed save and repeated failed starts stay conditions. They expire automatically,
// because a node that placement avoids gets no chance to show that it has recovered.
constexpr Duration kUnsavedCounts = std::chrono::minutes(1);
constexpr Duration kStartsCount = std::chrono::minutes(5);
constexpr int kFailedStartsMin = 3;
constexpr std::size_t kWorkloadsMin = 2;
// How long a missing interface stays a condition after no instance needs it. The node may be meant
// to lack it.
constexpr Duration kMissingCounts = std::chrono::minutes(10);
constexpr std::size_t kLinksMax = kConditionsMax - 4;

}  // namespace

void OwnConditions::on(const StateDirectoryChecked& event) {
  directory_ = event.trouble;
  if (!directory_.empty()) return;
  unsaved_.clear();
  unsaved_until_ = kNever;
}

void OwnConditions::on(const Downloaded& event) {
  const std::size_t at = downloads_.find(event.key);
  if (at != std::string::npos && !event.is_here) downloads_.erase(at, event.key.size());
  if (at == std::string::npos && event.is_here) downloads_ += event.key;
  if (downloads_.size() > kDownloadKeysMax * kDownloadKeyBytes)
    downloads_.erase(0, kDownloadKeyBytes);
}

void OwnConditions::on(const InstanceSaved& event, Instant now) {
  if (!event.saved && unsaved_.empty())
    unsaved_ = "its state directory cannot be written: " + event.saved.error().text;
  if (event.saved) unsaved_.clear();
  unsaved_until_ = event.saved ? kNever : now + kUnsavedCounts;
}

void OwnConditions::on(const LinkChanged& event, Instant now) {
  const auto found = links_.find(event.interface);
  if (found == links_.end()) return;
  Link& link = found->second;
  link.state = event.state;
  if (event.state == LinkChanged::State::Up) {
    link.counts = false;
    link.counts_at = kNever;
  } else if (!link.counts) {
    link.counts_at = std::min(link.counts_at, now + link.grace);
  }
}

void OwnConditions::on_started() {
  not_started_.clear();
  failed_starts_ = 0;
  starts_.clear();
  starts_until_ = kNever;
}

// Only faults of the machine count. A missing program or user may just as well be a mistake in the
// workload.
void OwnConditions::on_not_started(const std::string& workload, const Error& error, Instant now) {
  if (error.code != Code::Exhausted && error.code != Code::Internal) return;
  if (not_started_.size() < kWorkloadsMin) not_started_.insert(workload);
  failed_starts_ = std::min(failed_starts_ + 1, kFailedStartsMin);
  starts_until_ = now + kStartsCount;
  if (failed_starts_ == kFailedStartsMin && not_started_.size() == kWorkloadsMin && starts_.empty())
    starts_ = "it fails to start one workload after another: " + error.text;
}

void OwnConditions::on_registered(Instant now) {
  for (auto& [name, link] : links_) {
    if (link.counts_at != kNever) link.counts_at = now + link.grace;
  }
}

void OwnConditions::watch_always(const std::string& interface, Duration lease) {
  always_[interface] = failover::LeaseTimes{lease}.terminate();
}

void OwnConditions::follow(const std::map<InstanceId, Instance>& instances, Instant now) {
  std::map<std::string, Duration> needed = always_;
  for (const auto& [id, instance] : instances) {
    for (const FloatingAddress& address : floating_addresses(instance.spec())) {
      Duration& grace = needed[address.interface];
      grace = std::max(grace, failover::LeaseTimes{lease_of(instance.spec())}.terminate());
    }
  }
  for (auto& [name, link] : links_)
    link.unused_since = needed.contains(name) ? kNever : std::min(link.unused_since, now);
  for (const auto& [name, grace] : needed) {
    if (!links_.contains(name) && links_.size() == kLinksMax) continue;
    const auto [link, added] = links_.try_emplace(name);
    link->second.grace = grace;
    watch_changed_ = watch_changed_ || added;
  }
}

// Returns when to stop watching the link. A link that is down is watched until it is up again.
Instant OwnConditions::dropped_at(const Link& link) {
  if (link.unused_since == kNever || link.state == LinkChanged::State::Down) return kNever;
  return link.unused_since + (link.state == LinkChanged::State::Up ? Duration{0} : kMissingCounts);
}

void OwnConditions::tick(Instant now) {
  if (now >= unsaved_until_) {
    unsaved_.clear();
    unsaved_until_ = kNever;
  }
  if (now >= starts_until_) on_started();
  const auto is_dropped = [&](const auto& one) { return now >= dropped_at(one.second); };
  watch_changed_ = std::erase_if(links_, is_dropped) != 0 || watch_changed_;
  for (auto& [name, link] : links_) {
    if (now < link.counts_at) continue;
    link.counts = true;
    link.counts_at = kNever;
  }
}

Instant OwnConditions::deadline() const {
  Instant next = std::min(unsaved_until_, starts_until_);
  for (const auto& [name, link] : links_) next = std::min({next, link.counts_at, dropped_at(link)});
  return next;
}

NodeConditions OwnConditions::current() const {
  NodeConditions all;
  if (!directory_.empty() || !unsaved_.empty())
    all.push_back({ConditionKind::StateDirectory, directory_.empty() ? unsaved_ : directory_});
  for (const auto& [name, link] : links_) {
    if (!link.counts) continue;
    all.push_back({ConditionKind::Interface,
                   link.state == LinkChanged::State::Down ? "the link of " + name + " is down"
                                                          : "it has no interface " + name,
                   name});
  }
  if (!starts_.empty()) all.push_back({ConditionKind::Starts, starts_});
  return all;
}

std::optional<WatchLinks> OwnConditions::take_watch() {
  if (!std::exchange(watch_changed_, false)) return std::nullopt;
  WatchLinks watch;
  for (const auto& [name, link] : links_) watch.interfaces.push_back(name);
  return watch;
}

}  // namespace muster::agent
