#include "quorum_exercises.h"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "failover/consensus/raft_check.h"

namespace muster::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

bool within(Quorum& quorum, Duration limit, const std::function<bool()>& reached) {
  const Instant end = quorum.now() + limit;
  while (!reached()) {
    if (quorum.now() >= end || !quorum.violations().empty()) return false;
    quorum.run_for(milliseconds(1));
  }
  return true;
}

bool is_led(Quorum& quorum) {
  return within(quorum, seconds(5), [&] { return quorum.leader().has_value(); });
}

std::vector<HostId> voters(const Quorum& quorum, HostId leader) {
  std::vector<HostId> all;
  for (const auto& [id, votes] : quorum.masters(leader)) {
    if (votes) all.push_back(id);
  }
  return all;
}

bool change(Quorum& quorum, raft::ChangeKind kind, HostId host) {
  const std::optional<HostId> leader = quorum.leader();
  const std::size_t before = quorum.counts().changes;
  if (leader) quorum.change(*leader, kind, host);
  return within(quorum, seconds(1), [&] { return quorum.counts().changes > before; });
}

// Returns a non-voting master that has the whole log. Returns nothing if there is none and none can
// be added.
std::optional<HostId> some_spare(Quorum& quorum) {
  const std::map<HostId, bool> masters = quorum.masters(*quorum.leader());
  std::optional<HostId> found;
  for (HostId id = 0; id < quorum.size(); ++id) {
    const auto master = masters.find(id);
    if (master != masters.end() && !master->second) found = id;
    if (master == masters.end() && !found && change(quorum, raft::ChangeKind::Add, id)) found = id;
  }
  const bool agreed = within(quorum, seconds(5), [&] { return quorum.disagreement().empty(); });
  return agreed ? found : std::nullopt;
}

// True if this master was the only voter, according to its disk.
bool led_alone(const raft::Stored& disk) {
  if (disk.has_no_log()) return false;
  std::vector<raft::Server> voters = failover::newest_configuration(disk);
  std::erase_if(voters, [](const raft::Server& server) { return !server.voter; });
  return voters.size() == 1 && voters.front().id == disk.self;
}

std::pair<raft::Term, raft::Index> end_of(const raft::Stored& disk) {
  return {disk.term, disk.first + disk.entries.size() - 1};
}

}  // namespace

std::string hand_over(Quorum& quorum, Rng& rng) {
  for (int round = 0; round < 5; ++round) {
    if (!is_led(quorum)) return "nobody leads";
    const HostId leader = *quorum.leader();
    std::vector<HostId> others = voters(quorum, leader);
    std::erase(others, leader);
    if (others.empty()) return {};
    const HostId to = others[static_cast<std::size_t>(rng.below(others.size()))];
    for (int i = 0; i < 20; ++i) {
      quorum.propose(leader, 1);
      quorum.run_for(milliseconds(1));
    }
    const std::size_t before = quorum.counts().hand_overs;
    quorum.transfer(leader, to);
    if (!within(quorum, seconds(2), [&] { return quorum.counts().hand_overs > before; })) {
      return "leader " + name_of(leader) + " does not hand over to " + name_of(to);
    }
    if (!is_led(quorum) || quorum.leader() != to) return name_of(to) + " does not lead then";
  }
  return {};
}

std::string promote_unnotified(Quorum& quorum, Rng& rng) {
  if (!is_led(quorum)) return "nobody leads";
  const std::optional<HostId> spare = some_spare(quorum);
  if (!spare || !is_led(quorum)) return {};
  const HostId old = *quorum.leader();
  std::vector<HostId> others = voters(quorum, old);
  std::erase(others, old);
  // With a sole voter, the new voter could not be elected without the dead leader's vote.
  if (others.empty()) return {};
  quorum.run_for(milliseconds(200));  // lets the leader learn that the spare has the whole log
  quorum.network().cut(old, *spare);
  const bool promoted = quorum.leader() == old && change(quorum, raft::ChangeKind::Promote, *spare);
  quorum.run_for(milliseconds(100));  // lets the others receive the change
  if (promoted) {
    quorum.crash(old);
    if (rng.chance(50)) quorum.alarm(old);
    // Leaves just enough voters for an election, including the new one.
    const std::size_t majority = (others.size() + 2) / 2 + 1;
    for (std::size_t left = others.size() + 1; left > majority; --left) {
      quorum.crash(others[left - 2]);
    }
  }
  const bool led = is_led(quorum);
  quorum.network().heal(quorum.now());
  for (HostId id = 0; id < quorum.size(); ++id) quorum.start(id);
  if (!led) return name_of(*spare) + " has a vote and elects nobody after " + name_of(old);
  return is_led(quorum) ? "" : "nobody leads when all are back";
}

std::string succeed(Quorum& quorum) {
  if (!is_led(quorum)) return "nobody leads";
  const HostId old = *quorum.leader();
  quorum.crash(old);
  quorum.alarm(old);
  quorum.run_for(milliseconds(300));
  quorum.start(old);
  if (!is_led(quorum)) return "nobody leads after " + name_of(old);
  quorum.run_for(seconds(1));
  if (!is_led(quorum)) return "the leader after " + name_of(old) + " was deposed";
  const HostId next = *quorum.leader();
  const raft::Term term = quorum.engine(next)->term();
  quorum.run_for(seconds(4));
  if (quorum.leader() == next && quorum.engine(next)->term() == term) return {};
  return "leader " + name_of(next) + " was deposed, though nothing was wrong with it";
}

std::string remove_unnotified(Quorum& quorum, Rng& rng) {
  if (!is_led(quorum)) return "nobody leads";
  const HostId old = *quorum.leader();
  std::vector<HostId> others = voters(quorum, old);
  std::erase(others, old);
  if (others.size() < 2) return {};  // no master could be elected after the leader
  const HostId removed = others[static_cast<std::size_t>(rng.below(others.size()))];
  quorum.network().cut(old, removed);
  // If the change fails, the master is only cut off for a while.
  (void)change(quorum, raft::ChangeKind::Remove, removed);
  quorum.network().heal(quorum.now());
  return succeed(quorum);  // immediately, while the removed master still follows the old leader
}

std::string set_back(Quorum& quorum, const OldDisk& old) {
  quorum.run_for(seconds(1));  // lets each master learn the progress of the others
  if (!is_led(quorum) || !quorum.alive(old.host)) return "nobody leads, or not all run";
  const raft::Stored& disk = quorum.disk(old.host);
  const std::vector<HostId> all = voters(quorum, *quorum.leader());
  const bool votes = std::find(all.begin(), all.end(), old.host) != all.end();
  if (!votes || all.size() < 3 || old.disk.self != disk.self || end_of(old.disk) >= end_of(disk)) {
    return {};
  }
  // A sole voter leads without contacting any master, so it cannot find out in time.
  if (led_alone(old.disk)) return {};
  quorum.set_back(old.host, old.disk);
  if (!within(quorum, seconds(2), [&] { return !quorum.alive(old.host); })) {
    return name_of(old.host) + " does not find out that its disk was set back";
  }
  const std::size_t before = quorum.history().acknowledged();
  const auto writes = [&] {
    if (const std::optional<HostId> leader = quorum.leader()) quorum.propose(*leader, 1);
    return quorum.history().acknowledged() > before;
  };
  return within(quorum, seconds(5), writes) ? "" : "no write is acknowledged without it";
}

}  // namespace muster::sim
