#include "agent/core/node/session.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

Session::Session(SessionOptions options, std::vector<std::pair<NodeName, Address>> masters,
                 rpc::Hello hello, StreamIds& ids, Rng& rng, Instant now)
    : options_(options),
      masters_(std::move(masters), rng),
      heartbeats_(options.heartbeat_interval, options.silence_max),
      rumors_(options.word_interval, options.word_interval_cap),
      standbys_(ids, rng),
      hello_(std::move(hello)),
      ids_(ids),
      rng_(rng),
      retry_(options.retry_initial),
      reply_timeout_(options.reply_timeout),
      deadline_(now) {}

void Session::connect(NodeName name, Address to, Instant now) {
  postponed_.reset();
  if (now < connect_not_before_) {
    postponed_.emplace(std::move(name), std::move(to));
    deadline_ = connect_not_before_;
    return;
  }
  is_trying_once_ = is_second_try_ = false;
  if (const auto coordinator = standbys_.coordinator_after(lease().epoch())) {
    const StandbyStreams::Answered standby = standbys_.take(coordinator->first);
    state_ = State::Asking;
    stream_ = standby.stream;
    peer_ = standby.master;
    on_reply(standby.reply, now);
    // This may be a tick, which must leave nothing due. The first heartbeat follows the Register
    // in a later one.
    deadline_ = std::max(deadline_, now + std::chrono::milliseconds(1));
    standbys_.tick(now);
    return drain_standbys();
  }
  state_ = State::Connecting;
  stream_ = ids_.next();
  peer_ = std::move(name);
  deadline_ = now + options_.connect_timeout;
  effects_.emplace_back(OpenStream{stream_, std::move(to), options_.is_master || wants_leases()});
}

void Session::connect_next(Instant now) {
  if (auto next = std::exchange(postponed_, std::nullopt))
    return connect(std::move(next->first), std::move(next->second), now);
  if (auto candidate = is_trying_once_ ? std::nullopt : masters_.take_candidate()) {
    connect(std::move(candidate->first), std::move(candidate->second), now);
    is_trying_once_ = true;
    return;
  }
  auto [name, address] = masters_.take_next();
  connect(std::move(name), std::move(address), now);
}

// Agents with leases get to the next coordinator first, and the others do not all come at once.
void Session::lose_registration(const std::string& why, Instant now) {
  if (state_ != State::Registered) return;
  effects_.emplace_back(SessionDown{peer_, why, heartbeats_.last_ack()});
  if (const Duration wait = heartbeats_.reconnect_wait(); wait > Duration{0})
    connect_not_before_ = now + wait / 2 + rng_.below(wait);
}

void Session::drop(const std::string& why, Instant retry_at, Instant now) {
  lose_registration(why, now);
  state_ = State::Idle;
  heartbeats_.on_stream_lost();
  rumors_.end_doubt();
  stream_ = 0;
  deadline_ = retry_at;
}

// The next one is asked at once.
void Session::give_up(const std::string& why, Instant now) {
  note_unreached(why, now);
  effects_.emplace_back(CloseStream{stream_, why});
  drop(why, now, now);
  connect_next(now);
}

// If it is the one that was just found to be gone: the others are asked first, and not believed
// when they still lead there.
void Session::avoid_coordinator(Instant now) {
  if (peer_ == coordinator_) masters_.avoid(peer_, now + options_.patience);
}

void Session::on_reached(StreamId stream, Instant now) {
  if (!owns(stream) || state_ != State::Connecting) return;
  masters_.on_reached(peer_);
  state_ = State::Shaking;
  deadline_ = now + reply_timeout_ + heartbeats_.busy_allowance();
}

void Session::on_opened(StreamId stream, Instant now) {
  if (!standbys_.master_on(stream).empty()) effects_.emplace_back(SendFrame{stream, hello_});
  if (!owns(stream) || (state_ != State::Connecting && state_ != State::Shaking)) return;
  state_ = State::Asking;
  masters_.on_reached(peer_);
  deadline_ = now + reply_timeout_ + heartbeats_.busy_allowance();
  named_cluster_ = !hello_.cluster_id.empty();
  effects_.emplace_back(SendFrame{stream_, hello_});
}

void Session::note_unreached(const std::string& why, Instant now) {
  if (state_ == State::Connecting) masters_.on_unreached(peer_, why, now);
}

void Session::on_closed(StreamId stream, const std::string& why, Instant now) {
  if (!standbys_.master_on(stream).empty()) standbys_.on_closed(stream, now);
  if (!owns(stream)) return;
  note_unreached(why, now);
  // A firewall or a VPN may have reset it. If the coordinator is gone, its host says so at once.
  const auto same = masters_.address_of(peer_);
  if (state_ == State::Registered && rumors_.successor().empty() && same &&
      heartbeats_.reconnect_wait() == Duration{0}) {
    drop(why, now, now);
    connect(peer_, *same, now);
    is_second_try_ = true;
    return;
  }
  if (state_ != State::Waiting) avoid_coordinator(now);
  const bool was_good = state_ == State::Registered || state_ == State::Waiting || is_second_try_;
  if (was_good) retry_ = options_.retry_initial;
  const NodeName successor = rumors_.successor();
  drop(why, was_good ? now : now + retry_ + rng_.below(retry_), now);
  retry_ = std::min(retry_ * 2, options_.retry_cap);
  if (!successor.empty()) on_coordinator(successor, now);
}

void Session::on_frame(StreamId stream, const rpc::Frame& frame, Instant now) {
  const auto* reply = get_if<rpc::HelloReply>(&frame);
  if (reply != nullptr && !standbys_.master_on(stream).empty())
    return on_standby_reply(stream, *reply, now);
  if (!owns(stream)) return;
  if (reply != nullptr) return on_reply(*reply, now);
  const auto* ack = get_if<rpc::HeartbeatAck>(&frame);
  if (ack != nullptr && state_ == State::Registered) on_ack(*ack, now);
}

void Session::on_ack(const rpc::HeartbeatAck& ack, Instant now) {
  if (!heartbeats_.is_valid(ack, now)) return;
  if (!ack.leases.empty()) {
    effects_.emplace_back(LeasesAnswered{Instant(Duration(ack.sent_at_ns)), ack.leases});
    return;
  }
  rumors_.on_ack(ack.sequence);
  if (heartbeats_.on_ack(ack, now)) beat_now(now);
  keep_standbys(now);
}

void Session::keep_standbys(Instant now) {
  const Duration spread = 2 * heartbeats_.busy_allowance();
  std::vector<MasterList::Entry> others;
  if (spread != Duration{0}) others = masters_.current();
  std::erase_if(others, [&](const MasterList::Entry& one) { return one.first == peer_; });
  standbys_.keep(others, spread, now);
  drain_standbys();
}

void Session::on_standby_reply(StreamId stream, const rpc::HelloReply& reply, Instant now) {
  standbys_.on_reply(stream, reply, now);
  drain_standbys();
  const auto next = standbys_.coordinator_after(lease().epoch());
  if (!next || (registered() && peer_ == next->first)) return;
  switch_to(next->first, next->second, now);
}

void Session::switch_to(const NodeName& coordinator, const Address& at, Instant now) {
  const std::string why = "the coordinator is " + coordinator;
  if (stream_ != 0) effects_.emplace_back(CloseStream{stream_, why});
  drop(why, now, now);
  coordinator_ = coordinator;
  connect(coordinator, at, now);
}

void Session::drain_standbys() {
  for (StandbyStreams::Effect& effect : standbys_.take_effects())
    std::visit([&](auto& order) { effects_.emplace_back(std::move(order)); }, effect);
}

void Session::on_reply(const rpc::HelloReply& reply, Instant now) {
  reply_timeout_ = options_.reply_timeout;
  unanswered_ = 0;
  const std::string& ours = hello_.cluster_id;
  // The first answer of a new cluster's coordinator may arrive after the id that it has made.
  const bool older = reply.cluster_id.empty() && !named_cluster_;
  const bool differs = !ours.empty() && reply.cluster_id != ours && !older;
  if (reply.refused) return on_refusal(reply.why, differs && !reply.cluster_id.empty(), now);
  // It would have everything stopped that runs here.
  if (reply.here && differs) {
    return on_refusal("it begins another cluster than " + ours +
                          ", to which this data directory belongs: restore a snapshot there, or "
                          "give this agent an empty data_dir",
                      true, now);
  }
  if (reply.here && reply.state_version < kOldestPeer) {
    effects_.emplace_back(
        SessionRefused{"coordinator " + peer_ + " is too old for this agent: " + kOldPeerRemedy});
    effects_.emplace_back(CloseStream{stream_, "too old"});
    return drop("too old", now + options_.retry_cap, now);
  }
  masters_.on_accepted();
  on_masters(reply.masters);
  coordinator_ = reply.coordinator;
  peer_reads_ = reply.state_version;
  // Followers believe in a dead leader until their election time-out: whoever was just found to be
  // gone is not asked again because of them. The stream stays, and they will say who is next.
  const bool stale = !reply.here && masters_.is_avoided(reply.coordinator, now);
  if (reply.here) {
    rumors_.end_doubt();
    if (state_ == State::Registered) return;
    state_ = State::Registered;
    coordinator_ = peer_;
    refusal_.clear();
    retry_ = options_.retry_initial;
    masters_.on_registered();
    rumors_.on_registered(now);
    heartbeats_.on_registered(now);
    deadline_ = now;
    effects_.emplace_back(SessionUp{peer_});
    return;
  }
  if (!reply.coordinator.empty() && reply.coordinator != peer_ && !stale) {
    effects_.emplace_back(CloseStream{stream_, "the coordinator is " + reply.coordinator});
    // The configured address wins over the told one: a master cannot send an agent elsewhere.
    const auto to = masters_.address_of(reply.coordinator);
    drop("the coordinator is " + reply.coordinator, to ? now : now + options_.retry_cap, now);
    if (to) connect(reply.coordinator, *to, now);
    return;
  }
  if (const NodeName next = rumors_.successor(); knows(next)) return on_coordinator(next, now);
  lose_registration("stepped down", now);
  state_ = State::Waiting;
  deadline_ = now + options_.patience;
}

// One master whose configuration is wrong, or who is no master any more, must not end the agents
// that the others take. Nor may a master of another cluster end any agent of ours: it has the
// address of one that we had, and addresses change hands again.
void Session::on_refusal(const std::string& why, bool foreign, Instant now) {
  if (is_trying_once_ && state_ == State::Asking) return give_up("refused", now);
  const std::string before = std::exchange(refusal_, peer_ + " refuses this agent: " + why);
  // Another master that finds the Hello good, as the own one does, has the refusals counted anew.
  const bool news = masters_.on_refused(peer_) && refusal_ != before;
  const bool others = masters_.was_ever_accepted() || !masters_.all_refuse();
  if (foreign || (others && state_ == State::Asking)) {
    if (news) effects_.emplace_back(SessionRebuffed{peer_, refusal_});
  } else {
    effects_.emplace_back(SessionRefused{refusal_});
  }
  effects_.emplace_back(CloseStream{stream_, "refused"});
  const bool all = masters_.all_refuse();
  // The next master may be the coordinator, and a lease may depend on reaching it soon.
  const Duration pause = foreign && all                   ? options_.foreign_pause
                         : news && !all && wants_leases() ? options_.retry_initial
                                                          : options_.retry_cap;
  drop(why, now + pause, now);
}

void Session::on_coordinator(const NodeName& name, Instant now) {
  if (name.empty() || (peer_ == name && state_ != State::Idle)) return;
  const auto to = masters_.address_of(name);
  if (!to) return;
  switch_to(name, *to, now);
}

void Session::on_leader_heard(const NodeName& name, std::uint64_t term, Instant now) {
  if (term <= lease().epoch() || !knows(name)) return;
  if (peer_ == name && state_ != State::Idle) return;
  if (masters_.is_avoided(name, now) || !rumors_.admit(now)) return;
  if (state_ != State::Registered) return on_coordinator(name, now);
  beat(now);
  deadline_ = now + options_.doubt_max;
  rumors_.begin_doubt(name, heartbeats_.sequence(), deadline_);
}

bool Session::send(rpc::Frame frame) {
  if (state_ != State::Registered) return false;
  effects_.emplace_back(SendFrame{stream_, std::move(frame)});
  return true;
}

// Standby streams are opened only while there is a coordinator, so they never delay the search.
Instant Session::deadline() const {
  return registered() ? std::min(deadline_, standbys_.deadline()) : deadline_;
}

void Session::tick(Instant now) {
  if (registered()) {
    standbys_.tick(now);
    drain_standbys();
  }
  if (now < deadline_) return;
  switch (state_) {
    case State::Idle: return connect_next(now);
    case State::Shaking:
    case State::Asking:
      if (++unanswered_ % masters_.size() == 0) {
        reply_timeout_ = std::min(reply_timeout_ * 2, options_.reply_timeout_cap);
      }
      [[fallthrough]];
    case State::Connecting: avoid_coordinator(now); [[fallthrough]];
    case State::Waiting: return give_up("no answer in time", now);
    case State::Registered: {
      if (heartbeats_.is_coordinator_silent(now)) {
        avoid_coordinator(now);
        return give_up("the coordinator is silent", now);
      }
      const NodeName next = rumors_.take_due_successor(now);
      if (knows(next)) {
        avoid_coordinator(now);
        return on_coordinator(next, now);
      }
      return beat(now);
    }
  }
}

void Session::beat(Instant now) {
  effects_.emplace_back(SendFrame{stream_, heartbeats_.take_next(now)});
  deadline_ = std::min(now + heartbeats_.interval(), rumors_.deadline());
}

void Session::want(const failover::WantLease& lease, Instant now) {
  if (heartbeats_.want(lease)) beat_now(now);
}

void Session::set_health(rpc::NodeHealth health, Instant now) {
  if (heartbeats_.set_health(std::move(health))) beat_now(now);
}

void Session::hurry(Instant now) {
  heartbeats_.cancel_reconnect_wait();
  connect_not_before_ = {};
  if (postponed_) deadline_ = std::min(deadline_, now);
}

void Session::beat_now(Instant now) {
  if (state_ == State::Registered) deadline_ = std::min(deadline_, now);
}

std::vector<SessionEffect> Session::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::agent
