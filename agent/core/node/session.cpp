#include "agent/core/node/session.h"

#include <algorithm>
#include <utility>

namespace muster::agent {
namespace {

std::vector<std::pair<NodeName, Address>> listed(const std::vector<rpc::MasterAddress>& masters) {
  std::vector<std::pair<NodeName, Address>> out;
  out.reserve(masters.size());
  for (const rpc::MasterAddress& master : masters) out.emplace_back(master.name, master.rpc);
  return out;
}

}  // namespace

Session::Session(SessionOptions options, std::vector<std::pair<NodeName, Address>> masters,
                 rpc::Hello hello, StreamIds& ids, Rng& rng, Instant now)
    : options_(options),
      configured_(masters),
      masters_(std::move(masters)),
      hello_(std::move(hello)),
      ids_(ids),
      rng_(rng),
      word_wait_(options.word_interval),
      retry_(options.retry_initial),
      reply_timeout_(options.reply_timeout),
      deadline_(now) {
  CHECK(!masters_.empty());
  next_master_ = static_cast<std::size_t>(rng_.below(masters_.size()));
}

void Session::connect(NodeName name, Address to, Instant now) {
  postponed_.reset();
  if (now < connect_not_before_) {
    postponed_.emplace(std::move(name), std::move(to));
    deadline_ = connect_not_before_;
    return;
  }
  state_ = State::Connecting;
  stream_ = ids_.next();
  is_trying_once_ = is_second_try_ = false;
  peer_ = std::move(name);
  deadline_ = now + options_.connect_timeout;
  effects_.emplace_back(OpenStream{stream_, std::move(to), options_.is_master || !wanted_.empty()});
}

void Session::connect_next(Instant now) {
  if (auto next = std::exchange(postponed_, std::nullopt))
    return connect(std::move(next->first), std::move(next->second), now);
  if (!try_once_masters_.empty() && !is_trying_once_) {
    connect(try_once_masters_.front().first, try_once_masters_.front().second, now);
    try_once_masters_.erase(try_once_masters_.begin());
    is_trying_once_ = true;
    return;
  }
  const auto& [name, address] = masters_[next_master_];
  next_master_ = (next_master_ + 1) % masters_.size();
  connect(name, address, now);
}

// Agents with leases get to the next coordinator first, and the others do not all come at once.
void Session::lose_registration(const std::string& why, Instant now) {
  if (state_ != State::Registered) return;
  effects_.emplace_back(SessionDown{peer_, why, last_ack_});
  if (reconnect_wait_ > Duration{0} && wanted_.empty())
    connect_not_before_ = now + reconnect_wait_ / 2 + rng_.below(reconnect_wait_);
}

void Session::drop(const std::string& why, Instant retry_at, Instant now) {
  lose_registration(why, now);
  state_ = State::Idle;
  clocks_.reset();
  successor_.clear();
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
  if (peer_ != coordinator_) return;
  unreachable_ = peer_;
  unreachable_until_ = now + options_.patience;
  if (masters_[next_master_].first == peer_) next_master_ = (next_master_ + 1) % masters_.size();
}

std::optional<Address> Session::address_of(const NodeName& name) const {
  const auto found = std::find_if(masters_.begin(), masters_.end(),
                                  [&](const auto& master) { return master.first == name; });
  if (found == masters_.end()) return std::nullopt;
  return found->second;
}

void Session::on_masters(const std::vector<rpc::MasterAddress>& masters) {
  if (masters.empty()) return;
  told_ = listed(masters);
  list_masters();
}

void Session::on_masters_heard(const std::vector<rpc::MasterAddress>& masters) {
  heard_ = listed(masters);
  list_masters();
}

void Session::try_once(const rpc::MasterAddress& master) {
  const std::pair one{master.name, master.rpc};
  const auto has = [&](const Masters& all) {
    return std::find(all.begin(), all.end(), one) != all.end();
  };
  if (try_once_masters_.size() < rpc::kMastersMax && !has(masters_) && !has(try_once_masters_))
    try_once_masters_.push_back(one);
}

void Session::list_masters() {
  Masters all;
  for (const Masters* source : {&told_, &configured_, &heard_}) {
    for (const auto& one : *source) {
      const bool named = std::any_of(all.begin(), all.end(),
                                     [&](const auto& other) { return other.first == one.first; });
      if (!named) all.push_back(one);
    }
  }
  if (all == masters_) return;
  masters_ = std::move(all);
  next_master_ %= masters_.size();
}

void Session::on_reached(StreamId stream, Instant now) {
  if (!owns(stream) || state_ != State::Connecting) return;
  unreached_.erase(peer_);
  state_ = State::Shaking;
  deadline_ = now + reply_timeout_ + busy_allowance();
}

void Session::on_opened(StreamId stream, Instant now) {
  if (!owns(stream) || (state_ != State::Connecting && state_ != State::Shaking)) return;
  state_ = State::Asking;
  unreached_.erase(peer_);
  deadline_ = now + reply_timeout_ + busy_allowance();
  named_cluster_ = !hello_.cluster_id.empty();
  effects_.emplace_back(SendFrame{stream_, hello_});
}

void Session::note_unreached(const std::string& why, Instant now) {
  const std::optional<Address> address = address_of(peer_);
  if (state_ == State::Connecting && address)
    unreached_.try_emplace(peer_, Unreached{*address, why, now});
}

void Session::on_closed(StreamId stream, const std::string& why, Instant now) {
  if (!owns(stream)) return;
  note_unreached(why, now);
  // A firewall or a VPN may have reset it. If the coordinator is gone, its host says so at once.
  const auto same = address_of(peer_);
  if (state_ == State::Registered && successor_.empty() && same &&
      (reconnect_wait_ == Duration{0} || !wanted_.empty())) {
    drop(why, now, now);
    connect(peer_, *same, now);
    is_second_try_ = true;
    return;
  }
  if (state_ != State::Waiting) avoid_coordinator(now);
  const bool was_good = state_ == State::Registered || state_ == State::Waiting || is_second_try_;
  if (was_good) retry_ = options_.retry_initial;
  const NodeName successor = successor_;
  drop(why, was_good ? now : now + retry_ + rng_.below(retry_), now);
  retry_ = std::min(retry_ * 2, options_.retry_cap);
  if (!successor.empty()) on_coordinator(successor, now);
}

void Session::on_frame(StreamId stream, const rpc::Frame& frame, Instant now) {
  if (!owns(stream)) return;
  if (const auto* reply = get_if<rpc::HelloReply>(&frame)) return on_reply(*reply, now);
  const auto* ack = get_if<rpc::HeartbeatAck>(&frame);
  if (ack != nullptr && state_ == State::Registered) on_ack(*ack, now);
}

void Session::on_ack(const rpc::HeartbeatAck& ack, Instant now) {
  // An answer to what was never asked, or was asked in the future, would be a lease without end.
  if (ack.sequence == 0 || ack.sequence > sequence_) return;
  if (ack.sent_at_ns > now.time_since_epoch().count()) return;
  if (!ack.leases.empty()) {
    effects_.emplace_back(LeasesAnswered{Instant(Duration(ack.sent_at_ns)), ack.leases});
    return;
  }
  last_ack_ = now;
  if (ack.sequence >= doubt_beat_) successor_.clear();
  clocks_.reset();
  if (ack.clock != WallTime{}) clocks_ = Clocks{ack.clock, wall_.wall_at(now)};
  lease_.on_granted(ack.epoch, Instant(Duration(ack.sent_at_ns)),
                    std::chrono::milliseconds(ack.lease_ms));
  const Duration before = std::exchange(slack_, rpc::slack_of(ack.slack_ms));
  if (slack_ == Duration{0} && before != Duration{0}) beat_now(now);
  reconnect_wait_ = rpc::slack_of(ack.reconnect_ms);
  silence_slack_ = 2 * std::max(before, slack_) + busy_allowance();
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
  accepted_ = true;
  refused_by_.clear();
  on_masters(reply.masters);
  coordinator_ = reply.coordinator;
  peer_reads_ = reply.state_version;
  // Followers believe in a dead leader until their election time-out: whoever was just found to be
  // gone is not asked again because of them. The stream stays, and they will say who is next.
  const bool stale = !reply.here && reply.coordinator == unreachable_ && now < unreachable_until_;
  if (reply.here) {
    successor_.clear();
    if (state_ == State::Registered) return;
    state_ = State::Registered;
    try_once_masters_.clear();
    unreached_.clear();
    coordinator_ = peer_;
    refusal_.clear();
    retry_ = options_.retry_initial;
    word_wait_ = options_.word_interval;
    next_word_ = std::min(next_word_, now + word_wait_);
    last_ack_ = now;
    slack_ = {};  // this coordinator has granted none, and would take a long pause for silence
    deadline_ = now;
    effects_.emplace_back(SessionUp{peer_});
    return;
  }
  if (!reply.coordinator.empty() && reply.coordinator != peer_ && !stale) {
    effects_.emplace_back(CloseStream{stream_, "the coordinator is " + reply.coordinator});
    // The configured address wins over the told one: a master cannot send an agent elsewhere.
    const auto to = address_of(reply.coordinator);
    drop("the coordinator is " + reply.coordinator, to ? now : now + options_.retry_cap, now);
    if (to) connect(reply.coordinator, *to, now);
    return;
  }
  if (const NodeName next = successor_; address_of(next)) return on_coordinator(next, now);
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
  const bool news = refused_by_.insert(peer_).second && refusal_ != before;
  const bool others = accepted_ || refused_by_.size() < masters_.size();
  if (foreign || (others && state_ == State::Asking)) {
    if (news) effects_.emplace_back(SessionRebuffed{peer_, refusal_});
  } else {
    effects_.emplace_back(SessionRefused{refusal_});
  }
  effects_.emplace_back(CloseStream{stream_, "refused"});
  const bool all = refused_by_.size() >= masters_.size();
  drop(why, now + (foreign && all ? options_.foreign_pause : options_.retry_cap), now);
}

void Session::on_coordinator(const NodeName& name, Instant now) {
  if (name.empty() || (peer_ == name && state_ != State::Idle)) return;
  const auto to = address_of(name);
  if (!to) return;
  if (stream_ != 0) effects_.emplace_back(CloseStream{stream_, "the coordinator is " + name});
  drop("the coordinator is " + name, now, now);
  coordinator_ = name;
  connect(name, *to, now);
}

void Session::on_leader_heard(const NodeName& name, std::uint64_t term, Instant now) {
  if (term <= lease_.epoch() || !address_of(name)) return;
  if (peer_ == name && state_ != State::Idle) return;
  if (name == unreachable_ && now < unreachable_until_) return;
  // Anybody who can gossip can say it: false words must not keep an agent busy, nor from its way.
  if (now < next_word_) return;
  next_word_ = now + word_wait_;
  word_wait_ = std::min(word_wait_ * 2, options_.word_interval_cap);
  if (state_ != State::Registered) return on_coordinator(name, now);
  beat(now);
  successor_ = name;
  doubt_beat_ = sequence_;
  doubt_ends_ = now + options_.doubt_max;
  deadline_ = doubt_ends_;
}

bool Session::send(rpc::Frame frame) {
  if (state_ != State::Registered) return false;
  effects_.emplace_back(SendFrame{stream_, std::move(frame)});
  return true;
}

void Session::tick(Instant now) {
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
      if (now - std::max(last_ack_, last_progress_) >= options_.silence_max + silence_slack_) {
        avoid_coordinator(now);
        return give_up("the coordinator is silent", now);
      }
      const NodeName next = now >= doubt_ends_ ? std::exchange(successor_, {}) : NodeName();
      if (address_of(next)) {
        avoid_coordinator(now);
        return on_coordinator(next, now);
      }
      return beat(now);
    }
  }
}

void Session::beat(Instant now) {
  rpc::Heartbeat beat{++sequence_, now.time_since_epoch().count(), applied_, disk_failing_,
                      wall_.wall_at(now)};
  beat.health = health_;
  Duration interval = options_.heartbeat_interval;
  if (wanted_.empty()) {
    interval += slack_;
    beat.slack_ms = rpc::slack_ms_of(slack_);
  }
  for (const auto& [instance, lease] : wanted_) {
    beat.leases.push_back(
        {instance, now < lease.held_until, lease.paused_token, now < lease.promised_until});
    interval = std::min(interval, lease.renew_every);
  }
  effects_.emplace_back(SendFrame{stream_, std::move(beat)});
  deadline_ = successor_.empty() ? now + interval : std::min(now + interval, doubt_ends_);
}

void Session::want(const failover::WantLease& lease, Instant now) {
  if (lease.paused_token != 0) beat_now(now);
  const bool news = lease.wanted ? wanted_.insert_or_assign(lease.instance, lease).second
                                 : wanted_.erase(lease.instance) != 0;
  if (news) beat_now(now);
}

void Session::set_health(rpc::NodeHealth health, Instant now) {
  if (health == health_) return;
  health_ = std::move(health);
  beat_now(now);
}

void Session::hurry(Instant now) {
  reconnect_wait_ = {};
  connect_not_before_ = {};
  if (postponed_) deadline_ = std::min(deadline_, now);
}

void Session::beat_now(Instant now) {
  if (state_ == State::Registered) deadline_ = std::min(deadline_, now);
}

std::vector<SessionEffect> Session::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::agent
