#include "agent/core/node/node.h"

#include <algorithm>
#include <utility>

#include "identity/clock.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

gossip::Claim self_claim(const NodeInfo& info) {
  gossip::Claim claim;
  claim.name = info.name;
  claim.card = std::make_shared<const gossip::Card>(
      gossip::Card{info.name, info.gossip, Node::card_meta(info)});
  return claim;
}

rpc::Hello hello_of(const NodeOptions& options, const std::string& cluster_id) {
  rpc::Hello hello;
  hello.cluster = options.cluster;
  hello.from = options.info.name;
  hello.masters = options.masters_digest;
  hello.purpose = rpc::Purpose::Agent;
  hello.cluster_id = cluster_id;
  hello.boot = options.info.boot;
  return hello;
}

SessionOptions session_options(const NodeOptions& options) {
  SessionOptions session = options.session;
  session.is_master = options.info.master;
  return session;
}

std::vector<std::pair<NodeName, Address>> listed(const std::map<NodeName, Address>& masters) {
  return {masters.begin(), masters.end()};
}

}  // namespace

gossip::Meta Node::card_meta(const NodeInfo& info) {
  gossip::Meta meta;
  meta.master = info.master;
  meta.zone = info.zone;
  meta.rpc = info.rpc;
  meta.http = info.http;
  meta.version = info.version;
  meta.labels = gossip::labels_digest(info.labels);
  return meta;
}

Node::Node(NodeOptions options, Recovered recovered, Codec codec, WallTime wall, Instant now)
    : options_(std::move(options)),
      wall_{now, wall},
      rng_(options_.seed),
      swim_(options_.swim, options_.cluster, self_claim(options_.info), now, rng_),
      trust_(options_.secured, options_.cluster),
      cluster_id_(recovered.cluster_id),
      masters_(recovered.masters),
      session_(session_options(options_), listed(options_.masters), hello_of(options_, cluster_id_),
               ids_, rng_, now),
      renewing_(options_.info.name, options_.certificate),
      supervisor_(options_.cluster, options_.info.name, options_.info.rpc.host, wall_, rng_,
                  recovered.instances, now, options_.files_dir),
      directory_(recovered.services, wall),
      probation_(std::move(recovered.trial)),
      begun_(now) {
  options_.master.last_ran = recovered.last_ran;
  if (options_.info.master) {
    options_.master.masters = options_.masters;
    options_.master.leaderless = recovered.leaderless;
    options_.master.lease_min = options_.swim.probe_interval * (1 + options_.swim.suspicion_mult);
    options_.master.coordinator.probe_interval = options_.swim.probe_interval;
    options_.master.coordinator.witness_rounds = 1 + options_.swim.suspicion_mult;
    Duration& own_lease = options_.master.coordinator.own_lease;
    own_lease = std::max(own_lease, options_.master.lease_min);
    if (options_.coordinator_address) {
      own_address_.emplace(0, own_lease);
      options_.master.own_interface = options_.coordinator_address->interface;
      conditions_.watch_always(options_.master.own_interface, own_lease);
      const auto prefix = parse_prefix(options_.coordinator_address->ip);
      if (prefix) options_.master.own_address = prefix->ip;
      if (prefix) options_.master.coordinator.own_ip = prefix->ip.text();
    }
    master_ = std::make_unique<Master>(
        options_.master, options_.info, hello_of(options_, cluster_id_),
        std::move(recovered.consensus), std::move(codec), wall_, ids_, rng_.next(), now);
    master_->start(now);
  }
  supervisor_.set_busy_percent(options_.busy_percent);
  checks_.set_rights({options_.info.takes_workloads, options_.info.takes_root_workloads});
  checks_.restore(std::move(recovered.checks), now);
  session_.set_wall(wall_);
  session_.on_masters(masters_);
  swim_.belong_to(gossip::cluster_number(cluster_id()), now);
  supervisor_.begin({std::move(recovered.config_items), directory_.list()}, options_.naming, now);
  conditions_.follow(supervisor_.instances(), now);
  join_masters(now);
  settle(now);
}

void Node::handle(const Event& event, Instant now) {
  if (halted_) return;
  visit([&](const auto& what) { on(what, now); }, event);
  settle(now);
}

void Node::on(const PacketArrived& event, Instant now) {
  if (const gossip::Packet& packet = event.packet; packet.lease) {
    const bool ours = packet.cluster == fnv1a64(options_.cluster) &&
                      packet.cluster_id == gossip::cluster_number(cluster_id());
    if (ours) supervisor_.on(*packet.lease, now);
    return;
  }
  last_heard_ = now;
  swim_.on_packet(event.from, event.packet, now);
  witness_.on_heard(event.packet.from);
}
void Node::on(const SyncArrived& event, Instant now) {
  last_heard_ = now;
  swim_.on_sync_request(event.exchange, event.sync, now, event.from);
}
void Node::on(const SyncEnded& event, Instant now) {
  if (event.sync) {
    last_heard_ = now;
    swim_.on_sync_reply(event.id, *event.sync, now);
  } else {
    swim_.on_sync_failed(event.id, now);
  }
}

void Node::on(const StreamPingArrived& event, Instant now) {
  swim_.on_stream_ping(event.exchange, event.packet, now);
}
void Node::on(const StreamPingEnded& event, Instant now) {
  if (event.answer) last_heard_ = now;
  swim_.on_stream_ping_ended(event.sequence, event.answer ? &*event.answer : nullptr, now);
}
void Node::on(const GossipUnreachable& event, Instant now) {
  swim_.hint_unreachable_at(event.at, now);
}
void Node::on(const Strained& event, Instant now) {
  swim_.on_strain(event.strain.loop_lag, event.strain.cpu);
  supervisor_.on(event, now);
}

void Node::on(const LongTurn& event, Instant now) {
  if (master_) master_->on(event, now);
}

void Node::on(const InstanceSaved& event, Instant now) {
  if (!event.saved) {
    const auto found = supervisor_.instances().find(event.instance);
    const bool known = found != supervisor_.instances().end();
    Subject about{known ? found->second.spec().name : "", event.instance, {}};
    std::string text = instance_label(about) + " cannot be saved, nothing new is started: ";
    emit(Notice{Level::Error, text + event.saved.error().text, std::move(about)});
  }
  conditions_.on(event, now);
  supervisor_.on(event, now);
}

void Node::on(const WallRead& event, Instant now) {
  const bool set = identity::clocks_differ(wall_.wall_at(now), event.wall);
  // A virtual machine that was paused sees no more of that than a wall clock that leaps ahead.
  if (event.wall - wall_.wall_at(now) > kDefaultLeaseDuration / 4) {
    supervisor_.doubt_leases(now);
    if (own_address_) own_address_->doubt(now);
    session_.beat_now(now);
  }
  wall_ = {now, event.wall};
  session_.set_wall(wall_);
  if (!set) return;
  // What the clock that was wrong did not bear is looked at again.
  renewing_.retry(now);
  if (!facts_refused_.empty()) take_again(now);
}

void Node::on(const SettingsChanged& event, Instant now) {
  options_.return_within = event.return_within;
  supervisor_.set_busy_percent(event.busy_percent);
  if (master_) master_->on(event, now);
  const NodeInfo before = options_.info;
  options_.info.takes_workloads = event.takes_workloads;
  options_.info.takes_root_workloads = event.takes_root_workloads;
  checks_.set_rights({options_.info.takes_workloads, options_.info.takes_root_workloads});
  if ((event.takes_workloads && !before.takes_workloads) ||
      (event.takes_root_workloads && !before.takes_root_workloads))
    supervisor_.retry_refused(now);
  options_.info.history_keep = event.history_keep.value_or(before.history_keep);
  if (options_.info == before) return;
  if (options_.info.history_keep == Duration{0}) alerts_.on_evaluated({});  // no rule runs
  register_again(now);
}

void Node::on(const DriverChanged& event, Instant now) {
  std::vector<std::string>& drivers = options_.info.drivers;
  std::erase(drivers, event.driver);
  if (event.there) drivers.push_back(event.driver);
  register_again(now);
}

void Node::on(const FencersChanged& event, Instant now) {
  if (std::exchange(options_.info.fencers, event.fencers) != event.fencers) register_again(now);
}

void Node::on(const AddressChanged& event, Instant now) {
  if (event.instance != 0) return supervisor_.on(event, now);
  if (!own_address_) return;
  own_address_->on(event);
  const std::string address = "the coordinator's address " + options_.coordinator_address->ip;
  emit(event.state == AddressChanged::State::Held
           ? Notice{Level::Info, "this node has " + address}
           : Notice{Level::Warning, address + " is not taken: " + event.why});
}

// An older coordinator would cut the stream.
void Node::on(const SamplesTaken& event, Instant /*now*/) {
  if (session_.registered() && session_.peer_reads() >= kRelease0_9) session_.send(event.readings);
}

void Node::on(const RulesEvaluated& event, Instant now) {
  alerts_.on_evaluated(event.firing);
  if (std::exchange(idle_rules_, event.idle) != event.idle) idle_rules_sent_ = false;
  send_alerts();
  if (master_) master_->on_own_rules_evaluated(now);
}

void Node::register_again(Instant now) {
  if (!session_.registered()) return;  // the next registration says it
  reports_.clear();                    // the registration says everything
  send_register(now);
  if (shutdown_) send_shutdown_notice();
}

void Node::on(const Tick& /*event*/, Instant now) {
  swim_.tick(now);
  witness_.tick(now);
  if (master_) session_.set_vitals(master_->applied(), master_->disk_failing());
  session_.tick(now);
  supervisor_.tick(now);
  checks_.tick(now);
  directory_.tick(wall_.wall_at(now), now);
  probation_.tick(now);
  if (master_) master_->tick(now);
  for (Effect& effect : questions_.tick(now)) emit(std::move(effect));
  for (Effect& effect : hand_overs_.tick(now)) emit(std::move(effect));
  end_strangers(now);
  end_expired(now);
  if (now >= take_again_) take_again(now);
}

void Node::emit(Effect effect) {
  // Nothing more is heard of a stream that is closed from here.
  if (const auto* closing = get_if<CloseStream>(&effect)) trust_.forget(closing->stream);
  effects_.push_back(std::move(effect));
}

Instant Node::deadline() const {
  Instant next = std::min({swim_.deadline(), witness_.deadline(), session_.deadline(),
                           supervisor_.deadline(), leave_by_});
  next = std::min(
      {next, renewing_.deadline(), take_again_, directory_.deadline(), probation_.deadline()});
  if (master_) next = std::min(next, master_->deadline());
  // Asked for after every event: it must not cost more where more agents are connected.
  next = std::min({next, questions_.deadline(), hand_overs_.deadline(), conditions_.deadline(),
                   preflights_.deadline(), checks_.deadline(can_report_checks()),
                   reports_.deadline(), reach_.deadline()});
  if (shutdown_) next = std::min({next, shutdown_->by, shutdown_->alone_by, shutdown_->lead_by});
  if (own_address_) next = std::min(next, own_address_->deadline());
  if (!strangers_.empty()) next = std::min(next, strangers_.begin()->first);
  return next;
}

std::vector<Effect> Node::take_effects() { return std::exchange(effects_, {}); }

// Of thousands of members few change in a second. What changes without a MemberChanged (a raised
// incarnation, a forgotten tombstone, ourselves) shows in the digest or in the size of the table.
std::shared_ptr<const MemberViews> Node::member_views() const {
  const health::MemberTable& table = swim_.members();
  if (shown_.views && shown_.changes == member_changes_ && shown_.digest == table.digest() &&
      shown_.size == table.size()) {
    return shown_.views;
  }
  auto views = std::make_shared<MemberViews>();
  for (const health::Member& member : table) {
    views->emplace_hint(views->end(), member.name(),
                        MemberView{member.name(), member.state, member.incarnation, member.gossip(),
                                   member.meta(), member.since, swim_.accuser_of(member.name())});
  }
  shown_ = {views, member_changes_, table.digest(), table.size()};
  return views;
}

std::shared_ptr<const View> Node::view(Instant now) const {
  auto view = std::make_shared<View>();
  view->cluster = options_.cluster;
  view->cluster_id = cluster_id();
  view->self = options_.info;
  view->insecure = options_.insecure;
  view->joined = swim_.joined();
  view->registered = session_.registered();
  view->alone_since = supervisor_.alone_since();
  view->refusal = session_.refusal();
  view->state_failing = supervisor_.unsaved();
  view->conditions = session_.health().conditions;
  view->blocked = blocked_.text();
  view->unreached_by_udp = swim_.unreached_by_udp();
  view->coordinator = session_.coordinator();
  view->now = wall_.wall_at(now);
  if (const auto& clocks = session_.clocks()) view->clock_offset = clocks->there - clocks->here;
  view->certificate_ends = renewing_.ends();
  const failover::LeaseHolder& lease = session_.lease();
  if (lease.held(now)) {
    view->lease_remaining_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(lease.until() - now).count();
  }
  view->clock = wall_;
  view->members = member_views();
  view->history = history_.events();
  view->gossip = swim_.counters();
  view->outsiders = swim_.outsiders();
  view->flaps = history_.flaps();
  view->member_changes = member_changes_;
  view->health_score = swim_.health_score();
  for (const auto& [id, instance] : supervisor_.instances()) {
    const bool in_journal = instance.spec().driver == "systemd";  // no file is to be looked after
    view->instances.emplace_hint(
        view->instances.end(), id,
        InstanceView{instance.status(), instance.spec().name,
                     in_journal ? "" : options_.log_dir + "/" + std::to_string(id) + ".log",
                     instance.start_time(), instance.probed(),
                     workloads::container_ports(instance.spec()), instance.pins(),
                     instance.shown_files(), instance.spec().exclusive});
  }
  view->settled = supervisor_.heard();
  view->checks = checks_.last_runs();
  view->kept_checks = checks_.kept();
  view->images = images_;
  view->services = directory_.list();
  view->services_stale_since = directory_.stale_since();
  view->naming = options_.naming;
  view->components = components_.all();
  view->config_version = probation_.version();
  view->config = probation_.report();
  const bool spare = master_ && !master_->belongs() && session_.registered();
  if (master_ && !spare) view->master = std::make_shared<const MasterView>(master_->view());
  return view;
}

}  // namespace muster::agent

template struct muster::VariantOperations<muster::agent::Effect>;
template struct muster::VariantOperations<muster::agent::Event>;
