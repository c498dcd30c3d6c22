#include "agent/core/coordinator.h"

#include <algorithm>
#include <utility>

#include "agent/api/command_kinds.h"
#include "agent/core/common_version.h"
#include "failover/assignment_list.h"
#include "failover/prefetch.h"
#include "failover/reconcile.h"
#include "failover/state/commands.h"

namespace muster::agent {

using gossip::MemberState;

namespace {

constexpr Duration kForgetEvery = std::chrono::minutes(1);  // a look at who is dead for long
// More than two heartbeats. Who went with a node that has failed by now has been silent as long.
constexpr Duration kSilentAfter = std::chrono::seconds(1);
// Making a batch looks at every node, and N nodes have news N times as often. So a millisecond lies
// between two batches for so many nodes, and that work keeps its share of the time at any size.
constexpr std::size_t kNodesPerPause = 50;
constexpr std::size_t kStatusesPerCommand = 2'000;  // so that each command fits into the log

}  // namespace

// Commands in the order of their proposal, each already applied to a scratch copy of the state.
class Coordinator::Batch {
 public:
  Batch(const ClusterState& state, WallTime at, std::uint32_t written_for,
        const failover::LeaseTable& leases, Instant now)
      : scratch_(state), at_(at), written_for_(written_for), leases_(leases), now_(now) {}

  void add(CommandBody body) {
    if (version_of(body) > written_for_ || is_too_early(body)) return;
    Command command{std::move(body), at_, {}};
    command.version = version_for(command.body, written_for_);
    if (failover::apply(scratch_, scratch_.index, command)) commands_.push_back(std::move(command));
  }
  void add_all(std::vector<CommandBody> bodies) {
    for (CommandBody& body : bodies) add(std::move(body));
  }
  [[nodiscard]] const ClusterState& scratch() const { return scratch_; }
  [[nodiscard]] WallTime at() const { return at_; }
  [[nodiscard]] std::vector<Command> take() { return std::move(commands_); }
  [[nodiscard]] Instant again() const { return again_; }  // for what was too early

 private:
  // A copy stays on record while it may have a lease: the next coordinator goes by that.
  bool is_too_early(const CommandBody& body) {
    const auto* forget = std::get_if<ForgetInstance>(&body);
    if (forget == nullptr) return false;
    const auto copy = scratch().placements.find(forget->instance);
    if (copy == scratch().placements.end()) return false;
    const Instant until = leases_.held_until(copy->second);
    if (until <= now_) return false;
    again_ = std::min(again_, until);
    // An agent's registration is said once: the plan forgets what has ended.
    InstanceStatus ended = copy->second.status;
    if (copy->second.wanted == Wanted::Run) add(StopInstance{forget->instance, forget->reason});
    if (ended.phase == Phase::Stopped || ended.phase == Phase::Done) return true;
    ended.phase = Phase::Stopped;
    ended.standing = Standing::Standby;
    ended.pid = 0;
    ended.at = at_;
    ended.why = forget->reason;
    add(ReportInstances{{std::move(ended)}});
    return true;
  }

  ClusterState scratch_;
  WallTime at_;
  std::uint32_t written_for_;
  const failover::LeaseTable& leases_;
  Instant now_;
  Instant again_ = kNever;
  std::vector<Command> commands_;
};

Coordinator::Coordinator(CoordinatorOptions options, NodeName self)
    : options_(std::move(options)), self_(std::move(self)) {}

void Coordinator::on_leader(const NodeName& leader, const Address& rpc, std::uint64_t term) {
  if (leader == leader_ && term == term_) return;
  leader_ = leader;
  leader_rpc_ = rpc;
  term_ = term;
  reply_all();
}

void Coordinator::begin(std::uint64_t term, const std::string& why, Instant now, bool handed_over) {
  active_ = true;
  dirty_ = true;
  term_ = term;
  leader_ = self_;
  leader_rpc_ = {};  // whoever asks is here already
  began_ = now;
  not_before_ = now;
  silence_check_ = now + options_.silence_max;
  unseen_check_ = now + options_.unseen_max;
  forget_check_ = options_.forget_after == Duration::zero() ? kNever : now;
  proposed_.reset();
  reports_.clear();
  notes_.clear();
  suspected_.clear();
  unheard_.clear();
  expected_.clear();
  contradicted_.clear();
  granting_.reset();
  herald_.reset();
  planner_ = std::make_unique<failover::Planner>();
  sampling_ = std::make_unique<failover::Sampling>();
  timetable_.reset();
  assigning_ = std::make_unique<failover::Assigning>();
  supplier_.emplace(options_.sends_secrets ? &options_.vault : nullptr);
  commit_.reset();
  announcement_ = CoordinatorElected{self_, term, why, handed_over};
  reply_all();
}

void Coordinator::end() {
  if (!active_) return;
  active_ = false;
  waits_.reset();
  planner_.reset();
  sampling_.reset();
  timetable_.reset();
  assigning_.reset();
  supplier_.reset();
  granting_.reset();
  herald_.reset();
  proposed_.reset();
  silence_check_ = kNever;
  forget_check_ = kNever;
  leader_.clear();
  leader_rpc_ = {};
  reply_all();
}

void Coordinator::forget_after(Duration time, Instant now) {
  options_.forget_after = time;
  if (active_) forget_check_ = time == Duration::zero() ? kNever : now;
}

void Coordinator::set_brakes(const Brakes& brakes) {
  options_.brakes = brakes;
  dirty_ = true;
}

void Coordinator::suspend_planner(bool suspended) {
  planner_suspended_ = suspended;
  dirty_ = true;
}

void Coordinator::note(CommandBody body) {
  notes_.push_back(std::move(body));
  dirty_ = true;
}

void Coordinator::on_state(const ClusterState& state) {
  if (!active_) return;
  dirty_ = true;
  sampling_->on_change();
  push_assignments(state);
  confirm_partings(state);
  if (granting_) granting_->on_state(state);
}

std::vector<std::string> Coordinator::images_for(const NodeName& node) const {
  const auto found = ahead_.find(node);
  return found == ahead_.end() ? std::vector<std::string>() : found->second;
}

// Most of what is agreed on moves nothing: then only those who were never told are looked at.
void Coordinator::push_assignments(const ClusterState& state) {
  state_version_ = state.version;
  const std::set<NodeName> changed = assigning_->follow(state);
  if (!changed.empty()) ahead_ = failover::images_ahead(state);
  for (auto& [stream, agent] : agents_) {
    if (agent.admitted) tell_config(state, stream, agent);
    if (agent.admitted && !agent.sent) ask_samples(stream, agent);
    const bool told =
        agent.sent && !changed.contains(agent.node) && agent.images == images_for(agent.node);
    if (!agent.admitted || told) continue;
    push_assignments(state, stream, agent, assigning_->of(agent.node));
  }
}

void Coordinator::push_assignments(const ClusterState& state, StreamId stream, Agent& agent,
                                   std::vector<rpc::Assignment> items) {
  const auto record = state.nodes.find(agent.node);
  if (record == state.nodes.end() || record->second.state != NodeState::Alive) return;
  const std::vector<std::string> images = images_for(agent.node);
  if (agent.sent == items && agent.images == images) return;
  // What it said of copies that are forgotten by now is of no use any more.
  std::erase_if(agent.said, [&](const auto& one) { return !state.placements.contains(one.first); });
  configuration::Supplier::Parcel parcel = supplier_->assign(stream, items, state);
  supply(stream, std::move(parcel.before));
  effects_.emplace_back(SendFrame{
      stream, rpc::Assignments{term_, failover::pack_assignments(items, agent.info.state_version),
                               images}});
  supply(stream, std::move(parcel.after));
  agent.images = images;
  agent.sent = std::move(items);
}

void Coordinator::on_batch_failed(std::uint64_t batch) {
  if (proposed_ && proposed_->batch == batch) proposed_->failed = true;
}

void Coordinator::on_batch_done(std::uint64_t batch) {
  if (!proposed_ || proposed_->batch != batch) return;
  const Proposed done = *std::exchange(proposed_, std::nullopt);
  for (auto& [stream, agent] : agents_) {
    if (done.failed) agent.admitting = 0;  // its registration has every report that may be lost now
    if (agent.admitting == batch) agent.admitted = true;
  }
  if (!done.failed) {
    if (done.announces) announcement_.reset();
    if (done.first_event != 0) commit_ = NoteCommit{done.first_event};
    return;
  }
  notes_.insert(notes_.begin(), done.notes.begin(), done.notes.end());
  not_before_ = done.at + options_.retry;
  dirty_ = true;
}

StreamId Coordinator::stream_of(const NodeName& node) const {
  const auto found = registered_.find(node);
  return found == registered_.end() ? 0 : found->second;
}

std::vector<NodeName> Coordinator::forgettable(const ClusterState& state, WallTime wall) const {
  std::vector<NodeName> names;
  if (options_.forget_after == Duration::zero()) return names;
  for (const auto& [name, record] : state.nodes) {
    const bool dead = record.state != NodeState::Alive && !state.masters.contains(name);
    if (dead && wall - record.since >= options_.forget_after) names.push_back(name);
  }
  return names;
}

bool Coordinator::add_registrations(Batch& batch) {
  bool any = false;
  const std::uint64_t id = last_batch_ + 1;
  for (auto& [stream, agent] : agents_) {
    if (!agent.registered ||
        !(agent.node == self_ || may_be_the_one_seen(agent.node, agent.info.rpc))) {
      continue;
    }
    const auto record = batch.scratch().nodes.find(agent.node);
    const bool down =
        record != batch.scratch().nodes.end() && record->second.state != NodeState::Alive;
    // apply() reads the size of a node's services.range, and an older master would not store it.
    const bool stored = std::max(written_for_, batch.scratch().version) >= kLimitsSince;
    const std::uint32_t service_ips = stored ? agent.info.service_ips : 0;
    if (agent.admitted && !down && record != batch.scratch().nodes.end() &&
        !record->second.parting && record->second.info.service_ips < service_ips) {
      agent.admitting = 0;  // the last master was upgraded since it was admitted
    }
    // What a stream has said before its node lost its power is not what runs there.
    if ((agent.admitting != 0 && !down) || (down && agent.given_up)) continue;
    // Who is back from a restart stays expected until it has refuted: a verdict may be on its way.
    if (!down && record != batch.scratch().nodes.end() && record->second.parting &&
        agent.node != self_ && seen_alive(agent.node)->state == MemberState::Suspect)
      continue;
    // A node that was failed while its stream lived on is taken in again, with what it runs now.
    any = true;
    agent.admitting = id;
    agent.admitted = false;
    agent.sent.reset();
    rpc::Register registration{agent.info, {}};
    registration.info.service_ips = service_ips;
    for (const auto& [instance, status] : agent.said) registration.instances.push_back(status);
    batch.add_all(failover::admit(batch.scratch(), registration));
  }
  return any;
}

void Coordinator::add_reports(Batch& batch) {
  std::vector<InstanceStatus> statuses;
  for (const auto& [node, reports] : std::exchange(reports_, {})) {
    std::vector<InstanceStatus> said;
    for (const auto& [id, status] : reports) said.push_back(status);
    for (InstanceStatus& status : failover::news(batch.scratch(), node, said)) {
      statuses.push_back(std::move(status));
      if (statuses.size() == kStatusesPerCommand)
        batch.add(ReportInstances{std::exchange(statuses, {})});
    }
  }
  if (!statuses.empty()) batch.add(ReportInstances{std::move(statuses)});
}

// A node that lives and cannot be told anything: nothing new is placed there.
void Coordinator::add_cut_offs(Batch& batch, Instant now) {
  cut_off_check_ = kNever;
  std::vector<CommandBody> changes;
  std::map<NodeName, Instant> unheard;
  for (const auto& [node, record] : batch.scratch().nodes) {
    if (record.state != NodeState::Alive) continue;
    if (has_stream(node) || node == self_) {  // it may have been under another coordinator
      if (record.cut_off) changes.emplace_back(NodeCutOff{node, false});
      continue;
    }
    const auto before = unheard_.find(node);
    const Instant since = before == unheard_.end() ? now : before->second;
    unheard.emplace(node, since);
    if (record.cut_off) continue;
    if (now - since >= options_.unheard_max) {
      changes.emplace_back(NodeCutOff{node, true});
    } else {
      cut_off_check_ = std::min(cut_off_check_, since + options_.unheard_max);
    }
  }
  unheard_ = std::move(unheard);
  batch.add_all(std::move(changes));
}

void Coordinator::add_partings(Batch& batch) {
  std::vector<CommandBody> partings;
  for (const auto& [stream, agent] : agents_) {
    if (!agent.registered || !agent.parting) continue;
    const auto record = batch.scratch().nodes.find(agent.node);
    if (record == batch.scratch().nodes.end() || record->second.parting == agent.parting) continue;
    partings.emplace_back(NodeParting{agent.node, *agent.parting});
  }
  batch.add_all(std::move(partings));
}

void Coordinator::cut_silent(Instant now) {
  if (now < silence_check_) return;
  silence_check_ = now + options_.silence_max / 2;
  for (auto it = agents_.begin(); it != agents_.end();) {
    if (!it->second.registered || now - it->second.last_heard < options_.silence_max) {
      ++it;
      continue;
    }
    effects_.emplace_back(CloseStream{it->first, "agent " + it->second.node + " is silent"});
    it = forget(it);
  }
}

void Coordinator::add_plan(Batch& batch, Instant now) {
  const bool doubted =
      !batch.scratch().jobs.empty() && !is_clock_believed(batch.scratch(), batch.at(), now);
  failover::Plan timed = timed_plan(batch.scratch(), batch.at(), doubted);
  batch.add_all(std::move(timed.commands));
  failover::Circumstances beside{options_.brakes, {}, written_for_,          steady_.wall,
                                 clock_set_,      {}, &sampling_->readings()};
  beside.clock_doubted = doubted;
  beside.on_workload = options_.abort_recorder.set_workload;
  for (const auto& [node, since] : unheard_) beside.unheard.insert(node);
  if (now - began_ >= kSilentAfter)
    beside.silent = beside.unheard;  // all have had time to register
  for (const auto& [stream, agent] : agents_) {
    if (agent.registered && now - agent.last_heard >= kSilentAfter)
      beside.silent.insert(agent.node);
  }
  for (const auto& [node, seen] : sightings_) {
    if (seen.state == MemberState::Suspect) beside.suspected.insert(node);
  }
  failover::Plan plan = planner_->plan(batch.scratch(), batch.at(), beside);
  batch.add_all(std::move(plan.commands));
  plan.waits.merge(timed.waits);
  plan.wake_at(timed.again);
  waits_ = std::make_shared<const Waits>(std::move(plan.waits));
  plan_check_ = batch.again();
  if (plan.again <= batch.at()) return;
  // The wall clock may be set meanwhile.
  const auto wait = std::min<WallTime::duration>(plan.again - batch.at(), std::chrono::minutes(1));
  plan_check_ = std::min(plan_check_, now + wait);
}

void Coordinator::step(const ClusterState& state, WallTime wall, Instant now) {
  if (!active_) return;
  cut_silent(now);
  take_contenders(now);
  grant_leases(state, now);
  tell_services(state, now);
  tell_supplies(state, wall, now);
  heed_clock(wall, now);
  sample(state, now);
  if (commit_ && commit_->last == 0)
    commit_ = NoteCommit{commit_->first, state.next_event - 1, wall};
  for (Instant* check : {&cut_off_check_, &expected_check_, &unseen_check_, &plan_check_}) {
    if (now < *check) continue;
    *check = kNever;
    dirty_ = true;
  }
  if (now >= forget_check_) {
    forget_check_ = now + std::min<Duration>(options_.forget_after, kForgetEvery);
    dirty_ = dirty_ || !forgettable(state, wall).empty();
  }
  if (proposed_ || !dirty_ || now < not_before_) return;
  dirty_ = false;
  Batch batch(state, wall, written_for_, granting_->table(), now);
  if (announcement_) batch.add(*announcement_);
  batch.add_all(take_verdicts(batch.scratch(), now));
  for (NodeName& node : forgettable(batch.scratch(), wall)) batch.add(ForgetNode{std::move(node)});
  not_before_ = now + std::chrono::milliseconds(state.nodes.size() / kNodesPerPause);
  if (add_registrations(batch)) not_before_ = std::max(not_before_, now + options_.pause);
  add_partings(batch);
  add_cut_offs(batch, now);
  add_reports(batch);
  batch.add_all(notes_);
  if (!planner_suspended_) {
    if (auto next = config_step(batch.scratch(), wall)) batch.add(std::move(*next));
    add_plan(batch, now);
  }
  const std::uint64_t id = ++last_batch_;
  proposed_ = Proposed{id, now, announcement_.has_value(), std::exchange(notes_, {})};
  std::vector<Command> commands = batch.take();
  if (commands.empty()) {
    // Nothing to commit: whoever was to be admitted by this batch is in already.
    on_batch_done(id);
    push_assignments(state);
    return;
  }
  const bool decides = std::any_of(commands.begin(), commands.end(), [](const Command& one) {
    return std::holds_alternative<PlaceInstance>(one.body) ||
           std::holds_alternative<Activate>(one.body);
  });
  if (decides && written_for_ >= NoteCommit::kKind.since) proposed_->first_event = state.next_event;
  if (const auto commit = std::exchange(commit_, std::nullopt);
      commit && written_for_ >= NoteCommit::kKind.since) {
    commands.insert(commands.begin(),
                    Command{.body = *commit, .at = wall, .version = written_for_});
  }
  effects_.emplace_back(ProposeBatch{id, std::move(commands)});
}

Instant Coordinator::deadline() const {
  if (!active_) return kNever;
  const Instant checks = std::min(
      {silence_check_, unseen_check_, forget_check_, cut_off_check_, expected_check_, plan_check_,
       granting_ ? granting_->deadline() : kNever, herald_ ? herald_->deadline() : kNever,
       supplier_->deadline(), sampling_->deadline()});
  return dirty_ && !proposed_ ? std::min(not_before_, checks) : checks;
}

std::vector<CoordinatorEffect> Coordinator::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::agent
