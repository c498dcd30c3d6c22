// Node::settle(): passes the effects of each core to the other cores and to the runtime.
#include <algorithm>
#include <string>
#include <utility>

#include "agent/core/node/last_seen.h"
#include "agent/core/node/node.h"
#include "agent/core/node/status_notice.h"
#include "base/overloaded.h"
#include "discovery/updates.h"

namespace muster::agent {
namespace {

constexpr const char* kFailures = "muster_config_failures_total";

const char* reason_of(Code failure) {
  if (failure == Code::NotFound) return "missing";
  if (failure == Code::Unavailable) return "empty";
  return failure == Code::Internal ? "write" : "render";
}

}  // namespace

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
    request_drains();
    busy = drain_master(now) || busy;
    busy = hold_own_address(now) || busy;
    busy = step_shutdown(now) || busy;
  }
  if (session_.registered() && master_ && !master_->forming() &&
      reports_.registered_id() != master_->id()) {
    send_register(now);  // it has a log now, or another one
  }
  assignments_.follow_leases(now);
  reports_.send_statuses(now);
  for (rpc::WitnessReport& report : membership_.witness().take_reports())
    session_.send(std::move(report));
  health_.report(supervisor_.cache(), options_.info, now);
  drain_checks(now);
  facts_.watch_clock(now);
  if (facts_.renew(now)) facts_.send_request(requests_.next_id(), now);
  drain_session(now);
  watcher_.tick(now);
  shutdown_.finish_leaving(now);
}

bool Node::drain_swim(Instant now) {
  std::vector<health::SwimEffect> effects = membership_.swim().take_effects();
  for (health::SwimEffect& effect : effects) {
    visit(Overloaded{
              [&](health::MemberChanged& change) { on_member_changed(change, now); },
              [&](health::NameTaken& taken) {
                std::string why =
                    "the name " + options_.info.name + " is in use by the agent at " +
                    taken.other.text() +
                    ": give this one another node.name; if it was cloned from that machine, ";
                why += trust_.secured() ? "move its data_dir away, and muster.yaml, and `muster "
                                          "join` it under its own name"
                                        : "move its data_dir away first";
                emit(Halt{78, std::move(why)});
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

// Another cluster may have a master of the same name, which must not look like a move.
void Node::follow_gossiped_masters() {
  const std::vector<rpc::MasterAddress> masters = membership_.claimed_masters();
  std::vector<rpc::MasterAddress> ours = masters;
  std::erase_if(ours, [&](const rpc::MasterAddress& one) {
    const std::uint64_t whose = membership_.swim().members().find(one.name)->meta().cluster_id;
    return whose == 0 || whose != gossip::cluster_number(cluster_id());
  });
  if (master_) master_->on_masters_gossiped(ours);
  std::erase_if(ours,
                [&](const rpc::MasterAddress& one) { return one.name == options_.info.name; });
  session_.on_masters_heard(masters, ours);
}

// A single master is usually back from a reboot while the instances are still paused.
void Node::follow_departed_masters(Instant now) {
  const std::vector<rpc::MasterAddress>& masters = cluster_.masters();
  const auto left = std::ranges::count_if(masters, [&](const rpc::MasterAddress& one) {
    const health::Member* member = swim().members().find(one.name);
    return member != nullptr && member->state == gossip::MemberState::Left;
  });
  if (left > 1 && 2 * left > std::ssize(masters)) supervisor_.on_masters_left(now);
}

void Node::on_member_changed(const health::MemberChanged& change, Instant now) {
  const health::Member& member = change.now;
  membership_.record(change, now);
  const bool moved = !change.before || change.before->state != member.state;
  if (moved) {
    directory_.on_member(membership_.directory_update(change), wall_.wall_at(now), now);
    std::string text = "member " + member.name() + " is " + std::string(to_text(member.state));
    if (!change.evidence.text.empty()) text += ": " + change.evidence.text;
    const bool bad = member.state == gossip::MemberState::Failed;
    emit(Notice{bad ? Level::Warning : Level::Info, std::move(text), {.node = member.name()}});
    if (bad) {
      emit(Measured{"muster_detection_seconds", seconds(now - change.evidence.last_heard)});
    }
  }
  if (member.meta().master || (change.before && change.before->meta().master))
    follow_gossiped_masters();
  if (member.meta().master) follow_departed_masters(now);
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
    if (shutdown_.just_started(now)) silent_since = {};  // it is old news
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
                health_.on_registered(now);
                checks_.on_registered(now);
                reach_.drop_all();
                drain_supervisor(now);
                send_register(now);
                probation_.on_coordinator(true, now);
                if (cluster_.take_tried_announced()) join_masters(now);
                membership_.on_registered(up.coordinator, now);
                shutdown_.on_registered();
                watcher_.on_registered(up.coordinator, now);
                if (master_) master_->ask_coordinator(up.coordinator, now);
                requests_.on_registered(up.coordinator);
              },
              [&](SessionDown& down) {
                emit(Notice{Level::Warning,
                            "lost coordinator " + down.coordinator + ": " + down.why,
                            {.node = down.coordinator}});
                requests_.on_coordinator_lost(down.why);
                supervisor_.on_coordinator_lost(down.last_heard, now);
                follow_departed_masters(now);
                shutdown_.on_coordinator_lost(now);
                watcher_.on_coordinator_lost(down.last_heard, now);
                membership_.witness().on_coordinator_lost();
                on_drain_questions({});
                facts_.on_coordinator_lost(now);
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
              },
              [&](auto& other) { emit(std::move(other)); },
          },
          effect);
  }
  return !effects.empty();
}

void Node::send_register(Instant now) {
  // One that does not know yet whether to found or to join has no log to be added with.
  const MasterId log_id = master_ && !master_->forming() ? master_->id() : MasterId{0};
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
  std::ranges::move(last_seen_of(membership_.swim().members(), now), std::back_inserter(last_seen));
  last_seen.resize(std::min(last_seen.size(), rpc::kLastSeenMax));
  reports_.send_registration({options_.info, supervisor_.statuses(), log_id,
                              list.known() ? discovery::digest_of(list.services) : 0,
                              std::move(held), probation_.report(),
                              options_.wants_nodes ? discovery::digest_of(list.nodes) : 0,
                              std::move(last_seen), options_.serves_https, supervisor_.running()});
  traffic_.drains.on_registering();
}

void Node::on_leases(const LeasesAnswered& answered, Instant now) {
  const bool ends = shutdown_.on_leases_answered(answered.sent_at, now);
  for (rpc::LeaseAnswer answer : answered.answers) {
    if (!ends) answer.extension_ms = 0;
    if (answer.instance != 0) supervisor_.on_lease(answer, answered.sent_at, now);
    if (answer.instance == 0 && own_address_)
      own_address_->on_answer(answer, answered.sent_at, now);
  }
}

bool Node::hold_own_address(Instant now) {
  if (!own_address_) return false;
  WorkloadSpec spec;
  spec.floating_address = options_.coordinator_address;
  const bool leads = master_->active() && !shutdown_.leaving();
  std::vector<failover::LeaseEffect> effects = own_address_->align({leads, leads}, spec, now);
  for (failover::LeaseEffect& effect : effects) {
    visit(Overloaded{[&](WantLease& lease) { session_.want(lease, now); },
                     [&](auto& other) { emit(std::move(other)); }},
          effect);
  }
  return !effects.empty();
}

bool Node::step_shutdown(Instant now) {
  const Shutdown::Step step = shutdown_.step(master_.get(), now);
  if (step == Shutdown::Step::Restart) {
    drain_supervisor(now);  // the lease keeper gets the extended leases first
    emit(Halt{0, "stopping to be started again; workloads run on"});
  }
  return step == Shutdown::Step::Advanced;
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
                reports_.statuses().put(changed.status);
                if (!changed.quiet) emit(notice_of(changed));
                const auto instance = supervisor_.instances().find(changed.status.instance);
                if (instance != supervisor_.instances().end())
                  traffic_.ip_holders.on_own_status(instance->second.spec(), changed.status);
              },
              [&](ReadOutput& order) {
                if (order.is_last) reports_.statuses().hold(order.instance, now);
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

void Node::measure_propagation(WallTime caused_at, Instant now) {
  if (caused_at == WallTime{}) return;
  emit(Measured{"muster_config_propagation_seconds",
                std::max(0.0, seconds(wall_.wall_at(now) - caused_at))});
}

void Node::report_files(const FilesStatusChanged& change, Instant now) {
  reports_.statuses().put(change.status);
  const FilesStatus& files = change.status.files;
  const Subject about{change.workload, change.status.instance};
  if (files.changed_at != change.before.changed_at) {
    emit(Notice{Level::Info, instance_label(about) + ": files have changed: " + files.changed,
                about});
    measure_propagation(change.caused_at, now);
  }
  if (files.kept.empty() || files.kept == change.before.kept) return;
  emit(Notice{Level::Warning, instance_label(about) + ": files stay as they are: " + files.kept,
              about});
  emit(Measured{kFailures, 1, {{"reason", reason_of(change.failure)}}});
}

bool Node::drain_probation() {
  std::vector<configuration::ProbationEffect> effects = probation_.take_effects();
  for (configuration::ProbationEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](AgentsReport& report) { session_.send(std::move(report)); },
                   [&](configuration::ProbationFailed& failed) {
                     emit(Notice{Level::Error, std::move(failed.text)});
                     emit(Measured{kFailures, 1, {{"reason", failed.reason}}});
                   },
                   [&](auto& other) { emit(std::move(other)); },
               },
               effect);
  }
  return !effects.empty();
}

void Node::drain_checks(Instant now) {
  for (health::CheckEffect& effect : checks_.take_effects())
    std::visit([&](auto& order) { emit(std::move(order)); }, effect);
  for (health::RunCheck& probe : reach_.take_due(now)) emit(std::move(probe));
  if (std::optional<ReachResults> results = reach_.take_results(now))
    session_.send(std::move(*results));
  if (!session_.registered()) return;
  for (CheckReports& reports : checks_.take_reports(now)) session_.send(std::move(reports));
}

void Node::request_drains() {
  if (!session_.registered()) return;
  if (std::optional<DrainRequests> requests = traffic_.drains.take_requests(supervisor_.drains()))
    session_.send(std::move(*requests));
}

void Node::on_drain_questions(const DrainQuestions& questions) {
  if (std::optional<InspectDrains> order = traffic_.drains.on_questions(questions))
    emit(std::move(*order));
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
              [&](Leading& leading) { membership_.swim().announce_leading(leading.term, now); },
              [&](MasterMoved&) { announce_move(now); },
              [&](MasterHint& hint) { membership_.swim().hint_unreachable(hint.node, now); },
              [&](Effect& other) {
                // Nothing more is heard of a stream that is closed from here.
                if (const auto* closing = get_if<CloseStream>(&other)) {
                  accepted_.forget(closing->stream);
                }
                const auto* done = get_if<WriteDone>(&other);
                if (done != nullptr && !requests_.answered_here(*done, now)) return;
                emit(std::move(other));
              },
          },
          effect);
  }
  return !effects.empty();
}

}  // namespace muster::agent
