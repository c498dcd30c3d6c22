#include "agent/runtime/workloads/asio_fencers.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_fencing.h"
#include "agent/runtime/workloads/posix_recovery.h"
#include "base/io/asio_worker.h"
#include "workloads/fencing/posix_freezer.h"
#include "workloads/fencing/posix_lease_keeper.h"
#include "workloads/process/posix_proc.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// How often a missing keeper is retried, and an unneeded keeper is released.
constexpr std::chrono::seconds kFencersPoll{1};
constexpr int kSilentPollsMax = 5;
// How long a keeper may still act on what it read before a renewal.
constexpr std::chrono::seconds kKeeperMayLag{5};

}  // namespace

class AsioFencers::Impl : public std::enable_shared_from_this<AsioFencers::Impl> {
 public:
  Impl(asio::io_context& io, const WorkloadContext& context, Happened happened)
      : io_(io),
        context_(context),
        fencing_(context.fencing ? context.fencing : std::make_shared<Fencing>()),
        happened_(std::move(happened)),
        by_unit_(!fencing_->unit.empty()),
        reported_(fencing_->names(by_unit_)),
        socket_(io),
        timer_(io) {}

  void begin() {
    const workloads::GuardTable::Contents found = fencing_->table.read();
    for (const auto& [slot, entry] : found.entries) {
      inherited_[slot] = entry.guard;
      if (!entry.ended) continue;
      say(Level::Warning,
          "the lease keeper ended " + guarded_text(entry.guard) + " while no agent ran",
          {.instance = entry.guard.instance});
    }
    slots_ = found.entries.empty() ? 0 : found.entries.rbegin()->first;
    for (Slot slot = 1; slot <= slots_; ++slot) {
      if (!inherited_.contains(slot)) release(slot);
    }
    sweep();
    if (fencing_->keeper.good()) {
      by_unit_ = false;
      use_keeper(std::move(fencing_->keeper));
      return wake();  // resume_guards() may have shortened a guard
    }
    if (needed() || found.armed) connect();
  }

  void stop() {
    stopped_ = true;
    starting_.join();
    disconnect();
  }

  void guard(const Guard& order) {
    workloads::GuardedInstance guard = guard_of(order);
    const auto [at, fresh] = own_.try_emplace(order.instance);
    Own& own = at->second;
    if (fresh) own.slot = vacant_slot();
    if (order.processes && order.pid == 0) guard.leader = own.guard.leader;
    guard.promoting = own.guard.promoting;
    guard.hook_group = own.guard.hook_group;
    guard.address_hook_group = own.guard.address_hook_group;
    const bool replaced = guard.driver.empty() || guard.leader != own.guard.leader;
    if (replaced) kill_if_frozen(own);
    const Instant now = control_now();
    if (fresh ? is_inherited(order.instance) : own.guard.lease_ends() <= now + kFencersPoll / 10)
      own.may_be_frozen_until = now + kKeeperMayLag;
    const bool changed = fresh || order.paused || guard.until < own.guard.until ||
                         own.guard.driver != guard.driver || own.guard.until <= now;
    const failover::LeaseTimes times{lease_of(order.spec)};
    own.ends = order.processes ? order.until - (times.guard() - times.terminate()) : kNever;
    own.guard = std::move(guard);
    own.stays_frozen = order.stays_frozen;
    if (order.paused && order.processes) freeze(own);
    should_thaw(own) ? thaw(own) : write(own);
    if (fresh && own.written) supersede(own.guard);
    if (changed) wake();
    if (fresh) connect();
  }

  void guard_process(InstanceId instance, const workloads::Process& process) {
    const auto found = own_.find(instance);
    if (found == own_.end() || found->second.guard.driver.empty()) return;
    found->second.guard.leader = process;
    write(found->second);
  }

  void guard_hook(InstanceId instance, const std::string& group, bool promotes) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    found->second.guard.promoting = promotes;
    found->second.guard.hook_group = group;
    write(found->second);
  }

  void guard_address_hook(InstanceId instance, const std::string& group) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    found->second.guard.address_hook_group = group;
    write(found->second);
  }

  void unguard_hook(InstanceId instance, const std::string& group) {
    const auto found = own_.find(instance);
    if (found != own_.end() && found->second.guard.hook_group == group)
      guard_hook(instance, "", false);
    if (found != own_.end() && found->second.guard.address_hook_group == group)
      guard_address_hook(instance, "");
  }

  void unguard(InstanceId instance) {
    if (auto own = own_.extract(instance)) {
      kill_if_frozen(own.mapped());
      release(own.mapped().slot);
    }
    supersede({.instance = instance, .agent = context_.agent_id});
    wake();
  }

  void before_kill(InstanceId instance) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    Own& own = found->second;
    find_frozen(own);
    const bool is_unit = own.guard.driver == "systemd" && !own.frozen.empty();
    if (is_unit && workloads::freeze_permanently(own.frozen))
      own.frozen.clear();  // systemd kills the unit
    kill_if_frozen(own);
  }

  void after_keeper_start(std::function<void()> then) {
    is_starting_ ? waiting_.push_back(std::move(then)) : then();
  }

  [[nodiscard]] Instant lease_ends(InstanceId instance) const {
    const auto found = own_.find(instance);
    return found == own_.end() ? kNever : found->second.ends;
  }

 private:
  using Slot = workloads::GuardTable::Slot;
  struct Own {
    Slot slot = 0;
    workloads::GuardedInstance guard{};
    Instant ends = kNever;
    bool written = true;
    bool stays_frozen = false;
    std::string frozen{};           // its control group's directory, while frozen
    Instant may_be_frozen_until{};  // by a keeper, without this agent knowing
  };

  // --- pauses ---

  void freeze(Own& own) {
    Result<std::string> group = own.frozen.empty() ? workloads::freezer_of(own.guard) : own.frozen;
    const Status frozen = group.and_then(workloads::freeze_whole);
    if (frozen) {
      own.frozen = std::move(*group);
      // A unit keeps its `until`: an older keeper would miss a restart of the unit by systemd.
      if (own.guard.driver == "systemd") return;
      own.guard.until = own.guard.kill_at();
      own.guard.paused = true;
      return;
    }
    own.guard.pause = Duration{0};
    asio::post(io_, [self = shared_from_this(),
                     event = PauseFailed{own.guard.instance, frozen.error().text}] {
      if (!self->stopped_) self->happened_(event);
    });
  }

  static void find_frozen(Own& own) {
    if (!own.frozen.empty() || own.guard.driver.empty() || control_now() >= own.may_be_frozen_until)
      return;
    const Result<std::string> group = workloads::freezer_of(own.guard);
    if (group && workloads::is_frozen(*group)) own.frozen = *group;
  }

  static bool should_thaw(Own& own) {
    if (own.guard.paused || own.guard.driver.empty() || control_now() >= own.ends) return false;
    find_frozen(own);
    return !own.frozen.empty() && !own.stays_frozen;
  }

  // `pause` is 0 meanwhile, so that the keeper kills: a late thaw would undo the keeper's freeze.
  void thaw(Own& own) {
    const Duration pause = std::exchange(own.guard.pause, Duration{0});
    write(own);
    if (const Status thawed = workloads::set_frozen(own.frozen, false); !thawed) {
      say(Level::Error,
          guarded_text(own.guard) + " cannot be thawed, and is killed: " + thawed.error().text,
          {.instance = own.guard.instance});
      kill_if_frozen(own);
    }
    own.frozen.clear();
    own.may_be_frozen_until = control_now() + kKeeperMayLag;
    own.guard.pause = pause;
    write(own);
    wake();
  }

  static void kill_if_frozen(Own& own) {
    if (!own.frozen.empty()) workloads::kill_frozen(std::exchange(own.frozen, {}));
  }

  [[nodiscard]] bool is_inherited(InstanceId instance) const {
    return std::ranges::any_of(inherited_,
                               [&](const auto& one) { return one.second.instance == instance; });
  }

  // --- the table ---

  [[nodiscard]] workloads::GuardedInstance guard_of(const Guard& order) const {
    workloads::GuardedInstance guard{order.instance, order.until};
    guard.agent = context_.agent_id;
    guard.cluster = context_.cluster;
    guard.node = context_.node;
    guard.address = order.spec.floating_address.value_or(FloatingAddress{});
    guard.more_addresses = order.spec.more_addresses;
    guard.pause = order.pause;
    guard.token = order.token;
    if (!order.processes) return guard;
    guard.driver = order.spec.driver;
    guard.leader = {order.pid, order.start_time};
    if (guard.driver == "process") guard.group = control_group_name(context_, order.instance);
    if (guard.driver == "systemd") {
      guard.group = workloads::unit_of(order.spec, context_.cluster, order.instance);
    }
    return guard;
  }

  Slot vacant_slot() {
    return vacant_.empty() ? ++slots_ : vacant_.extract(vacant_.begin()).value();
  }

  void release(Slot slot) {
    fencing_->table.clear(slot);
    vacant_.insert(slot);
  }

  void write(Own& own) {
    const bool written = fencing_->table.write(own.slot, own.guard);
    if (std::exchange(own.written, written) == written) return;
    if (!written) {
      say(Level::Warning,
          "nothing stops " + guarded_text(own.guard) +
              " when this agent cannot: " + std::generic_category().message(errno),
          {.instance = own.guard.instance});
    }
    wake();
    publish();
  }

  // An earlier agent's guard for the same instance, unit or address would stop the new instance.
  void supersede(const workloads::GuardedInstance& guard) {
    for (auto at = inherited_.begin(); at != inherited_.end();) {
      auto& [slot, old] = *at;
      if ((old.instance == guard.instance && old.agent == guard.agent) ||
          (!old.group.empty() && old.group == guard.group)) {
        release(slot);
        at = inherited_.erase(at);
        continue;
      }
      const auto is_taken = [&](const FloatingAddress& address) {
        return address == guard.address || std::ranges::count(guard.more_addresses, address) != 0;
      };
      const bool first = !old.address.ip.empty() && is_taken(old.address);
      if (first) old.address = {};
      if (std::erase_if(old.more_addresses, is_taken) != 0 || first)
        (void)fencing_->table.write(slot, old);
      ++at;
    }
  }

  void sweep() {
    if (inherited_.empty()) return;
    for (const auto& [slot, entry] : fencing_->table.read().entries) {
      if (entry.ended && inherited_.erase(slot) != 0) release(slot);
    }
  }

  // --- the keeper ---

  [[nodiscard]] bool needed() const { return !own_.empty() || !inherited_.empty(); }

  void wake() {
    if (socket_.is_open()) ::send(socket_.native_handle(), "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
  }

  void connect() {
    if (socket_.is_open() || is_starting_ || fencing_->table.descriptor() < 0) return;
    poll_later();
    greeted_ = false;
    if (!fencing_->unit.empty() && !std::exchange(unit_failed_, false)) {
      Descriptor unit =
          workloads::connect_to_lease_keeper(fencing_->unit, workloads::kLeaseUnitSocket);
      if (!unit.good() && by_unit_) {
        say(Level::Warning,
            "muster-lease.socket does not answer, so this agent starts a lease keeper of its own, "
            "which is frozen with it; see `systemctl status 'muster-lease*'`");
      }
      by_unit_ = unit.good();
      if (by_unit_) return use_keeper(std::move(unit));
    }
    by_unit_ = false;
    is_starting_ = true;
    starting_.run(
        [this] { return workloads::start_lease_keeper(fencing_->table, context_.data_dir); },
        [self = shared_from_this()](Result<workloads::StartedKeeper> begun) {
          if (!self->stopped_) self->on_started(begun);
        });
  }

  void on_started(Result<workloads::StartedKeeper>& begun) {
    is_starting_ = false;
    if (begun) {
      children_.push_back(begun->pid);
      use_keeper(std::move(begun->connection));
    } else {
      set_no_keeper(begun.error().text);
    }
    for (const auto& then : std::exchange(waiting_, {})) then();
  }

  void set_no_keeper(const std::string& why) {
    if (!std::exchange(no_keeper_, true))
      say(Level::Warning, why + ": nothing stops leased instances when this agent cannot");
    publish();
  }

  void use_keeper(Descriptor keeper) {
    connection_ = std::move(keeper);
    socket_.assign(connection_.get());
    listen();
    poll_later();
    publish();
  }

  void disconnect() {
    if (socket_.is_open()) socket_.release();
    connection_.reset();
  }

  void listen() {
    socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                       [self = shared_from_this()](const asio::error_code& error) {
                         if (!error && !self->stopped_ && self->socket_.is_open()) self->receive();
                       });
  }

  void receive() {
    workloads::KeeperMessage message;
    ssize_t got = 0;
    while ((got = ::recv(connection_.get(), &message, sizeof message, MSG_DONTWAIT)) > 0) {
      message.text.back() = '\0';
      const std::string text = message.text.data();
      if (!text.empty()) say(Level::Warning, text);
      // The keeper's first message says nothing about a watchdog device that it has not tried yet.
      if (message.kind == workloads::KeeperMessage::Kind::Watchdog && (greeted_ || !text.empty())) {
        fencing_->watchdog = text.empty();
      }
      if (message.kind == workloads::KeeperMessage::Kind::Paused) {  // may race with a renewal
        for (auto& [instance, own] : own_) {
          own.may_be_frozen_until = control_now() + kKeeperMayLag;
          if (should_thaw(own)) thaw(own);
        }
      }
      greeted_ = true;
      no_keeper_ = false;
    }
    // ECONNRESET is returned before the keeper's last messages, so read again.
    if (got < 0 && (errno == EAGAIN || errno == ECONNRESET)) {
      errno == EAGAIN ? listen() : receive();
      return publish();
    }
    disconnect();
    if (!greeted_ && !by_unit_) return set_no_keeper("the lease keeper has ended at its start");
    unit_failed_ = !greeted_;
    say(Level::Warning, "the lease keeper has ended, and a new one is started");
    connect();  // even without guards: the keeper may have left the watchdog armed
  }

  void poll_later() {
    if (std::exchange(polling_, true)) return;
    timer_.expires_after(kFencersPoll);
    timer_.async_wait([self = shared_from_this()](const asio::error_code& error) {
      if (!error && !self->stopped_) self->poll();
    });
  }

  void poll() {
    polling_ = false;
    std::erase_if(children_, [](pid_t child) {
      const auto stat = workloads::read_stat(child);
      return !stat || (!stat->runs() && workloads::reap(child));
    });
    sweep();
    const bool idle = !needed();
    if (!idle) connect();
    silent_polls_ = socket_.is_open() && !greeted_ ? silent_polls_ + 1 : 0;
    if (silent_polls_ == kSilentPollsMax) set_no_keeper("the lease keeper does not answer");
    if (std::exchange(idle_, idle) && idle) disconnect();
    if (socket_.is_open() || is_starting_ || !children_.empty()) poll_later();
  }

  void publish() {
    asio::post(io_, [self = shared_from_this()] {
      const bool whole = std::all_of(self->own_.begin(), self->own_.end(),
                                     [](const auto& one) { return one.second.written; });
      std::vector<std::string> names;
      if (whole && !self->no_keeper_) names = self->fencing_->names(self->by_unit_);
      if (self->stopped_ || std::exchange(self->reported_, names) == names) return;
      self->happened_(FencersChanged{std::move(names)});
    });
  }

  asio::io_context& io_;
  const WorkloadContext context_;
  const std::shared_ptr<Fencing> fencing_;
  const Happened happened_;
  bool by_unit_;
  std::vector<std::string> reported_;  // NodeInfo::fencers

  std::map<InstanceId, Own> own_;
  std::map<Slot, workloads::GuardedInstance> inherited_;  // from earlier agents
  std::set<Slot> vacant_;
  Slot slots_ = 0;  // the highest slot ever used

  Descriptor connection_;                  // to the keeper
  asio::posix::stream_descriptor socket_;  // wraps connection_
  asio::steady_timer timer_;
  bool stopped_ = false;
  bool polling_ = false;
  bool idle_ = false;         // at the last poll
  bool is_starting_ = false;  // a child keeper, on starting_
  bool greeted_ = true;       // the current keeper has sent a message
  bool unit_failed_ = false;  // systemd's keeper exited without a message
  bool no_keeper_ = false;    // no keeper is available
  int silent_polls_ = 0;
  std::vector<std::function<void()>> waiting_;
  std::vector<pid_t> children_;
  AsioWorker starting_{io_};
};

AsioFencers::AsioFencers(asio::io_context& io, const WorkloadContext& context, Happened happened)
    : impl_(std::make_shared<Impl>(io, context, std::move(happened))) {
  impl_->begin();
}
AsioFencers::~AsioFencers() { impl_->stop(); }

void AsioFencers::guard(const Guard& order) { impl_->guard(order); }
void AsioFencers::unguard(const Unguard& order) { impl_->unguard(order.instance); }
void AsioFencers::before_kill(InstanceId instance) { impl_->before_kill(instance); }
void AsioFencers::guard_process(InstanceId instance, const workloads::Process& process) {
  impl_->guard_process(instance, process);
}
void AsioFencers::guard_hook(InstanceId instance, const std::string& group, bool promotes) {
  impl_->guard_hook(instance, group, promotes);
}
void AsioFencers::guard_address_hook(InstanceId instance, const std::string& group) {
  impl_->guard_address_hook(instance, group);
}
void AsioFencers::unguard_hook(InstanceId instance, const std::string& group) {
  impl_->unguard_hook(instance, group);
}
void AsioFencers::after_keeper_start(std::function<void()> then) {
  impl_->after_keeper_start(std::move(then));
}
Instant AsioFencers::lease_ends(InstanceId instance) const { return impl_->lease_ends(instance); }

}  // namespace muster::agent
