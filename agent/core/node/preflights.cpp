#include "agent/core/node/preflights.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr Duration kCheckAgain = std::chrono::seconds(5);
constexpr Duration kSuppliesAwaited = std::chrono::milliseconds(100);
constexpr std::size_t kFailureBytesMax = 500;

}  // namespace

void Preflights::on_asked(const rpc::Preflights& asked, Instant now) {
  std::map<std::string, Entry> before = std::exchange(checks_, {});
  for (const rpc::Preflight& one : asked.items) {
    const auto known = before.find(one.spec.name);
    const bool same = known != before.end() && known->second.asked == one;
    checks_.emplace(one.spec.name, same ? known->second : Entry{one, now});
  }
}

void Preflights::on_ended(const rpc::PreflightResult& result, Instant now) {
  const auto found = checks_.find(result.workload);
  if (found == checks_.end() || found->second.asked.revision != result.revision) return;
  const std::string_view failure = std::string_view(result.failure).substr(0, kFailureBytesMax);
  found->second.result.emplace(result).failure = failure.substr(0, utf8_length(failure));
  found->second.due = failure.empty() ? kNever : now + kCheckAgain;
}

std::vector<RunPreflight> Preflights::take_due(const configuration::ConfigCache& stock,
                                              const NodeInfo& node, Instant now) {
  std::vector<RunPreflight> due;
  for (auto& [workload, check] : checks_) {
    if (now < check.due) continue;
    const Pins& pins = check.asked.pins;
    const bool supplied = std::ranges::all_of(pins, [&](const Pin& pin) {
      return configuration::supply_of(stock, pins, pin.source, pin.name) != nullptr;
    });
    check.due = supplied ? kNever : now + kSuppliesAwaited;
    if (supplied) due.push_back({check.asked, stock, configuration::node_names(node)});
  }
  return due;
}

Instant Preflights::deadline() const {
  Instant next = kNever;
  for (const auto& [workload, check] : checks_) next = std::min(next, check.due);
  return next;
}

std::vector<rpc::PreflightResult> Preflights::results() const {
  std::vector<rpc::PreflightResult> all;
  for (const auto& [workload, check] : checks_) {
    if (check.result) all.push_back(*check.result);
  }
  return all;
}

}  // namespace muster::agent
