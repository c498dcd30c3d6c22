#include "agent/core/node/node.h"

#include <algorithm>
#include <utility>

#include "identity/clock.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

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

Node::Node(NodeOptions options, Recovered recovered, Codec codec, WallTime wall, Instant now)
    : options_(std::move(options)),
      wall_{now, wall},
      rng_(options_.seed),
      membership_(options_.swim, options_.cluster, options_.info, rng_, now),
      trust_(options_.secured, options_.cluster),
      session_(session_options(options_), listed(options_.masters),
               hello_of(options_, recovered.cluster_id), ids_, rng_, now),
      cluster_(options_.cluster, recovered.cluster_id, recovered.masters, session_, effects_),
      supervisor_(options_.cluster, options_.info.name, options_.info.rpc.host, wall_, rng_,
                  recovered.instances, now, options_.files_dir),
      directory_(recovered.services, wall),
      probation_(std::move(recovered.probation)),
      shutdown_(membership_.swim(), session_, supervisor_, effects_, now) {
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
      health_.conditions().watch_always(options_.master.own_interface, own_lease);
      const auto prefix = parse_prefix(options_.coordinator_address->ip);
      if (prefix) options_.master.own_address = prefix->ip;
      if (prefix) options_.master.coordinator.own_ip = prefix->ip.text();
    }
    master_ = std::make_unique<Master>(
        options_.master, options_.info, hello_of(options_, cluster_.id()),
        std::move(recovered.consensus), std::move(codec), wall_, ids_, rng_.next(), now);
    master_->start(now);
  }
  supervisor_.set_busy_percent(options_.busy_percent);
  checks_.set_rights({options_.info.takes_workloads, options_.info.takes_root_workloads});
  checks_.restore(std::move(recovered.checks), now);
  session_.set_wall(wall_);
  session_.on_masters(cluster_.masters());
  membership_.swim().belong_to(gossip::cluster_number(cluster_id()), now);
  supervisor_.begin({std::move(recovered.config_items), directory_.list()}, options_.naming, now);
  health_.conditions().follow(supervisor_.instances(), now);
  join_masters(now);
  settle(now);
}

void Node::handle(const Event& event, Instant now) {
  if (effects_.halted()) return;
  visit([&](const auto& what) { on(what, now); }, event);
  const auto* arrived = get_if<FrameArrived>(&event);
  if (arrived != nullptr && is_routine_report(arrived->frame) && master_ &&
      master_->gathers_reports()) {
    drain_master(now);
  } else {
    settle(now);
  }
}

void Node::on(const PacketArrived& event, Instant now) {
  if (const gossip::Packet& packet = event.packet; packet.lease) {
    const bool ours = packet.cluster == fnv1a64(options_.cluster) &&
                      packet.cluster_id == gossip::cluster_number(cluster_id());
    if (ours) supervisor_.on(*packet.lease, now);
    return;
  }
  membership_.on(event, now);
}
void Node::on(const StreamPingArrived& event, Instant now) {
  membership_.swim().on_stream_ping(event.exchange, event.packet, now);
}
void Node::on(const GossipUnreachable& event, Instant now) {
  membership_.swim().hint_unreachable_at(event.at, now);
}
void Node::on(const Strained& event, Instant now) {
  membership_.swim().on_strain(event.strain.loop_lag, event.strain.cpu);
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
  health_.conditions().on(event, now);
  supervisor_.on(event, now);
}

void Node::on(const ProcessStarted& event, Instant now) {
  health_.conditions().on_started();
  supervisor_.on(event, now);
}

void Node::on(const ProcessNotStarted& event, Instant now) {
  const auto found = supervisor_.instances().find(event.instance);
  if (found != supervisor_.instances().end())
    health_.conditions().on_not_started(found->second.spec().name, event.error, now);
  supervisor_.on(event, now);
}

void Node::on(const OutputRead& event, Instant now) {
  reports_.statuses().release(event.instance);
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
  if (set) facts_.on_clock_set(now);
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
  if (options_.info.history_keep == Duration{0}) reports_.on_rules_stopped();
  register_again(now);
}

void Node::on(const DriverChanged& event, Instant now) {
  std::vector<std::string>& drivers = options_.info.drivers;
  std::erase(drivers, event.driver);
  if (event.there) drivers.push_back(event.driver);
  register_again(now);
}

void Node::on(const VolumeFound& event, Instant now) {
  options_.info.volumes[event.name] = event.directory;
  supervisor_.retry_refused(now);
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

void Node::on(const SamplesTaken& event, Instant /*now*/) {
  if (session_.registered()) session_.send(event.readings);
}

void Node::on(const RulesEvaluated& event, Instant now) {
  reports_.on(event);
  if (master_) master_->on_own_rules_evaluated(now);
}

void Node::on(const RequestsCounted& event, Instant /*now*/) {
  if (session_.registered()) session_.send(event.report);
}

void Node::on(const AgentsConfigUsed& event, Instant now) {
  if (event.used && event.config.attempt != 0) measure_propagation(event.config.at, now);
  probation_.on_used(event.config, event.used, now);
}

void Node::on(const DrainsInspected& event, Instant /*now*/) {
  if (std::optional<DrainAnswers> answers = traffic_.drains.on_checked(event))
    session_.send(std::move(*answers));
}

void Node::register_again(Instant now) {
  if (!session_.registered()) return;  // the next registration says it
  send_register(now);
  shutdown_.repeat_notice();
}

void Node::join_masters(Instant now) {
  membership_.swim().join(cluster_.seeds(options_.join, options_.info.gossip.port), now);
}

// The other nodes may know no master's current address, so this master contacts some of them.
void Node::announce_move(Instant now) {
  constexpr std::size_t kWorkersMax = 8;
  std::vector<Address> seeds;
  for (const auto& [name, node] : master_->state().nodes) {
    if (name == options_.info.name || node.state == NodeState::Left) continue;
    if (node.info.master || seeds.size() < kWorkersMax) seeds.push_back(node.info.gossip);
  }
  membership_.swim().join(seeds, now);
  if (!master_->active() || session_.registered()) return;
  session_.on_masters({{options_.info.name, options_.info.rpc}});
  session_.on_coordinator(options_.info.name, now);
}

void Node::on(const Tick& /*event*/, Instant now) {
  membership_.tick(now);
  if (master_) session_.set_vitals(master_->applied(), master_->disk_failing());
  session_.tick(now);
  supervisor_.tick(now);
  checks_.tick(now);
  directory_.tick(wall_.wall_at(now), now);
  probation_.tick(now);
  if (master_) master_->tick(now);
  requests_.tick(now);
  accepted_.tick(now);
  end_expired(now);
  facts_.tick(now);
}

void Node::emit(Effect effect) {
  // Nothing more is heard of a stream that is closed from here.
  if (const auto* closing = get_if<CloseStream>(&effect)) trust_.forget(closing->stream);
  effects_.push(std::move(effect));
}

Instant Node::deadline() const {
  // Asked for after every event: it must not cost more where more agents are connected.
  return std::min(
      {membership_.deadline(), accepted_.deadline(), session_.deadline(), facts_.deadline(),
       supervisor_.deadline(), health_.deadline(), checks_.deadline(session_.registered()),
       reach_.deadline(), directory_.deadline(), probation_.deadline(), reports_.deadline(),
       requests_.deadline(), watcher_.deadline(), shutdown_.deadline(),
       own_address_ ? own_address_->deadline() : kNever, master_ ? master_->deadline() : kNever});
}

std::vector<Effect> Node::take_effects() { return effects_.take(); }

std::shared_ptr<const View> Node::view(Instant now) const {
  auto view = std::make_shared<View>();
  view->cluster = options_.cluster;
  view->cluster_id = cluster_id();
  view->self = options_.info;
  view->insecure = options_.insecure;
  view->registered = session_.registered();
  view->alone_since = supervisor_.alone_since();
  view->refusal = session_.refusal();
  view->state_failing = supervisor_.unsaved();
  health_.describe(*view);
  view->coordinator = session_.coordinator();
  view->now = wall_.wall_at(now);
  if (const auto& clocks = session_.clocks()) view->clock_offset = clocks->there - clocks->here;
  view->certificate_ends = facts_.certificate_ends();
  const failover::LeaseHolder& lease = session_.lease();
  if (lease.held(now)) {
    view->lease_remaining_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(lease.until() - now).count();
  }
  view->clock = wall_;
  membership_.describe(*view);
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
  view->images = assignments_.images();
  view->services = directory_.list();
  view->services_stale_since = directory_.stale_since();
  view->naming = options_.naming;
  view->config_version = probation_.version();
  view->config = probation_.report();
  const bool spare = master_ && !master_->belongs() && session_.registered();
  if (master_ && !spare) view->master = std::make_shared<const MasterView>(master_->view());
  return view;
}

}  // namespace muster::agent

template struct muster::VariantOperations<muster::agent::Effect>;
template struct muster::VariantOperations<muster::agent::Event>;
