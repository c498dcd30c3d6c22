#include "quorum_faults.h"

#include <algorithm>
#include <utility>

namespace muster::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kLasting = milliseconds(1500);     // mean
constexpr Duration kHuntAtMost = milliseconds(3500);  // between two blows at leaders

}  // namespace

std::vector<Fault> quorum_faults() {
  return {Fault::Kill,      Fault::Freeze,     Fault::Cut,       Fault::Partition,
          Fault::Flap,      Fault::Loss,       Fault::Duplicate, Fault::Spikes,
          Fault::DiskStall, Fault::DiskFull,   Fault::ClockSkew, Fault::LeaderKill,
          Fault::Outage,    Fault::Transfer,   Fault::Change,    Fault::SmallSnapshots,
          Fault::Disorder,  Fault::LostChange, Fault::SetBack};
}

void change_masters(Quorum& quorum, HostId leader, Rng& rng) {
  if (!quorum.alive(leader)) return;
  const std::map<HostId, bool> masters = quorum.masters(leader);
  const auto voters = std::count_if(masters.begin(), masters.end(),
                                    [](const auto& master) { return master.second; });
  const auto whom = static_cast<HostId>(rng.below(quorum.size()));
  const auto known = masters.find(whom);
  if (known == masters.end()) {
    quorum.change(leader, raft::ChangeKind::Add, whom);
  } else if (!known->second && rng.chance(80)) {
    quorum.change(leader, raft::ChangeKind::Promote, whom);
  } else if (!known->second || voters > (quorum.size() > 2 ? 2 : 1)) {
    quorum.change(leader, raft::ChangeKind::Remove, whom);
  }
}

QuorumFaults::QuorumFaults(Quorum& quorum, std::set<Fault> kinds, Duration pace, std::uint64_t seed)
    : quorum_(quorum),
      kinds_(std::move(kinds)),
      pace_(pace),
      rng_(seed),
      calm_(quorum.network().quality()),
      quality_(calm_) {}

void QuorumFaults::begin() {
  on_ = true;
  for (const Fault kind : kinds_) {
    // How the world is built, or what its clients ask for: not what happens to it.
    if (kind == Fault::ClockSkew || kind == Fault::SmallSnapshots || kind == Fault::Disorder ||
        kind == Fault::Transfer || kind == Fault::Change || kind == Fault::SetBack) {
      continue;
    }
    if (kind == Fault::LeaderKill) {
      hunt_leaders();
    } else {
      next(kind);
    }
  }
}

void QuorumFaults::next(Fault kind) {
  const bool rare = kind == Fault::Outage || kind == Fault::LostChange;
  const Duration mean = rare ? 6 * pace_ : pace_;
  later(exponential(milliseconds(10), mean, rng_), [this, kind] {
    strike(kind);
    next(kind);
  });
}

// Nothing of it happens after end().
void QuorumFaults::later(Duration after, std::function<void()> what) {
  quorum_.at(quorum_.now() + after, [this, what = std::move(what)] {
    if (on_) what();
  });
}

void QuorumFaults::start_later(HostId id) {
  later(exponential(milliseconds(50), kLasting, rng_), [this, id] { quorum_.start(id); });
}

void QuorumFaults::strike(Fault kind) {
  const Duration lasting = exponential(milliseconds(10), kLasting, rng_);
  if (kind == Fault::Outage) {
    for (HostId id = 0; id < quorum_.size(); ++id) {
      quorum_.crash(id);
      start_later(id);
    }
  } else if (kind == Fault::LostChange) {
    lose_change();
  } else if (kind == Fault::Kill || kind == Fault::Freeze || kind == Fault::DiskStall ||
             kind == Fault::DiskFull) {
    strike_host(kind, any_host(), lasting);
  } else {
    strike_links(kind, lasting);
  }
}

void QuorumFaults::strike_host(Fault kind, HostId id, Duration lasting) {
  if (kind == Fault::Kill) {
    quorum_.crash(id);
    if (rng_.chance(50)) quorum_.alarm(id);
    start_later(id);
  } else if (kind == Fault::Freeze) {
    quorum_.freeze(id);
    if (rng_.chance(25)) quorum_.alarm(id);  // a false one
    later(lasting, [this, id] { quorum_.thaw(id); });
  } else if (kind == Fault::DiskStall) {
    DiskQuality bad;
    bad.stall_percent = 30;
    bad.stall = seconds(3);
    quorum_.set_disk(id, bad);
    later(2 * lasting, [this, id] { quorum_.set_disk(id, {}); });
  } else {
    quorum_.fill_disk(id, true);
    later(lasting, [this, id] { quorum_.fill_disk(id, false); });
  }
}

void QuorumFaults::strike_links(Fault kind, Duration lasting) {
  Network& network = quorum_.network();
  std::vector<std::pair<HostId, HostId>> cuts;
  const std::uint64_t sides = rng_.next();
  const HostId a = any_host();
  const HostId b = any_host();
  for (HostId from = 0; from < quorum_.size(); ++from) {
    for (HostId to = 0; to < quorum_.size(); ++to) {
      const bool apart = (((sides >> from) ^ (sides >> to)) & 1) != 0;
      if (kind == Fault::Partition && apart) cuts.emplace_back(from, to);
      if (kind == Fault::Cut && from == a && to == b) cuts.emplace_back(from, to);
      if (kind == Fault::Flap && from != to && (from == a || to == a)) cuts.emplace_back(from, to);
    }
  }
  for (const auto& [from, to] : cuts) network.cut(from, to);
  if (kind == Fault::Loss) quality_.loss_percent = 1 + static_cast<unsigned>(rng_.below(25));
  if (kind == Fault::Duplicate) {
    quality_.duplicate_percent = 1 + static_cast<unsigned>(rng_.below(20));
  }
  if (kind == Fault::Spikes) {
    quality_.spike_percent = 1 + static_cast<unsigned>(rng_.below(10));
    quality_.spike = milliseconds(800);
  }
  network.set_quality(quality_);
  later(lasting, [this, kind, cuts] {
    for (const auto& [from, to] : cuts) quorum_.network().mend(from, to, quorum_.now());
    if (kind == Fault::Loss) quality_.loss_percent = calm_.loss_percent;
    if (kind == Fault::Duplicate) quality_.duplicate_percent = calm_.duplicate_percent;
    if (kind == Fault::Spikes) quality_.spike_percent = calm_.spike_percent;
    quorum_.network().set_quality(quality_);
  });
}

// The links that are open are drawn anew and whoever leads mostly crashes: so that many terms have
// entries that few masters hold.
void QuorumFaults::hunt_leaders() {
  Network& network = quorum_.network();
  network.heal(quorum_.now());
  if (rng_.chance(75)) {
    for (HostId a = 0; a < quorum_.size(); ++a) {
      for (HostId b = 0; b < a; ++b) {
        if (!rng_.chance(45)) continue;
        network.cut(a, b);
        if (rng_.chance(85)) network.cut(b, a);
      }
    }
  }
  if (rng_.chance(60)) {
    for (const HostId id : quorum_.leaders()) {
      quorum_.crash(id);
      start_later(id);
      if (rng_.chance(70)) break;
    }
  }
  later(milliseconds(100) + rng_.below(kHuntAtMost), [this] { hunt_leaders(); });
}

void QuorumFaults::cut_off(HostId id, std::optional<HostId> but_for) {
  for (HostId other = 0; other < quorum_.size(); ++other) {
    if (other == id || other == but_for) continue;
    quorum_.network().cut(id, other);
    quorum_.network().cut(other, id);
  }
}

// One master is away while others come and go. Then the leader, cut off, writes one more change,
// and the power fails. It is elected again, since its log is the longest, and dies when only the
// one that was away has heard it: that one knows of all those changes from a leader that does not
// know which of them were agreed on, and the last is lost.
void QuorumFaults::lose_change() {
  const HostId away = any_host();
  quorum_.crash(away);
  const auto change = [this] {
    if (const std::optional<HostId> leader = quorum_.leader()) {
      change_masters(quorum_, *leader, rng_);
    }
  };
  Duration after = milliseconds(700);
  for (auto left = 1 + rng_.below(std::uint64_t{4}); left > 0; --left) {
    later(after, change);
    after += milliseconds(50) + rng_.below(Duration(milliseconds(400)));
  }
  later(after, [this, change] {
    if (const std::optional<HostId> leader = quorum_.leader()) cut_off(*leader, std::nullopt);
    for (int tries = 0; tries < 4; ++tries) change();  // the first that it takes
  });
  after += milliseconds(5) + rng_.below(Duration(milliseconds(40)));
  later(after, [this, away] {
    const std::vector<HostId> leaders = quorum_.leaders();
    for (HostId id = 0; id < quorum_.size(); ++id) {
      const bool early = id == away || rng_.chance(60) ||
                         std::find(leaders.begin(), leaders.end(), id) != leaders.end();
      quorum_.crash(id);
      early ? quorum_.start(id) : start_later(id);
    }
    quorum_.network().heal(quorum_.now());
  });
  later(after, [this, away] { seize_leader(away, quorum_.now() + seconds(3)); });
}

// Before anything can be agreed on in its term, whoever is elected is heard by `alone` only.
void QuorumFaults::seize_leader(HostId alone, Instant until) {
  const std::vector<HostId> leaders = quorum_.leaders();
  if (leaders.empty()) {
    if (quorum_.now() >= until) return;
    return later(std::chrono::microseconds(200),
                 [this, alone, until] { seize_leader(alone, until); });
  }
  for (const HostId id : leaders) cut_off(id, alone);
  later(milliseconds(5) + rng_.below(Duration(milliseconds(100))), [this, alone, leaders] {
    for (const HostId id : leaders) {
      quorum_.crash(id);
      start_later(id);
    }
    quorum_.network().heal(quorum_.now());
    cut_off(alone, std::nullopt);  // it would win the next election, and lose nothing
  });
  later(seconds(2), [this] { quorum_.network().heal(quorum_.now()); });
}

void QuorumFaults::end() {
  on_ = false;
  quorum_.network().heal(quorum_.now());
  quorum_.network().set_quality(calm_);
  for (HostId id = 0; id < quorum_.size(); ++id) {
    quorum_.set_disk(id, {});
    quorum_.fill_disk(id, false);
    quorum_.start(id);
    quorum_.thaw(id);
  }
}

}  // namespace muster::sim
