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
#include <asio/thread_pool.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_fencing.h"
#include "agent/runtime/workloads/posix_recovery.h"
#include "workloads/fencing/posix_freezer.h"
#include "workloads/fencing/posix_lease_keeper.h"
#include "workloads/process/posix_proc.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// A keeper that cannot be had is tried again so often, and one that is not needed is let go then.
constexpr std::chrono::seconds kFencersLook{1};
constexpr int kSilentLooksMax = 5;
// How long a keeper may still act on what it read before a renewal.
constexpr std::chrono::seconds kKeeperMayLag{5};

}  // namespace

class AsioFencers::Impl : public std::enable_shared_from_this<AsioFencers::Impl> {
 public:
  Impl(asio::io_context& io, const Surroundings& around, Happened happened)
      : io_(io),
        around_(around),
        fencing_(around.fencing ? around.fencing : std::make_shared<Fencing>()),
        happened_(std::move(happened)),
        by_unit_(!fencing_->unit.empty()),
        told_(fencing_->names(by_unit_)),
        socket_(io),
        timer_(io) {}

  void begin() {
    const workloads::GuardTable::Contents found = fencing_->table.read();
    for (const auto& [slot, entry] : found.entries) {
      inherited_[slot] = entry.copy;
      if (!entry.ended) continue;
      say(Level::Warning,
          "the lease keeper ended " + guarded_text(entry.copy) + " while no agent ran",
          {.instance = entry.copy.instance});
    }
    slots_ = found.entries.empty() ? 0 : found.entries.rbegin()->first;
    for (Slot slot = 1; slot <= slots_; ++slot) {
      if (!inherited_.contains(slot)) release(slot);
    }
    sweep();
    if (fencing_->keeper.good()) {
      by_unit_ = false;
      take(std::move(fencing_->keeper));
      return wake();  // resume_guards() may have shortened a guard
    }
    if (needed() || found.armed) call();
  }

  void stop() {
    stopped_ = true;
    starting_.join();
    hang_up();
  }

  void guard(const Guard& order) {
    workloads::GuardedCopy copy = copy_of(order);
    const auto [at, fresh] = own_.try_emplace(order.instance);
    Own& own = at->second;
    if (fresh) own.slot = vacant_slot();
    if (order.processes && order.pid == 0) copy.leader = own.copy.leader;
    copy.promoting = own.copy.promoting;
    copy.hook_group = own.copy.hook_group;
    copy.address_hook_group = own.copy.address_hook_group;
    const bool replaced = copy.driver.empty() || copy.leader != own.copy.leader;
    if (replaced) kill_if_frozen(own);
    const Instant now = control_now();
    if (fresh ? is_inherited(order.instance) : own.copy.lease_ends() <= now + kFencersLook / 10)
      own.may_be_frozen_until = now + kKeeperMayLag;
    const bool news = fresh || order.paused || copy.until < own.copy.until ||
                      own.copy.driver != copy.driver || own.copy.until <= now;
    const failover::LeaseTimes times{lease_of(order.spec)};
    own.ends = order.processes ? order.until - (times.guard() - times.terminate()) : kNever;
    own.copy = std::move(copy);
    own.stays_frozen = order.stays_frozen;
    if (order.paused && order.processes) freeze(own);
    is_to_thaw(own) ? thaw(own) : write(own);
    if (fresh && own.written) supersede(own.copy);
    if (news) wake();
    if (fresh) call();
  }

  void guard_process(InstanceId instance, const workloads::Process& process) {
    const auto found = own_.find(instance);
    if (found == own_.end() || found->second.copy.driver.empty()) return;
    found->second.copy.leader = process;
    write(found->second);
  }

  void guard_hook(InstanceId instance, const std::string& group, bool promotes) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    found->second.copy.promoting = promotes;
    found->second.copy.hook_group = group;
    write(found->second);
  }

  void guard_address_hook(InstanceId instance, const std::string& group) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    found->second.copy.address_hook_group = group;
    write(found->second);
  }

  void unguard_hook(InstanceId instance, const std::string& group) {
    const auto found = own_.find(instance);
    if (found != own_.end() && found->second.copy.hook_group == group)
      guard_hook(instance, "", false);
    if (found != own_.end() && found->second.copy.address_hook_group == group)
      guard_address_hook(instance, "");
  }

  void unguard(InstanceId instance) {
    if (auto own = own_.extract(instance)) {
      kill_if_frozen(own.mapped());
      release(own.mapped().slot);
    }
    supersede({.instance = instance, .agent = around_.agent_id});
    wake();
  }

  void before_kill(InstanceId instance) {
    const auto found = own_.find(instance);
    if (found == own_.end()) return;
    Own& own = found->second;
    find_frozen(own);
    const bool is_unit = own.copy.driver == "systemd" && !own.frozen.empty();
    if (is_unit && workloads::seal_frozen(own.frozen)) own.frozen.clear();  // systemd kills it
    kill_if_frozen(own);
  }

  void when_kept(std::function<void()> then) {
    beginning_ ? waiting_.push_back(std::move(then)) : then();
  }

  [[nodiscard]] Instant lease_ends(InstanceId instance) const {
    const auto found = own_.find(instance);
    return found == own_.end() ? kNever : found->second.ends;
  }

 private:
  using Slot = workloads::GuardTable::Slot;
  struct Own {
    Slot slot = 0;
    workloads::GuardedCopy copy{};
    Instant ends = kNever;
    bool written = true;
    bool stays_frozen = false;
    std::string frozen{};           // the directory of its control group, while that is frozen
    Instant may_be_frozen_until{};  // by a keeper, without this agent knowing
  };

  // --- pauses ---

  void freeze(Own& own) {
    Result<std::string> group = own.frozen.empty() ? workloads::freezer_of(own.copy) : own.frozen;
    const Status frozen = group.and_then(workloads::freeze_whole);
    if (frozen) {
      own.frozen = std::move(*group);
      // An older keeper would not notice when systemd restarts a unit: it shall kill that in time.
      if (own.copy.driver == "systemd") return;
      own.copy.until = own.copy.kill_at();
      own.copy.paused = true;
      return;
    }
    own.copy.pause = Duration{0};
    asio::post(io_, [self = shared_from_this(),
                     event = PauseFailed{own.copy.instance, frozen.error().text}] {
      if (!self->stopped_) self->happened_(event);
    });
  }

  static void find_frozen(Own& own) {
    if (!own.frozen.empty() || own.copy.driver.empty() || control_now() >= own.may_be_frozen_until)
      return;
    const Result<std::string> group = workloads::freezer_of(own.copy);
    if (group && workloads::is_frozen(*group)) own.frozen = *group;
  }

  static bool is_to_thaw(Own& own) {
    if (own.copy.paused || own.copy.driver.empty() || control_now() >= own.ends) return false;
    find_frozen(own);
    return !own.frozen.empty() && !own.stays_frozen;
  }

  // Should this agent stall before the thaw, the keeper must kill: it could not keep it frozen.
  void thaw(Own& own) {
    const Duration pause = std::exchange(own.copy.pause, Duration{0});
    write(own);
    if (const Status thawed = workloads::set_frozen(own.frozen, false); !thawed) {
      say(Level::Error,
          guarded_text(own.copy) + " cannot be thawed, and is killed: " + thawed.error().text,
          {.instance = own.copy.instance});
      kill_if_frozen(own);
    }
    own.frozen.clear();
    own.may_be_frozen_until = control_now() + kKeeperMayLag;
    own.copy.pause = pause;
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

  [[nodiscard]] workloads::GuardedCopy copy_of(const Guard& order) const {
    workloads::GuardedCopy copy{order.instance, order.until};
    copy.agent = around_.agent_id;
    copy.cluster = around_.cluster;
    copy.node = around_.node;
    copy.address = order.spec.floating_address.value_or(FloatingAddress{});
    copy.more_addresses = order.spec.more_addresses;
    copy.pause = order.pause;
    copy.token = order.token;
    if (!order.processes) return copy;
    copy.driver = order.spec.driver;
    copy.leader = {order.pid, order.start_time};
    if (copy.driver == "process") copy.group = control_group_name(around_, order.instance);
    if (copy.driver == "systemd") {
      copy.group = workloads::unit_of(order.spec, around_.cluster, order.instance);
    }
    return copy;
  }

  Slot vacant_slot() {
    return vacant_.empty() ? ++slots_ : vacant_.extract(vacant_.begin()).value();
  }

  void release(Slot slot) {
    fencing_->table.clear(slot);
    vacant_.insert(slot);
  }

  void write(Own& own) {
    const bool written = fencing_->table.write(own.slot, own.copy);
    if (std::exchange(own.written, written) == written) return;
    if (!written) {
      say(Level::Warning,
          "nothing stops " + guarded_text(own.copy) +
              " when this agent cannot: " + std::generic_category().message(errno),
          {.instance = own.copy.instance});
    }
    wake();
    publish();
  }

  // What an earlier agent said of the same instance, unit or address would end the new one.
  void supersede(const workloads::GuardedCopy& copy) {
    for (auto at = inherited_.begin(); at != inherited_.end();) {
      auto& [slot, old] = *at;
      if ((old.instance == copy.instance && old.agent == copy.agent) ||
          (!old.group.empty() && old.group == copy.group)) {
        release(slot);
        at = inherited_.erase(at);
        continue;
      }
      const auto is_taken = [&](const FloatingAddress& address) {
        return address == copy.address || std::ranges::count(copy.more_addresses, address) != 0;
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

  void call() {
    if (socket_.is_open() || beginning_ || fencing_->table.descriptor() < 0) return;
    look_later();
    greeted_ = false;
    if (!fencing_->unit.empty() && !std::exchange(unit_failed_, false)) {
      Descriptor unit = workloads::call_lease_keeper(fencing_->unit, workloads::kLeaseUnitSocket);
      if (!unit.good() && by_unit_) {
        say(Level::Warning,
            "muster-lease.socket does not answer, so this agent begins a lease keeper of its own, "
            "which is frozen with it; see `systemctl status 'muster-lease*'`");
      }
      by_unit_ = unit.good();
      if (by_unit_) return take(std::move(unit));
    }
    by_unit_ = false;
    beginning_ = true;
    asio::post(starting_, [self = shared_from_this()]() mutable {
      auto begun = std::make_shared<Result<workloads::BegunKeeper>>(
          workloads::begin_lease_keeper(self->fencing_->table, self->around_.data_dir));
      asio::io_context& io = self->io_;
      asio::post(io, [self = std::move(self), begun] {
        if (!self->stopped_) self->on_begun(*begun);
      });
    });
  }

  void on_begun(Result<workloads::BegunKeeper>& begun) {
    beginning_ = false;
    if (begun) {
      children_.push_back(begun->pid);
      take(std::move(begun->connection));
    } else {
      lack(begun.error().text);
    }
    for (const auto& then : std::exchange(waiting_, {})) then();
  }

  void lack(const std::string& why) {
    if (!std::exchange(lacking_, true))
      say(Level::Warning, why + ": it ends no leased instance when this agent cannot");
    publish();
  }

  void take(Descriptor keeper) {
    connection_ = std::move(keeper);
    socket_.assign(connection_.get());
    listen();
    look_later();
    publish();
  }

  void hang_up() {
    if (socket_.is_open()) socket_.release();
    connection_.reset();
  }

  void listen() {
    socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                       [self = shared_from_this()](const asio::error_code& error) {
                         if (!error && !self->stopped_ && self->socket_.is_open()) self->hear();
                       });
  }

  void hear() {
    workloads::KeeperNews news;
    ssize_t got = 0;
    while ((got = ::recv(connection_.get(), &news, sizeof news, MSG_DONTWAIT)) > 0) {
      news.text.back() = '\0';
      const std::string text = news.text.data();
      if (!text.empty()) say(Level::Warning, text);
      // Its first word says nothing of a device that it has not tried yet.
      if (news.kind == workloads::KeeperNews::Kind::Watchdog && (greeted_ || !text.empty())) {
        fencing_->watchdog = text.empty();
      }
      if (news.kind == workloads::KeeperNews::Kind::Paused) {  // perhaps as its lease was renewed
        for (auto& [instance, own] : own_) {
          own.may_be_frozen_until = control_now() + kKeeperMayLag;
          if (is_to_thaw(own)) thaw(own);
        }
      }
      greeted_ = true;
      lacking_ = false;
    }
    if (got < 0 && (errno == EAGAIN || errno == ECONNRESET)) {  // that comes before its last words
      errno == EAGAIN ? listen() : hear();
      return publish();
    }
    hang_up();
    if (!greeted_ && !by_unit_) return lack("the lease keeper has ended at its start");
    unit_failed_ = !greeted_;
    say(Level::Warning, "the lease keeper has ended, and a new one is started");
    call();  // also without guards: it may have left the watchdog armed
  }

  void look_later() {
    if (std::exchange(looking_, true)) return;
    timer_.expires_after(kFencersLook);
    timer_.async_wait([self = shared_from_this()](const asio::error_code& error) {
      if (!error && !self->stopped_) self->look();
    });
  }

  void look() {
    looking_ = false;
    std::erase_if(children_, [](pid_t child) {
      const auto stat = workloads::read_stat(child);
      return !stat || (!stat->runs() && workloads::reap(child));
    });
    sweep();
    const bool idle = !needed();
    if (!idle) call();
    silent_looks_ = socket_.is_open() && !greeted_ ? silent_looks_ + 1 : 0;
    if (silent_looks_ == kSilentLooksMax) lack("the lease keeper does not answer");
    if (std::exchange(idle_, idle) && idle) hang_up();
    if (socket_.is_open() || beginning_ || !children_.empty()) look_later();
  }

  void publish() {
    asio::post(io_, [self = shared_from_this()] {
      const bool whole = std::all_of(self->own_.begin(), self->own_.end(),
                                     [](const auto& one) { return one.second.written; });
      std::vector<std::string> names;
      if (whole && !self->lacking_) names = self->fencing_->names(self->by_unit_);
      if (self->stopped_ || std::exchange(self->told_, names) == names) return;
      self->happened_(FencersChanged{std::move(names)});
    });
  }

  asio::io_context& io_;
  const Surroundings around_;
  const std::shared_ptr<Fencing> fencing_;
  const Happened happened_;
  bool by_unit_;
  std::vector<std::string> told_;  // NodeInfo::fencers

  std::map<InstanceId, Own> own_;
  std::map<Slot, workloads::GuardedCopy> inherited_;  // of earlier agents
  std::set<Slot> vacant_;
  Slot slots_ = 0;  // the highest that was ever used

  Descriptor connection_;                  // to the keeper
  asio::posix::stream_descriptor socket_;  // the same
  asio::steady_timer timer_;
  bool stopped_ = false;
  bool looking_ = false;
  bool idle_ = false;         // at the last look
  bool beginning_ = false;    // a child, on the thread
  bool greeted_ = true;       // by the keeper that was called last
  bool unit_failed_ = false;  // systemd's has ended without a word
  bool lacking_ = false;      // no keeper can be had
  int silent_looks_ = 0;
  std::vector<std::function<void()>> waiting_;
  std::vector<pid_t> children_;
  asio::thread_pool starting_{1};
};

AsioFencers::AsioFencers(asio::io_context& io, const Surroundings& around, Happened happened)
    : impl_(std::make_shared<Impl>(io, around, std::move(happened))) {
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
void AsioFencers::when_kept(std::function<void()> then) { impl_->when_kept(std::move(then)); }
Instant AsioFencers::lease_ends(InstanceId instance) const { return impl_->lease_ends(instance); }

}  // namespace muster::agent
