#include "agent/core/node/witness.h"

#include <algorithm>

namespace muster::agent {
namespace {

constexpr std::size_t kPingsMax = 256;  // in flight; each may hold a socket

}  // namespace

void Witness::on_request(const rpc::WitnessRequest& request, Instant now) {
  std::size_t pings = 0;
  for (const Job& job : jobs_) pings += job.unanswered.size();
  const Duration wait = swim_.probe_time(now);
  Job job{{request.id}, {}, now + wait, wait / 4};
  for (const rpc::WitnessTarget& target : request.targets) {
    if (pings + job.unanswered.size() == kPingsMax) break;
    if (const auto sequence = swim_.ping(target.node, target.gossip, target.over_tcp, now))
      job.unanswered.emplace(*sequence, target.node);
  }
  if (job.unanswered.empty()) return reports_.push_back(std::move(job.report));
  jobs_.push_back(std::move(job));
}

template <class Matches>
void Witness::note_reached(const Matches& matches) {
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    const auto ping = std::ranges::find_if(job->unanswered, matches);
    if (ping != job->unanswered.end())
      job->report.reached.push_back(std::move(job->unanswered.extract(ping).mapped()));
    if (job->unanswered.empty()) {
      reports_.push_back(std::move(job->report));
      job = jobs_.erase(job);
    } else {
      ++job;
    }
  }
}

void Witness::on_heard(const NodeName& node) {
  note_reached([&](const auto& ping) { return ping.second == node; });
}

void Witness::on_connected(std::uint32_t sequence) {
  note_reached([&](const auto& ping) { return ping.first == sequence; });
}

void Witness::on_coordinator_lost() {
  jobs_.clear();
  reports_.clear();
}

void Witness::tick(Instant now) {
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    if (now < job->ends) {
      ++job;
      continue;
    }
    // If this tick is late, unread answers may be waiting in the sockets, so no node is reported as
    // missed.
    if (now - job->ends <= job->lateness_max) {
      for (auto& [sequence, node] : job->unanswered) job->report.missed.push_back(std::move(node));
    }
    reports_.push_back(std::move(job->report));
    job = jobs_.erase(job);
  }
}

Instant Witness::deadline() const {
  Instant next = kNever;
  for (const Job& job : jobs_) next = std::min(next, job.ends);
  return next;
}

}  // namespace muster::agent
