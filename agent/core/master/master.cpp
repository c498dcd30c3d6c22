#include "agent/core/master/master.h"

#include <algorithm>
#include <utility>

#include "agent/core/state_size.h"
#include "identity/joining.h"

namespace muster::agent {
namespace {

// A clone must not act as a master that has moved before gossip has found the original.
constexpr Duration kSearchAfter = std::chrono::seconds(3);

std::vector<raft::Server> servers(const std::map<NodeName, Address>& masters) {
  std::vector<raft::Server> list;
  list.reserve(masters.size());
  for (const auto& [name, address] : masters) {
    list.push_back({master_id(name), address.text(), true});
  }
  return list;
}

// Whose log this is: one that was begun before that was written down is a founder's.
MasterId own_id(const raft::Stored& stored, bool empty, bool founds, const NodeInfo& self) {
  if (stored.self != 0) return stored.self;
  return !empty || founds ? master_id(self.name) : master_id(self.name, self.boot);
}

}  // namespace

Master::Master(MasterOptions options, const NodeInfo& self, rpc::Hello hello, raft::Stored stored,
               Codec codec, const WallAnchor& wall, StreamIds& ids, std::uint64_t seed, Instant now)
    : options_(std::move(options)),
      self_(self),
      rng_(seed),
      wall_(wall),
      electorate_(options_.masters, self.name),
      links_(hello, electorate_.others(), ids),
      proposals_(std::move(codec)),
      voters_(
          self.name, electorate_, emitter(),
          [this](const Origin& origin, const Result<Outcome>& result) { finish(origin, result); }),
      leader_(self.name, options_.quorum_patience, options_.leaderless, wall.wall_at(now), now),
      disk_(options_.disk_patience),
      coordinator_(options_.coordinator, self.name, options_.rules.cluster),
      breaker_(options_.aborts, options_.coordinator.abort_recorder),
      issuing_(options_.issuing, options_.coordinator.vault),
      rotation_(issuing_, coordinator_.sessions(), wall, emitter()),
      upkeep_(options_.coordinator.vault, emitter()),
      alerts_(options_, self.name, emitter(), self.zone) {
  const bool empty = stored.has_no_log();
  const bool listed = options_.masters.contains(self.name);
  hello.master_id = own_id(stored, empty, listed, self);
  links_.set_hello(std::move(hello));
  engine_ = std::make_unique<failover::RaftEngine>(options_.raft, id(), self.rpc.text(),
                                                   servers(options_.masters), std::move(stored),
                                                   rng_.next(), now);
  if (empty && listed && id() == master_id(self.name) && options_.masters.size() > 1)
    formation_.emplace(self.name, options_.masters.size(), links_.hello().cluster_id, links_,
                       emitter());
  coordinator_.suspend_planner(breaker_.suspension() != nullptr);
}

void Master::start(Instant now) {
  electorate_.postpone_search(now + kSearchAfter);
  if (formation_) {
    follow(formation_->tick(now), now);
  } else {
    engine_->start(now, options_.masters.contains(self_.name) && id() == master_id(self_.name));
    refresh_electorate();
  }
  settle(now);
}

void Master::on_link_frame(StreamId stream, const rpc::Frame& frame, Instant now) {
  links_.on_frame(stream, frame, now);
  settle(now);
}

void Master::on_agent(StreamId stream, const NodeName& node, Instant now) {
  coordinator_.on_agent(stream, node, now);
  settle(now);
}

void Master::on_agent_frame(StreamId stream, const rpc::Frame& frame, bool vouched, Instant now) {
  if (const auto* registration = get_if<rpc::Register>(&frame)) {
    rpc::Register believed = *registration;
    believed.info.master = believed.info.master && vouched;
    coordinator_.on_register(stream, believed, now);
    if (believed.info.master) voters_.mark_due();
    const NodeName node = coordinator_.sessions().registered_on(stream);
    for (Effect& again : reads_.relays().on_registered(node, stream)) emit(std::move(again));
  } else if (const auto* beat = get_if<rpc::Heartbeat>(&frame)) {
    coordinator_.on_heartbeat(stream, *beat, now, wall_.wall_at(now));
    if (beat->leases.empty()) return settle_soon(now);
  } else if (const auto* report = get_if<rpc::StatusReport>(&frame)) {
    coordinator_.on_status(stream, *report, now);
    return settle_soon(now);
  } else if (const auto* witnessed = get_if<rpc::WitnessReport>(&frame)) {
    coordinator_.on_witness_report(stream, *witnessed, now);
  } else if (const auto* config = get_if<AgentsReport>(&frame)) {
    coordinator_.on_config(stream, *config);
  } else if (const auto* readings = get_if<Readings>(&frame)) {
    coordinator_.on_readings(stream, *readings, now);
  } else if (const auto* checks = get_if<CheckReports>(&frame)) {
    coordinator_.on_check_reports(stream, *checks, wall_.wall_at(now));
  } else if (const auto* traffic = get_if<TrafficReport>(&frame)) {
    if (auto* clients = coordinator_.clients()) clients->on_traffic(state(), stream, *traffic, now);
  } else if (const auto* reach = get_if<ReachResults>(&frame)) {
    if (auto* clients = coordinator_.clients()) clients->on_reach(state(), stream, *reach, now);
  } else if (const auto* requests = get_if<DrainRequests>(&frame)) {
    if (auto* drains = coordinator_.drains()) drains->on_requests(stream, *requests);
  } else if (const auto* answers = get_if<DrainAnswers>(&frame)) {
    if (auto* drains = coordinator_.drains()) drains->on_answers(stream, *answers);
  } else if (const auto* idle = get_if<rpc::IdleRules>(&frame)) {
    coordinator_.on_idle_rules(stream, *idle);
    alerts_.update_rule_warnings(coordinator_.sessions());
  } else if (const auto* alerts = get_if<rpc::NodeAlerts>(&frame)) {
    const NodeName node = coordinator_.sessions().registered_on(stream);
    if (!node.empty()) alerts_.on_node_alerts(node, *alerts);
  } else if (const auto* write = get_if<rpc::Write>(&frame)) {
    write_from(stream, *write, vouched, now);
  } else if (const auto* read = get_if<rpc::Read>(&frame)) {
    read_from(stream, *read, vouched, now);
  } else if (const auto* reply = get_if<rpc::ReadReply>(&frame)) {
    if (auto answer = reads_.relays().on_reply(stream, *reply)) emit(std::move(*answer));
  } else if (const auto* change = get_if<rpc::ChangeMasters>(&frame)) {
    change_from(stream, *change, vouched, now);
  } else if (const auto* notice = get_if<ShutdownNotice>(&frame)) {
    coordinator_.on_shutdown_notice(stream, *notice);
  } else if (const auto* installed = get_if<rpc::FactsInstalled>(&frame)) {
    if (coordinator_.on_facts_installed(stream, *installed)) voters_.mark_due();
    rotation_.mark_due();
  } else if (const auto* join = get_if<rpc::Join>(&frame)) {
    join_from(stream, *join, vouched, now);
  } else if (const auto* rotate = get_if<rpc::Rotate>(&frame)) {
    rotate_from(stream, *rotate, vouched, now);
  } else if (const auto* certify = get_if<rpc::CertifyUser>(&frame)) {
    certify_from(stream, *certify, vouched, now);
  } else {
    emit(CloseStream{stream, "a frame that agents do not send"});
    coordinator_.on_closed(stream);
  }
  settle(now);
}

void Master::hint(const NodeName& node, Instant now) {
  if (node.empty() || node == self_.name || is_unnamed(node)) return;
  effects_.emplace_back(MasterHint{node});
  if (leader_.on_stream_lost(node, now) && leader_.take_reconnect(now)) links_.knock(node, now);
}

// The kernel of a host that runs says that the process is gone: no need to wait for its silence.
void Master::on_nobody_listens(StreamId stream, Instant now) {
  if (!leader_.on_nobody_listens(links_.peer_of(stream))) return;
  engine_->leader_gone(leader_.id(), now);
  settle(now);
}

void Master::on_agent_closed(StreamId stream) {
  const NodeName node = coordinator_.on_closed(stream);
  if (!node.empty() && node != self_.name) effects_.emplace_back(MasterHint{node});
  if (identity::is_revoked(state(), node)) replica_.mark_changed();  // its work goes elsewhere
}

void Master::on_consensus(const NodeName& from, MasterId id, const Address& rpc,
                          const raft::Message& message, Instant now) {
  if (formation_ || !electorate_.meet(from, id, rpc)) return;
  const std::map<NodeName, Address> others = electorate_.others();
  const auto where = others.find(from);
  if (where == others.end()) return;  // membership has not told yet where to answer
  links_.set_others(others);
  learn_leader();
  // Longer than the death of a leader keeps the masters quiet.
  const Duration isolation = 2 * options_.raft.election_timeout + options_.raft.heartbeat_interval;
  if (leader_.on_master_heard(now) > isolation) coordinator_.on_isolation_over(now);
  engine_->on_message(id, where->second.text(), message, now);
  settle(now);
}

void Master::on(const StreamProgress& event, Instant now) {
  coordinator_.on_progress(event.stream, event.sending, now);
  reads_.relays().on_progress(event.stream, now);
}

void Master::on(const LongTurn& event, Instant now) {
  pause_until(
      work_pauses_.on_long_turn(event.took, coordinator_.sessions().input_delay().now(), now));
}

void Master::on(const SnapshotEncoded& event, Instant now) {
  engine_->provide_snapshot(event.index, event.data, now);
  settle(now);
}

void Master::on(const LogDurable& event, Instant now) {
  disk_.on_durable(event.ticket);
  engine_->on_durable(event.ticket, now);
  settle(now);
}

void Master::on(const LogHealth& event, Instant now) {
  disk_.on_health(event.failing, now);
  disks_.on_own_error(event.failing ? event.why : "");
  emit(event.failing
           ? Notice{Level::Error,
                    "the consensus log cannot be written, nothing is acknowledged: " + event.why}
           : Notice{Level::Info, "the consensus log can be written again"});
}

void Master::on(const DeliveryEnded& event, Instant now) {
  alerts_.on_delivery(event, cluster_time(now), now);
  settle(now);
}

void Master::on(const SettingsChanged& event, Instant now) {
  coordinator_.forget_after(event.forget_after, now);
  coordinator_.set_brakes(event.brakes);
  coordinator_.set_decision_log_size(event.decision_log_size);
  alerts_.on_settings(event.alerts, state());
  settle(now);
}

void Master::on_own_rules_evaluated(Instant now) {
  alerts_.on_own_rules_evaluated();
  settle(now);
}

void Master::on_sighting(const NodeName& node, const Sighting& sighting) {
  coordinator_.on_sighting(node, sighting);
  engine_->tolerate_slowness(is_large_cluster(state(), coordinator_.members()));
}

void Master::tick(Instant now) {
  propose(proposals_.take_gathered(), now);
  engine_->tick(now);
  if (leader_.take_reconnect(now)) links_.knock(leader_.name(), now);
  if (formation_ && now >= formation_->deadline()) follow(formation_->tick(now), now);
  if (now >= electorate_.search_deadline()) search(now);
  watch_disk(now);
  if (breaker_.tick(now)) resume_planner();
  if (coordinating_ && disks_.is_due(now)) disks_.update(servers_view(), now);
  watch_leader(now);
  watch_workers(now);
  if (alerts_.is_evaluation_due(now)) evaluate_alerts(now);
  for (Effect& answer : reads_.relays().tick(now)) emit(std::move(answer));
  settle(now);
}

void Master::watch_disk(Instant now) {
  if (const auto news = disk_.look(now)) {
    emit(Notice{disk_.hangs() ? Level::Error : Level::Info, *news});
  }
  if (!coordinating_ || now < coordinating_->disks.deadline(disk_.waiting_since())) return;
  const auto [appends, successor] = coordinating_->disks.step(
      engine_->progress(), engine_->last_index(), disk_.has_errors(), now);
  if (appends) engine_->append_empty_entry(now);
  // Its writer may only lack CPU time. The other disks are a quorum meanwhile.
  if (successor == 0 || (disk_.hangs() && work_pauses_.is_slow(now) &&
                         is_large_cluster(state(), coordinator_.members())))
    return;
  if (!engine_->transfer(successor, now)) return;
  emit(Notice{Level::Warning, "handing leadership over to " + electorate_.name_of(successor) +
                                  ": this disk " + (disk_.has_errors() ? "fails" : "is slower")});
}

void Master::watch_leader(Instant now) {
  if (!leader_.update(belongs(), now)) return;
  const bool lost = leader_.is_quorum_lost();
  if (!lost) coordinator_.on_quorum_back(now);
  emit(Notice{
      lost ? Level::Error : Level::Info,
      lost ? "no quorum of masters: reads are stale, writes are refused" : "the quorum is back"});
  evaluate_alerts(now);
}

Instant Master::deadline() const {
  return std::min({engine_->deadline(), coordinator_.deadline(), disk_.deadline(),
                   alerts_.deadline(), proposals_.deadline(), leader_.deadline(), reads_.deadline(),
                   breaker_.deadline(), electorate_.search_deadline(), work_pauses_.reports_due(),
                   formation_ ? formation_->deadline() : kNever,
                   coordinating_ ? coordinating_->disks.deadline(disk_.waiting_since()) : kNever,
                   coordinating_ ? coordinating_->leases.deadline() : kNever,
                   coordinating_ ? coordinating_->sessions.deadline() : kNever});
}

std::vector<MasterEffect> Master::take_effects() { return std::exchange(effects_, {}); }

MasterView Master::view() const {
  MasterView view;
  view.role = engine_->role();
  view.term = engine_->term();
  view.commit = engine_->commit_index();
  view.applied = engine_->applied_index();
  view.commands = replica_.commands();
  view.has_leader = !leader_.name().empty();
  if (leader_.name().empty()) view.leaderless_since = leader_.leaderless_since();
  view.quorum_lost = leader_.is_quorum_lost();
  view.is_alone = is_alone();
  view.coordinating = active();
  view.disk_failing = disk_.failing();
  if (const AbortHistory* aborts = breaker_.suspension())
    view.planner_suspended = suspension_text(self_.name, *aborts);
  view.last = engine_->last_index();
  view.election = engine_->election_reason();
  view.servers = servers_view();
  view.agents = coordinator_.sessions().all().size();
  view.waits = coordinator_.waits();
  if (const NodeFitness* fitness = coordinator_.fitness()) view.unreachable = fitness->lasting();
  view.scalings = coordinator_.scalings();
  view.traffic = coordinator_.traffic();
  view.checks = coordinator_.check_observations();
  if (active()) view.rule_warnings = alerts_.rule_warnings();
  view.brakes = coordinator_.brakes();
  view.rotations = rotation_.views();
  view.state = replica_.share();
  view.external_url = alerts_.in_force().external_url;
  view.alerting_config = alerts_.in_force().config;
  view.whole_match = options_.whole_match;
  view.zones = options_.coordinator.zones;
  return view;
}

}  // namespace muster::agent
