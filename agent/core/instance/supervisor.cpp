#include "agent/core/instance/supervisor.h"

#include <algorithm>
#include <utility>

namespace muster::agent {
namespace {

// Later than this, what did not answer in time may have had no chance to.
constexpr Duration kLate = std::chrono::milliseconds(500);
// More than an election takes, so that a cluster which boots as a whole starts nothing twice.
constexpr Duration kCoordinatorWait = std::chrono::seconds(10);

// A service that may run twice. A member of a group starts as a standby.
bool starts_without_quorum(const rpc::Assignment& assignment) {
  const WorkloadSpec& spec = assignment.spec;
  return !spec.exclusive && !spec.job && spec.restart.when == RestartWhen::Always &&
         !assignment.unmanaged;
}

bool may_run_again(const rpc::Assignment& assignment) {
  return assignment.spec.restart.when != RestartWhen::Never && !assignment.unmanaged;
}

// Its onAcquire has run, and its onRelease has not.
bool owes_release(const workloads::StoredInstance& stored) {
  const WorkloadSpec& spec = stored.assignment.spec;
  const bool ran = stored.pid != 0 || stored.ran_before_reboot;
  return !spec.on_release.empty() &&
         (stored.assignment.owes_release || (spec.exclusive ? ran : stored.assignment.active));
}

// It was promoted in this boot, and its demote has not succeeded.
bool owes_demote(const workloads::StoredInstance& stored) {
  return stored.may_be_active || stored.assignment.owes_demote;
}

// It runs once, and its process may have run.
bool has_had_its_run(const workloads::StoredInstance& stored) {
  return stored.assignment.spec.restart.when == RestartWhen::Never &&
         (stored.pid != 0 || stored.ran_before_reboot ||
          stored.assignment.permit == StartPermit::Given);
}

}  // namespace

Supervisor::Supervisor(std::string cluster, NodeName node, std::string address,
                       const WallAnchor& wall, Rng& rng,
                       const std::vector<RecoveredInstance>& recovered, Instant now,
                       std::string files_dir)
    : context_{std::move(cluster), std::move(node), std::move(address), wall, rng, effects_} {
  context_.files_dir = std::move(files_dir);
  context_.started = now;
  context_.alone_since = now;
  for (const RecoveredInstance& found : recovered) {
    const InstanceId id = found.stored.assignment.instance;
    if (found.running) {
      if (found.is_stranded && may_run_again(found.stored.assignment)) stranded_.insert(id);
      std::optional<failover::ResumedGuard> guard;
      if (found.guarded_until) guard = {*found.guarded_until, found.pause_token};
      instances_.try_emplace(id, context_, found.stored, found.age, guard, now);
    } else if (has_had_its_run(found.stored)) {
      instances_.try_emplace(id, context_, found.stored, Instance::Ended{}, now);
    } else if (found.stored.assignment.permit == StartPermit::Withheld) {
      // Listed at the registration, so that the masters learn that it never began.
      instances_.try_emplace(id, context_, found.stored.assignment, found.stored.restarts, now);
    } else {
      remembered_[id] = found.stored;
      if (starts_without_quorum(found.stored.assignment)) start_alone_at_ = now + kCoordinatorWait;
    }
  }
  for (auto& [id, instance] : instances_) changed(instance, now);
}

void Supervisor::on_assignments(const rpc::Assignments& assignments, Instant now) {
  if (assignments.epoch < epoch_) return;
  epoch_ = assignments.epoch;
  heard_ = true;
  start_alone_at_ = kNever;
  if (!assignments.partial) listed_.clear();
  for (const rpc::RemovedAssignment& removed : assignments.removed) listed_.erase(removed.instance);
  std::set<InstanceId> stopped;
  for (const rpc::Assignment& item : assignments.items) {
    listed_.insert(item.instance);
    const auto found = instances_.find(item.instance);
    if (found != instances_.end()) {
      found->second.handle_lease(now);
      found->second.reassign(item, now);
      if (stranded_.erase(item.instance) != 0) found->second.stop(now);
      const Phase phase = found->second.status().phase;
      wanted_again_.erase(item.instance);
      if (item.wanted == Wanted::Run && (phase == Phase::Stopping || phase == Phase::Stopped))
        wanted_again_.emplace(item.instance, item);
      if (item.wanted == Wanted::Stop) found->second.stop(now);
      if (item.wanted == Wanted::Stop && found->second.over()) {
        effects_.emplace_back(StatusChanged{found->second.status(), found->second.spec().name});
      }
      continue;
    }
    if (item.wanted == Wanted::Stop) {
      stopped.insert(item.instance);
      InstanceStatus status;
      status.instance = item.instance;
      status.phase = Phase::Stopped;
      status.at = context_.wall.wall_at(now);
      effects_.emplace_back(StatusChanged{status, item.spec.name});
      continue;
    }
    const auto known = remembered_.find(item.instance);
    const std::uint32_t restarts = known == remembered_.end() ? 0 : known->second.restarts + 1;
    // An attempt is stored before it asks for its permit. So this node has lost its record.
    add(item, restarts, known == remembered_.end() && item.permit == StartPermit::Given, now);
  }
  for (const auto& [id, stored] : std::exchange(remembered_, {})) {
    if (owes_release(stored) ||
        owes_demote(stored)) {  // one that is not wanted any more is stopped before it starts
      rpc::Assignment former = stored.assignment;
      former.active = false;
      Instance& instance =
          instances_.try_emplace(id, context_, std::move(former), stored.restarts, now)
              .first->second;
      if (owes_release(stored)) instance.owe_release();
      if (owes_demote(stored)) instance.owe_demote();
      if (stopped.contains(id)) instance.stop(now);
    }
    if (!instances_.contains(id)) effects_.emplace_back(ForgetStored{id});
  }
  for (auto& [id, instance] : instances_) {
    if (!listed_.contains(id)) instance.stop(now);
    changed(instance, now);
  }
  sweep(now);
}

Instance& Supervisor::add(const rpc::Assignment& item, std::uint32_t restarts, bool may_have_begun,
                          Instant now) {
  if (!may_have_begun)
    return instances_.try_emplace(item.instance, context_, item, restarts, now).first->second;
  const workloads::StoredInstance stored{item};
  return instances_.try_emplace(item.instance, context_, stored, Instance::Ended{}, now)
      .first->second;
}

void Supervisor::on_exclusions(const Exclusions& exclusions, Instant now) {
  for (auto& [id, instance] : instances_) {
    const auto own = std::ranges::find(exclusions.items, id, &Exclusion::instance);
    if (instance.exclude(own == exclusions.items.end() ? Exclusion{} : *own, now))
      changed(instance, now);
  }
}

void Supervisor::begin(configuration::ConfigCache cache, const discovery::Naming& naming,
                       Instant now) {
  context_.cache = std::move(cache);
  context_.naming = naming;
  notify_cache_changed({}, now);
}

void Supervisor::on_services(const discovery::ServiceList& services, Instant now) {
  context_.cache.services = services;
  notify_cache_changed(context_.wall.wall_at(now), now);
}

void Supervisor::on_config_update(const ConfigUpdate& news, Instant now) {
  for (const auto& [name, supply] : news.changed) context_.cache.items.put(name, supply);
  for (const std::string& name : news.gone) context_.cache.items.erase(name);
  notify_cache_changed(news.at, now);
}

void Supervisor::await_download_secrets(const Pins& pins, Instant now) {
  std::set<std::string> missing;
  for (const Pin& pin : pins) {
    if (configuration::pinned_item(context_.cache, pins, pin.source, pin.name) == nullptr)
      missing.insert(pin.name);
  }
  if (std::exchange(context_.awaited_secrets, missing) == missing) return;
  for (auto& [id, instance] : instances_) {
    if (download_secrets_of(instance.spec()).empty()) continue;
    instance.on_cache_changed(context_.wall.wall_at(now), now);
    changed(instance, now);
  }
}

void Supervisor::notify_cache_changed(WallTime at, Instant now) {
  for (auto& [id, instance] : instances_) {
    const WorkloadSpec& spec = instance.spec();
    if (spec.uses.empty() && spec.after.empty() && !is_configured(spec)) continue;
    instance.on_cache_changed(at, now);
    changed(instance, now);
  }
}

void Supervisor::sweep(Instant now) {
  if (!heard_) return;
  for (auto it = instances_.begin(); it != instances_.end();) {
    const InstanceId id = it->first;
    const bool is_listed = listed_.contains(id);
    if (!it->second.finished() || (is_listed && !wanted_again_.contains(id))) {
      ++it;
      continue;
    }
    const auto due = due_of_.extract(id);
    due_.erase({due.mapped(), id});
    const bool may_have_begun = it->second.permit() == StartPermit::Given;
    it = instances_.erase(it);
    const auto again = wanted_again_.extract(id);
    if (is_listed) {
      changed(add(again.mapped(), 0, may_have_begun, now), now);
    } else {
      effects_.emplace_back(ForgetStored{id});
    }
  }
}

void Supervisor::keep_adopted_units() {
  for (auto& [id, instance] : instances_) instance.keep_adopted_unit(false);
}

Instant Supervisor::stop_all(Instant now) {
  Duration slowest{};
  wanted_again_.clear();
  start_alone_at_ = kNever;
  for (auto& [id, instance] : instances_) {
    instance.keep_adopted_unit(true);
    instance.stop(now);
    changed(instance, now);
    slowest = std::max(slowest, instance.longest_stop());
    if (instance.awaited_drain() != nullptr) slowest = std::max(slowest, instance.kill_at() - now);
  }
  return now + slowest;
}

void Supervisor::on_drains_done(const DrainsDone& done, Instant now) {
  for (const DrainId& one : done.items) {
    const auto drain = drains_.find(one.id);
    if (drain == drains_.end()) continue;
    Instance& instance = instances_.at(drain->second.instance);
    instance.handle_lease(now);
    instance.on_drained(now);
    changed(instance, now);
  }
}

void Supervisor::note_drain(const Instance& instance) {
  const Drain* awaited = instance.awaited_drain();
  if (awaited != nullptr && drains_.contains(awaited->id)) return;
  if (const auto before = drain_ids_.extract(instance.status().instance))
    drains_.erase(before.mapped());
  if (awaited == nullptr) return;
  drain_ids_[awaited->instance] = awaited->id;
  drains_.put(awaited->id, *awaited);
}

void Supervisor::changed(Instance& instance, Instant now) {
  instance.handle_files(now);
  instance.handle_lease(now);
  instance.record_failures(now);
  note_drain(instance);
  const InstanceId id = instance.status().instance;
  const Instant due = instance.deadline();
  const auto [entry, fresh] = due_of_.try_emplace(id, due);
  if (!fresh) {
    if (entry->second == due) return;
    due_.erase({std::exchange(entry->second, due), id});
  }
  due_.emplace(due, id);
}

template <class Event, class... More>
void Supervisor::tell(const Event& event, Instant now, More... more) {
  const auto found = instances_.find(event.instance);
  if (found == instances_.end()) return;
  found->second.handle_lease(now);
  found->second.on(event, more..., now);
  changed(found->second, now);
  if (found->second.over()) sweep(now);
}

template <class Event>
Event Supervisor::filtered(Event event) {
  const auto found = instances_.find(event.instance);
  if (found == instances_.end()) return event;
  if constexpr (requires { event.error; }) {
    found->second.filter(event.error.text);
  } else {
    found->second.filter(event.text);
  }
  return event;
}

void Supervisor::on(const InstanceSaved& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessStarted& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessNotStarted& event, Instant now) { tell(filtered(event), now); }
void Supervisor::on(const ProcessChanged& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessKilled& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessDescribed& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessEscaped& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProcessExited& event, Instant now) { tell(event, now); }
void Supervisor::on(const ProbeEnded& event, Instant now) { tell(filtered(event), now, late(now)); }
void Supervisor::on(const HookEnded& event, Instant now) { tell(filtered(event), now); }
void Supervisor::on(const OutputRead& event, Instant now) { tell(event, now); }
void Supervisor::on(const FilesWritten& event, Instant now) { tell(event, now); }
void Supervisor::on(const AddressChanged& event, Instant now) { tell(event, now); }

void Supervisor::on(const PauseFailed& event, Instant now) { tell(event, now); }

void Supervisor::on(const gossip::LeaseMessage& message, Instant now) {
  const auto found = instances_.find(message.to);
  if (found == instances_.end()) return;
  found->second.handle_lease(now);
  found->second.on(message, now);
  changed(found->second, now);
}

void Supervisor::on_registering(Instant now) {
  context_.alone_since = kNever;
  context_.masters_have_left = false;
  context_.registered_at = now;
  start_alone_at_ = kNever;
  for (auto& [id, instance] : instances_) {
    // The coordinator learns of an exclusion from the status, and cannot lift any other.
    if (instance.status().excluded == Excluded::No) instance.exclude({}, now);
    if (lease_of(instance.spec()) == Duration{0}) continue;
    instance.end_lease_extension(now);
    changed(instance, now);
  }
}

void Supervisor::on_coordinator_lost(Instant last_heard, Instant now) {
  context_.alone_since = last_heard;
  if (!heard_ && !remembered_.empty()) start_alone_at_ = now + kCoordinatorWait;
  for (auto& [id, instance] : instances_) changed(instance, now);
}

void Supervisor::on_masters_left(Instant now) {
  if (context_.alone_since == kNever || std::exchange(context_.masters_have_left, true)) return;
  for (auto& [id, instance] : instances_) changed(instance, now);
}

void Supervisor::start_alone(Instant now) {
  start_alone_at_ = kNever;
  for (auto it = remembered_.begin(); it != remembered_.end();) {
    if (!starts_without_quorum(it->second.assignment)) {
      ++it;
      continue;
    }
    rpc::Assignment assignment = it->second.assignment;
    if (!assignment.address.empty() && assignment.address != context_.address)
      stranded_.insert(it->first);
    assignment.active = false;
    assignment.active_token = 0;  // it may be out of date: nothing is promised by it
    const std::uint32_t restarts = it->second.restarts + 1;
    Instance& instance =
        instances_.try_emplace(it->first, context_, std::move(assignment), restarts, now)
            .first->second;
    if (owes_release(it->second)) instance.owe_release();
    if (owes_demote(it->second)) instance.owe_demote();
    changed(instance, now);
    it = remembered_.erase(it);
  }
}

void Supervisor::on_lease(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now) {
  const auto found = instances_.find(answer.instance);
  if (found == instances_.end()) return;
  found->second.handle_lease(now);
  const bool had_lease = found->second.has_lease(now);
  found->second.on_lease(answer, sent_at, now);
  if (!had_lease && found->second.has_lease(now)) {
    for (auto& [id, other] : instances_) {
      if (other.spec().name != found->second.spec().name) continue;
      other.cancel_late_release();
      if (id == found->first) continue;
      other.cancel_late_demote();
      changed(other, now);
    }
  }
  changed(found->second, now);
}

void Supervisor::doubt_leases(Instant now) {
  for (auto& [id, instance] : instances_) {
    instance.doubt_lease(now);
    changed(instance, now);
  }
}

void Supervisor::retry_refused(Instant now) {
  for (auto& [id, instance] : instances_) {
    instance.retry_refused(now);
    changed(instance, now);
  }
}

bool Supervisor::late(Instant now) const {
  const Instant due = deadline();
  return due != kNever && now - due > kLate;
}

void Supervisor::tick(Instant now) {
  if (now >= start_alone_at_) start_alone(now);
  std::vector<InstanceId> due;
  for (const auto& [at, id] : due_) {
    if (at > now) break;
    due.push_back(id);
  }
  for (const InstanceId id : due) {
    Instance& instance = instances_.at(id);
    instance.handle_lease(now);
    instance.tick(now);
    changed(instance, now);
  }
}

Instant Supervisor::deadline() const {
  return std::min(start_alone_at_, due_.empty() ? kNever : due_.begin()->first);
}

std::vector<InstanceEffect> Supervisor::take_effects() { return std::exchange(effects_, {}); }

std::vector<InstanceStatus> Supervisor::statuses() const {
  std::vector<InstanceStatus> all;
  for (const auto& [id, instance] : instances_) all.push_back(instance.status());
  return all;
}

std::vector<rpc::RunningInstance> Supervisor::running() const {
  std::vector<rpc::RunningInstance> all;
  for (const auto& [id, instance] : instances_) {
    if (instance.over()) continue;
    all.push_back(instance.description());
    all.back().spec_digest ^= digest_of(instance.pins());
  }
  return all;
}

bool Supervisor::idle() const {
  return std::all_of(instances_.begin(), instances_.end(),
                     [](const auto& entry) { return entry.second.finished(); });
}

bool Supervisor::unsaved() const {
  return std::any_of(instances_.begin(), instances_.end(),
                     [](const auto& entry) { return entry.second.unsaved(); });
}

}  // namespace muster::agent
