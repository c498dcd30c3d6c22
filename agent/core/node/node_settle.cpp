// The part of Node that carries what one core decided to the others, and out.
#include <algorithm>
#include <string>
#include <utility>

#include "agent/core/node/last_seen.h"
#include "agent/core/node/node.h"
#include "agent/core/node/status_notice.h"
#include "base/overloaded.h"
#include "discovery/updates.h"

namespace muster::agent {
// Until nobody has anything left to say. Membership first: it feeds the master's decisions.
void Node::settle(Instant now) {
  // A master has it from its own log, which may be a restored one.
  learn_cluster(cluster_id(), now);
  bool busy = true;
  while (busy) {
    busy = drain_swim(now);
    if (supervisor_.cache().services.index != directory_.list().index) {
      supervisor_.on_services(directory_.list(), now);
    }
    busy = drain_supervisor(now) || busy;
    busy = drain_probation() || busy;
    busy = drain_session(now) || busy;
    busy = request_drains(now) || busy;
    busy = drain_master(now) || busy;
    busy = hold_own_address(now) || busy;
    busy = step_shutdown(now) || busy;
  }
  if (session_.registered() && master_ && !master_->forming() && registered_id_ != master_->id()) {
    reports_.clear();    // the registration says everything
    send_register(now);  // it has a log now, or another one
  }
  send_reports(now);
  for (rpc::WitnessReport& report : witness_.take_reports()) session_.send(std::move(report));
  report_health(now);
  drain_checks(now);
  const bool clock_was_off = clock_off_;
  watch_clock();
  if (clock_was_off && !clock_off_) {  // what was refused for it is asked for again
    renewing_.retry(now);
    if (!facts_refused_.empty()) take_again(now);
  }
  renew(now);
  drain_session(now);
  finish_leaving(now);
}

bool Node::drain_swim(Instant now) {
  std::vector<health::SwimEffect> effects = swim_.take_effects();
  for (health::SwimEffect& effect : effects) {
    visit(Overloaded{
              [&](health::MemberChanged& change) { on_member_changed(change, now); },
              [&](health::NameTaken& taken) {
                std::string why =
                    "the name " + options_.info.name + " is in use by the agent at " +
                    taken.other.text() +
                    ": give this one another node.name; if it was cloned from that machine, ";
                why += trust_.secured()
                           ? "move its data_dir away and `muster join` it under its own name"
                           : "move its data_dir away first";
                emit(Halt{78, std::move(why)});
                halted_ = true;
              },
              [&](health::NameHeld& held) {
                emit(Notice{Level::Warning, "the other members know " + options_.info.name +
                                                " at " + held.other.text() +
                                                ": this agent joins them when nothing answers "
                                                "there any more"});
              },
              [&](health::OutsiderMet& met) { log_outsider(met.outsider); },
              [&](health::Conflict& conflict) {
                std::string text = "two agents are named " + conflict.name + ": " +
                                   conflict.known.text() + " stays, ";
                text += conflict.claimed.text() + " is ignored";
                emit(Notice{Level::Error, std::move(text), {.node = conflict.name}});
              },
              [&](health::LeaderHeard& heard) {
                session_.on_leader_heard(heard.name, heard.term, now);
              },
              [&](auto& other) { emit(std::move(other)); },
          },
          effect);
  }
  return !effects.empty();
}

void Node::log_outsider(const health::Outsider& outsider) {
  std::string text = outsider.name + (outsider.at.host.empty() ? "" : " at " + outsider.at.host);
  text += " belongs to another cluster";
  if (outsider.cluster == fnv1a64(options_.cluster)) {
    text += " that is called \"" + options_.cluster + "\" too (" +
            health::cluster_text(outsider.cluster_id) + ", this is " + cluster_id() + ")";
  }
  emit(Notice{Level::Warning,
              text + ": it is ignored; see whether `join` and `masters` name the right addresses, "
                     "there and here",
              {.node = outsider.name}});
}

// Whoever gossips may call itself a master: what it is worth, a stream to it shows.
std::vector<rpc::MasterAddress> Node::masters_heard() const {
  std::vector<rpc::MasterAddress> masters;
  for (const health::Member& member : swim_.members()) {
    const bool counts = member.meta().master && is_live(member) && !member.meta().rpc.host.empty();
    if (counts && masters.size() < rpc::kMastersMax && member.name() != options_.info.name) {
      masters.push_back({member.name(), member.meta().rpc});
    }
  }
  return masters;
}

void Node::on_member_changed(const health::MemberChanged& change, Instant now) {
  const health::Member& member = change.now;
  ++member_changes_;
  history_.record(change, now);
  const bool moved = !change.before || change.before->state != member.state;
  if (moved) {
    update_directory(change, now);
    std::string text = "member " + member.name() + " is " + std::string(to_text(member.state));
    if (!change.evidence.text.empty()) text += ": " + change.evidence.text;
    const bool bad = member.state == gossip::MemberState::Failed;
    emit(Notice{bad ? Level::Warning : Level::Info, std::move(text), {.node = member.name()}});
    if (bad) {
      emit(Measured{"muster_detection_seconds", seconds(now - change.evidence.last_heard)});
    }
  }
  if (member.meta().master || (change.before && change.before->meta().master)) {
    session_.on_masters_heard(masters_heard());
  }
  // Whoever turned out to be of another cluster says nothing about the node of its name in this
  // one.
  const std::uint64_t whose = member.meta().cluster_id;
  const bool ours = whose == 0 || whose == gossip::cluster_number(cluster_id());
  if (master_ && ours) {
    // In a large cluster it may not have spoken to this node for minutes.
    const Instant suspected = change.evidence.suspected_at;
    Instant silent_since = change.evidence.last_heard;
    if (silent_since < suspected - std::chrono::seconds(10))
      silent_since = suspected - 2 * options_.swim.probe_interval;
    if (begun_ && now < *begun_ + std::chrono::seconds(3)) silent_since = {};  // it is old news
    master_->on_sighting(member.name(),
                         {member.state, change.evidence.text, member.meta().rpc, silent_since});
  }
}

bool Node::drain_session(Instant now) {
  std::vector<SessionEffect> effects = session_.take_effects();
  for (SessionEffect& effect : effects) {
    visit(Overloaded{
              [&](SessionUp& up) {
                emit(Notice{Level::Info,
                            "registered with coordinator " + up.coordinator,
                            {.node = up.coordinator}});
                supervisor_.on_registering(now);
                conditions_.on_registered(now);
                preflights_.on_asked({}, now);
                checks_.on_registered(now);
                reach_.drop_all();
                // An older coordinator would not keep the list of nodes up to date.
                if (session_.peer_reads() < kRelease0_10)
                  directory_.on_nodes(NodeUpdate{.restart = true}, wall_.wall_at(now));
                drain_supervisor(now);
                reports_.clear();  // the registration says everything
                send_register(now);
                begun_.reset();
                probation_.on_coordinator(true, now);
                if (std::exchange(tried_announced_, false)) join_masters(now);
                rejoin_gossip(up.coordinator, now);
                if (shutdown_) send_shutdown_notice();
                if (master_) master_->ask_coordinator(up.coordinator, now);
                for (rpc::Frame& frame : questions_.coordinator_found()) {
                  session_.send(std::move(frame));
                }
                for (Effect& heard : hand_overs_.led_by(up.coordinator)) {
                  emit(std::move(heard));
                }
              },
              [&](SessionDown& down) {
                emit(Notice{Level::Warning,
                            "lost coordinator " + down.coordinator + ": " + down.why,
                            {.node = down.coordinator}});
                for (Effect& heard : questions_.coordinator_lost(down.why)) {
                  emit(std::move(heard));
                }
                supervisor_.on_coordinator_lost(down.last_heard, now);
                coordinator_lost_at_ = now;
                witness_.on_coordinator_lost();
                on_drain_questions({});
                renewing_.on_disconnected(now);
                checks_.on_coordinator_lost(now);
                reach_.drop_all();
                probation_.on_coordinator(false, now);
                directory_.on_coordinator_lost(wall_.wall_at(now));
              },
              [&](LeasesAnswered& answered) { on_leases(answered, now); },
              [&](SessionRebuffed& rebuffed) {
                supervisor_.on_refused();
                emit(Notice{Level::Error, rebuffed.why, {.node = rebuffed.master}});
              },
              [&](SessionRefused& refused) {
                emit(Halt{78, refused.why});
                halted_ = true;
              },
              [&](auto& other) { emit(std::move(other)); },
          },
          effect);
  }
  return !effects.empty();
}

// The coordinator admits only a node that it sees in gossip. It is reachable, so the seeds are
// tried without waiting for their next turn.
void Node::rejoin_gossip(const NodeName& coordinator, Instant now) {
  const health::Member* member = swim_.members().find(coordinator);
  if (!swim_.joined() || member == nullptr || !is_live(*member)) swim_.join({}, now);
}

void Node::send_register(Instant now) {
  // One that does not know yet whether to found or to join has no log to be added with.
  registered_id_ = master_ && !master_->forming() ? master_->id() : MasterId{0};
  const discovery::ServiceList& list = directory_.list();
  std::vector<HeldConfigItem> held;
  for (const auto& [name, supply] : supervisor_.cache().items) held.push_back({name, supply.stamp});
  std::vector<rpc::LastSeen> last_seen;
  const auto add_own = [&](WallTime at, InstanceId instance) {
    const auto ago = std::max(wall_.wall_at(now) - at, WallTime::duration{0});
    if (at != WallTime{})
      last_seen.push_back({options_.info.name, static_cast<std::uint64_t>(ago.count()), instance});
  };
  add_own(options_.master.last_ran, 0);
  for (const auto& [id, stored] : supervisor_.remembered())
    add_own(stored.assignment.stopped_serving_at, id);
  std::ranges::move(last_seen_of(swim_.members(), now), std::back_inserter(last_seen));
  last_seen.resize(std::min(last_seen.size(), rpc::kLastSeenMax));
  session_.send(rpc::Register{options_.info, supervisor_.statuses(), registered_id_,
                              list.known() ? discovery::digest_of(list.services) : 0,
                              std::move(held), probation_.report(),
                              options_.wants_nodes ? discovery::digest_of(list.nodes) : 0,
                              std::move(last_seen), options_.serves_https});
  drains_.on_registering();
  alerts_.on_registered();
  idle_rules_sent_ = false;
  send_alerts();
}

// An older coordinator would cut the stream.
void Node::send_alerts() {
  if (!session_.registered() || session_.peer_reads() < kRelease0_9) return;
  if (auto news = alerts_.take_update()) session_.send(std::move(*news));
  if (idle_rules_.rules != 0 && can_report_checks() && !std::exchange(idle_rules_sent_, true))
    session_.send(idle_rules_);
}

// What changed goes up as one report; while nobody is there to hear it, the next registration
// carries the whole.
void Node::send_reports(Instant now) {
  rpc::StatusReport report{reports_.take(session_.registered(), now)};
  if (!report.statuses.empty()) session_.send(std::move(report));
}

void Node::on_leases(const LeasesAnswered& answered, Instant now) {
  // Only an agent that ends now takes an extension: it says nothing more that could undo it.
  const bool ends = shutdown_ && answered.sent_at >= shutdown_->extension_asked;
  if (ends) shutdown_->by = now;
  for (rpc::LeaseAnswer answer : answered.answers) {
    if (!ends) answer.extension_ms = 0;
    if (session_.peer_reads() < kRelease0_11) answer.unproven = true;  // it would not say so
    if (answer.instance != 0) supervisor_.on_lease(answer, answered.sent_at, now);
    if (answer.instance == 0 && own_address_)
      own_address_->on_answer(answer, answered.sent_at, now);
  }
}

bool Node::hold_own_address(Instant now) {
  if (!own_address_) return false;
  WorkloadSpec spec;
  spec.floating_address = options_.coordinator_address;
  const bool leads = master_->active() && !leaving_;
  std::vector<failover::LeaseEffect> effects = own_address_->align({leads, leads}, spec, now);
  for (failover::LeaseEffect& effect : effects) {
    visit(Overloaded{[&](WantLease& lease) { session_.want(lease, now); },
                     [&](auto& other) { emit(std::move(other)); }},
          effect);
  }
  return !effects.empty();
}

void Node::send_to_peer(SendLeaseMessage order) {
  gossip::Packet packet;
  packet.cluster = fnv1a64(options_.cluster);
  packet.cluster_id = gossip::cluster_number(cluster_id());
  packet.from = options_.info.name;
  packet.protocol = options_.swim.protocol;
  packet.lease = order.message;
  emit(health::SendPacket{std::move(order.to), std::move(packet)});
}

bool Node::drain_supervisor(Instant now) {
  std::vector<InstanceEffect> effects = supervisor_.take_effects();
  for (InstanceEffect& effect : effects) {
    visit(Overloaded{
              [&](StatusChanged& changed) {
                reports_.put(changed.status);
                if (!changed.quiet) emit(notice_of(changed));
                note_takeover(changed.status);
              },
              [&](ReadOutput& order) {
                if (order.is_last) reports_.hold(order.instance, now);
                emit(order);
              },
              [&](SendLeaseMessage& order) { send_to_peer(std::move(order)); },
              [&](FilesStatusChanged& told) { report_files(told, now); },
              [&](ProbeCounted& probe) {
                emit(Measured{"muster_probe_results_total",
                              1,
                              {{"workload", probe.workload},
                               {"probe", std::string(to_text(probe.role))},
                               {"result", std::string(to_text(probe.result))}}});
                emit(Measured{
                    "muster_probe_duration_seconds",
                    seconds(probe.took),
                    {{"workload", probe.workload}, {"probe", std::string(to_text(probe.role))}}});
              },
              [&](WantLease& lease) { session_.want(lease, now); },
              [&](StartProcess& start) {
                if (start.attempt > 1) {
                  emit(Measured{"muster_restarts_total", 1, {{"workload", start.spec.name}}});
                }
                emit(std::move(start));
              },
              [&](auto& other) { emit(std::move(other)); },
          },
          effect);
  }
  return !effects.empty();
}

bool Node::drain_master(Instant now) {
  if (!master_) return false;
  std::vector<MasterEffect> effects = master_->take_effects();
  for (MasterEffect& effect : effects) {
    visit(Overloaded{
              [&](LeaderKnown& known) {
                // After a restore, the configuration may name only masters that are gone.
                if (known.leader == options_.info.name && !session_.knows(known.leader))
                  session_.on_masters({{known.leader, options_.info.rpc}});
                session_.on_coordinator(known.leader, now);
              },
              [&](Leading& leading) { swim_.announce_leading(leading.term, now); },
              [&](MasterHint& hint) { swim_.hint_unreachable(hint.node, now); },
              [&](Effect& other) {
                if (holds_alternative<Halt>(other)) halted_ = true;
                // Nothing more is heard of a stream that is closed from here.
                if (const auto* closing = get_if<CloseStream>(&other)) {
                  forget_peer(closing->stream);
                }
                const auto* done = get_if<WriteDone>(&other);
                if (done != nullptr && !questions_.answered_here(*done, now)) return;
                emit(std::move(other));
              },
          },
          effect);
  }
  return !effects.empty();
}

}  // namespace muster::agent
