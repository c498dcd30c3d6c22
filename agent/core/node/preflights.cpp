#include "agent/core/node/preflights.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr Duration kPreflightRetry = std::chrono::seconds(5);
constexpr Duration kConfigItemsRetry = std::chrono::milliseconds(100);
constexpr std::size_t kFailureBytesMax = 500;

}  // namespace

void Preflights::on_asked(const rpc::Preflights& asked, Instant now) {
  std::map<std::string, Entry> before = std::exchange(entries_, {});
  for (const rpc::Preflight& one : asked.items) {
    const auto known = before.find(one.spec.name);
    const bool same = known != before.end() && known->second.asked == one;
    entries_.emplace(one.spec.name, same ? known->second : Entry{one, now});
  }
}

void Preflights::on_ended(const rpc::PreflightResult& result, Instant now) {
  const auto found = entries_.find(result.workload);
  if (found == entries_.end() || found->second.asked.revision != result.revision) return;
  const std::string_view failure = std::string_view(result.failure).substr(0, kFailureBytesMax);
  found->second.result.emplace(result).failure = failure.substr(0, utf8_length(failure));
  found->second.due = failure.empty() && !result.unit_runs ? kNever : now + kPreflightRetry;
}

std::vector<RunPreflight> Preflights::take_due(const configuration::ConfigCache& cache,
                                               const NodeInfo& node, Instant now) {
  std::vector<RunPreflight> due;
  for (auto& [workload, entry] : entries_) {
    if (now < entry.due) continue;
    const Pins& pins = entry.asked.pins;
    const bool has_items = std::ranges::all_of(pins, [&](const Pin& pin) {
      return configuration::pinned_item(cache, pins, pin.source, pin.name) != nullptr;
    });
    entry.due = has_items ? kNever : now + kConfigItemsRetry;
    if (has_items) due.push_back({entry.asked, cache, configuration::node_names(node)});
  }
  return due;
}

Instant Preflights::deadline() const {
  Instant next = kNever;
  for (const auto& [workload, entry] : entries_) next = std::min(next, entry.due);
  return next;
}

std::vector<rpc::PreflightResult> Preflights::results() const {
  std::vector<rpc::PreflightResult> all;
  for (const auto& [workload, entry] : entries_) {
    if (entry.result) all.push_back(*entry.result);
  }
  return all;
}

}  // namespace muster::agent
