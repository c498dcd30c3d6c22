#include "agent/core/master/cluster_formation.h"

#include <algorithm>

namespace muster::agent {

namespace {

constexpr Duration kGreetEvery = std::chrono::milliseconds(100);
constexpr Duration kWaitForOtherFounders = std::chrono::seconds(1);

}  // namespace

// A master with an empty disk may be new, or may have lost its log. It may form a cluster with
// founders that know of no cluster either, once they are a majority. As soon as one founder knows
// of a cluster, only a coordinator can decide whether this master belongs to it, and whether it
// ever had a log. (It cannot be detected that all remaining masters have lost their logs.)
ClusterFormation::Verdict ClusterFormation::tick(Instant now) {
  if (now >= greet_at_) {
    greet_at_ = now + kGreetEvery;
    links_.greet(now);
  }
  const std::size_t blank = blank_.size() + 1;
  if (blank < founders_ / 2 + 1 || !logs_.empty()) {
    found_at_ = kNever;
    return Verdict::Wait;
  }
  // Wait briefly for the missing founders: one of them may have the last log of an existing
  // cluster.
  found_at_ = std::min(found_at_, now + kWaitForOtherFounders);
  return blank == founders_ || now >= found_at_ ? Verdict::Found : Verdict::Wait;
}

ClusterFormation::Verdict ClusterFormation::on(const LinkAnswered& answered, Instant now) {
  const auto& [master, reply] = answered;
  if (reply.remembered) {
    emit_(Halt{78, "this data directory is empty, but " + master + " remembers that master " +
                       self_ + " of cluster " + reply.cluster_id +
                       " had a log: it was lost, and a master that forgot what it promised must "
                       "not vote. On another master run `muster masters remove " +
                       self_ + "`, then start this one again: it joins as a new one"});
    return Verdict::Wait;
  }
  if (reply.here) return is_without_us(reply) ? Verdict::Join : Verdict::Found;
  note_log(master, reply);
  if (reply.blank && cluster_id_.empty() && reply.cluster_id.empty()) {
    blank_.insert(master);
    return tick(now);
  }
  blank_.erase(master);
  if (!std::exchange(waits_for_coordinator_, true)) explain_waiting(master, reply);
  return Verdict::Wait;
}

ClusterFormation::Verdict ClusterFormation::on(const LinkRefused& refused) {
  if (refused.reply.here && is_without_us(refused.reply)) return Verdict::Join;
  note_log(refused.master, refused.reply);
  return Verdict::Wait;
}

void ClusterFormation::explain_waiting(const NodeName& master, const rpc::HelloReply& reply) {
  if (reply.blank) {
    emit_(Notice{
        Level::Error,
        "this master and " + master + " have no log of cluster " +
            (cluster_id_.empty() ? reply.cluster_id : cluster_id_) +
            ", which their data directories know: they create no new cluster, and wait for a "
            "master that has the log; if there is none left, restore a snapshot (`muster "
            "snapshot restore`), or begin again with empty data directories"});
    return;
  }
  emit_(
      Notice{Level::Warning,
             "this data directory is empty, and master " + master +
                 " has a log of this cluster: only a coordinator can determine whether this master "
                 "had one too; waiting for one, start the other masters"});
}

// Once a master with a log has answered, no cluster is formed without a coordinator's decision.
void ClusterFormation::note_log(const NodeName& master, const rpc::HelloReply& reply) {
  if (reply.blank) {
    logs_.erase(master);
  } else {
    logs_.insert(master);
  }
}

// True if the cluster exists, and this master is not, or no longer, one of its masters.
bool ClusterFormation::is_without_us(const rpc::HelloReply& reply) const {
  return !reply.cluster_id.empty() && !reply.masters.empty() &&
         std::none_of(reply.masters.begin(), reply.masters.end(),
                      [this](const rpc::MasterAddress& one) { return one.name == self_; });
}

}  // namespace muster::agent
