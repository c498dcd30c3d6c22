#include "agent/core/node/standby_streams.h"

#include <algorithm>

namespace muster::agent {

void StandbyStreams::keep(const std::vector<MasterList::Entry>& masters, Duration spread,
                          Instant now) {
  spread_ = spread;
  std::erase_if(standbys_, [&](const auto& entry) {
    const Standby& standby = entry.second;
    if (std::ranges::count(masters, MasterList::Entry(entry.first, standby.address)) != 0)
      return false;
    if (standby.stream != 0)
      effects_.emplace_back(CloseStream{standby.stream, "the standby stream is not needed"});
    return true;
  });
  for (const auto& [name, address] : masters) {
    const auto [entry, is_new] = standbys_.try_emplace(name, Standby{address});
    if (is_new) open_later(entry->second, now);
  }
}

NodeName StandbyStreams::master_on(StreamId stream) const {
  for (const auto& [name, standby] : standbys_) {
    if (stream != 0 && standby.stream == stream) return name;
  }
  return {};
}

void StandbyStreams::on_reply(StreamId stream, const rpc::HelloReply& reply, Instant now) {
  Standby& standby = standbys_.at(master_on(stream));
  if (reply.refused) {
    effects_.emplace_back(CloseStream{stream, "refused"});
    return open_later(standby, now);
  }
  standby.reply = reply;
  standby.due = kNever;
  standby.attempts = 0;
}

void StandbyStreams::on_closed(StreamId stream, Instant now) {
  open_later(standbys_.at(master_on(stream)), now);
}

Duration StandbyStreams::pause_of(const Standby& standby) const {
  constexpr unsigned kDoublingsMax = 2;
  return spread_ * (1U << std::min(standby.attempts, kDoublingsMax));
}

void StandbyStreams::open_later(Standby& standby, Instant now) {
  const Duration pause = pause_of(standby);
  standby = {standby.address, now + pause + rng_.below(pause), standby.attempts};
}

std::optional<MasterList::Entry> StandbyStreams::coordinator_after(std::uint64_t term) const {
  std::optional<MasterList::Entry> found;
  for (const auto& [name, standby] : standbys_) {
    if (!standby.reply.here || standby.reply.term <= term) continue;
    term = standby.reply.term;
    found.emplace(name, standby.address);
  }
  return found;
}

StandbyStreams::Answered StandbyStreams::take(const NodeName& master) {
  Standby standby = std::move(standbys_.extract(master).mapped());
  return {master, standby.stream, std::move(standby.reply)};
}

void StandbyStreams::tick(Instant now) {
  for (auto& [name, standby] : standbys_) {
    if (now < standby.due) continue;
    if (standby.stream != 0) {
      effects_.emplace_back(CloseStream{standby.stream, "no answer in time"});
      open_later(standby, now);
      continue;
    }
    standby.stream = ids_.next();
    standby.due = now + pause_of(standby);
    ++standby.attempts;
    effects_.emplace_back(OpenStream{standby.stream, standby.address});
  }
}

Instant StandbyStreams::deadline() const {
  Instant next = kNever;
  for (const auto& [name, standby] : standbys_) next = std::min(next, standby.due);
  return next;
}

}  // namespace muster::agent
