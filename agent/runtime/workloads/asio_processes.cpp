#include "agent/runtime/workloads/asio_processes.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/asio_launches.h"
#include "agent/runtime/workloads/posix_recovery.h"
#include "workloads/logs/posix_outputs.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_keeper.h"
#include "workloads/process/posix_lineage.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

using workloads::Exit;
using workloads::Lineage;
using workloads::Process;
using workloads::ProcessStart;
using workloads::ProcStat;
using Groups = std::vector<std::string>;
using Finish = PosixLane::Finish;

// Between two looks at what a leader left: the first, which doubles, as one may read all of /proc.
constexpr auto kRestInterval = std::chrono::milliseconds(10);
constexpr auto kRestIntervalMax = std::chrono::milliseconds(320);
constexpr auto kLeaderInterval = std::chrono::milliseconds(100);  // without a descriptor of it
constexpr auto kExitInterval = std::chrono::milliseconds(20);
// What SIGKILL does not end by then hangs in the kernel; nobody waits for it any longer.
constexpr Duration kRestPatience = std::chrono::seconds(5);
constexpr Duration kSweepEvery =
    std::chrono::minutes(1);  // for empty groups, while nothing changes

// `memory`: what the kernel killed for want of it; empty: nothing.
std::string how_it_ended(const std::optional<Exit>& exit, const std::string& memory) {
  if (!exit) return memory;
  if (exit->signal == SIGKILL && !memory.empty()) return memory + ", signal 9";
  std::string how = exit->signal != 0 ? "signal " + std::to_string(exit->signal)
                                      : "exit " + std::to_string(exit->code);
  if (memory.empty() || *exit == Exit{}) return how;
  return how + ", after the kernel had killed a process that it started: " + memory;
}

tl::unexpected<Error> no_outputs() { return fail(Code::Timeout, "the log directory hangs"); }

bool failed(const std::optional<Exit>& exit) {
  return !exit || exit->signal != 0 || exit->code != 0;
}

// Of instances that ended while no agent was there, or whose last process hung in the kernel then.
// Not while one is started, which enters its group after that was made.
void remove_empty_groups(const WorkloadContext& context, const std::vector<InstanceId>& running) {
  std::set<std::string> used;  // may be thousands, each with a directory to be read
  for (const InstanceId instance : running) used.insert(control_group_name(context, instance));
  for (const std::string& directory : context.launcher->groups().directories()) {
    for (const std::string& group :
         workloads::control_groups_below(directory, control_group_prefix(context))) {
      if (used.contains(group.substr(directory.size() + 1))) continue;
      if (workloads::control_group_members(group).empty()) workloads::remove_control_group(group);
    }
  }
}

}  // namespace

class AsioProcesses::Impl : public std::enable_shared_from_this<AsioProcesses::Impl> {
 public:
  Impl(asio::io_context& io, WorkloadContext context, std::function<void(Event)> post)
      : io_(io), context_(std::move(context)), post_(std::move(post)), launches_(io, context_) {}

  void stop() {
    stopped_ = true;
    copies_.clear();
    launches_.close();
    ending_.close();
  }

  void set_cluster_id(const std::string& id) { context_.cluster_id = id; }

  void start(const StartProcess& order, const Permit& permit) {
    expire_at_ = {};
    ProcessStart what;
    what.instance = order.instance;
    what.command = order.spec.command;
    what.env = order.env;
    what.env.insert(context_.env.begin(), context_.env.end());
    for (const auto& [name, value] : lineage_of(context_, order.instance, {}).owner) {
      what.env[name] = value;
    }
    what.user = permit.user;
    what.working_dir = order.spec.working_dir;
    what.output_path = log_of(order.instance);
    what.isolation = isolation_for(context_, order.env);
    what.isolation.sharing = workloads::MountSharing::Inward;
    what.as_root = permit.may_be_root;
    if (order.not_after != kNever) {
      what.not_after = std::max(order.not_after.time_since_epoch(), Duration{1});
    }
    workloads::Launch launch{
        std::move(what),           control_group_name(context_, order.instance),
        order.spec.limits,         order.spec.name,
        stop_grace_of(order.spec), {}};
    launches_.launch(std::move(launch),
                     [this, instance = order.instance, attempt = order.attempt,
                      again = again_of(order.spec)](const Result<workloads::Launched>& launched) {
                       started(instance, attempt, launched, again);
                     });
  }

  void refer_output(const StartProcess& order, const std::string& unit) {
    expire_at_ = {};
    launches_.with_outputs([instance = order.instance, workload = order.spec.name,
                            unit](workloads::PosixOutputs* outputs) {
      const Status noted =
          outputs != nullptr ? outputs->refer_to_journal(instance, workload, unit) : no_outputs();
      if (!noted)
        say(Level::Warning, "`muster logs` does not show " + unit + ": " + noted.error().text);
      return Finish();
    });
  }

  void adopt(const WatchProcess& order) {
    watch(order.instance, {order.pid, order.start_time},
          workloads::control_groups_of(order.pid, control_group_name(context_, order.instance)),
          again_of(order.spec));
  }

  void signal(const SignalProcess& order) {
    if (order.pid == 0) return;  // it is told when it has started
    const Process process{order.pid, order.start_time};
    const bool kill = order.signal == Signal::Kill;
    const int number = kill ? SIGKILL : workloads::signal_number(order.spec.stop_signal);
    const bool only_leader = !kill && order.spec.kill_mode == KillMode::Mixed;
    // A suspended process must run to handle the signal, unless the lease keeper may have stopped
    // it.
    const bool resumes = !kill && lease_of(order.spec) == Duration{0};
    const auto copy = copies_.find(process);
    if (copy != copies_.end()) {
      copy->second.asked_to_end = true;
      copy->second.resumes_rest = resumes;
      if (!kill) copy->second.signal_of_rest = only_leader ? SIGKILL : number;
      if (kill) copy->second.killed = true;
      if (copy->second.leader_ended) return;  // what is left is seen to already
      if (kill) {
        ending_.run([lineage = copy->second.lineage] {
          workloads::kill_all(lineage);
          return Finish();
        });
      }
    }
    const auto send = only_leader ? workloads::signal_process : workloads::signal_group;
    const Status sent = send(order.pid, order.start_time, number);
    if (sent && resumes) (void)send(order.pid, order.start_time, SIGCONT);  // it may have exited
    if (!sent && sent.error().code == Code::PermissionDenied && copy != copies_.end() &&
        !std::exchange(copy->second.beyond_reach, true)) {
      say(Level::Warning,
          "instance " + std::to_string(order.instance) + " cannot be ended: " + sent.error().text +
              "; end it as root: kill -- -" + std::to_string(order.pid),
          {.instance = order.instance});
    }
    if (sent || sent.error().code != Code::NotFound || copy != copies_.end()) return;
    // It is gone and nobody saw it go. Not from within this call: an answer must not overtake the
    // rest of what was decided together with the question.
    asio::post(io_, [self = shared_from_this(), order] {
      if (!self->stopped_) self->post_(ProcessExited{order.instance, order.pid, true, {}});
    });
  }

  void confirm_kill(const SignalProcess& order) {
    const Process process{order.pid, order.start_time};
    const auto copy = copies_.find(process);
    const bool is_process = copy != copies_.end();
    ending_.run(
        [this, is_process, event = ProcessKilled{order.instance, order.pid},
         lineage = is_process ? copy->second.lineage : Lineage{process, {}, {}, {}}]() mutable {
          if (!is_process) lineage.control_group = workloads::control_group_of(event.pid);
          const std::vector<ProcStat> left = workloads::members_of(lineage);
          const auto is_dying = [](const ProcStat& one) { return workloads::is_dying(one.pid); };
          if (left.empty() || !is_dying({.pid = event.pid}) || !std::ranges::all_of(left, is_dying))
            return Finish();
          return on_control_thread(this, [this, event] { post_(event); });
        });
  }

  void open_output(InstanceId instance, const std::string& workload, Opened then) {
    expire_at_ = {};
    launches_.with_outputs(
        [this, instance, workload, then = std::move(then)](workloads::PosixOutputs* outputs) {
          Result<Descriptor> output =
              outputs != nullptr ? outputs->open(instance, workload, workloads::OutputForm::Conmon)
                                 : no_outputs();
          const std::string failure = output ? "" : output.error().text;
          const auto held = output ? std::make_shared<Descriptor>(std::move(*output)) : nullptr;
          return on_control_thread(this, [this, then, held, failure] {
            if (!held && !std::exchange(said_no_pipes_, true))
              say(Level::Warning, "containers' output is lost: " + failure);
            then(held);
          });
        });
  }

  void set_output_limits(const LogsConfig& logs) {
    context_.ended_outputs = {logs.keep_ended, logs.max_ended_bytes};
    expire_at_ = expire_not_before_ = {};
    launches_.with_outputs([logs](workloads::PosixOutputs* outputs) {
      if (outputs != nullptr) outputs->set_bounds(logs.max_bytes, static_cast<int>(logs.keep));
      return Finish();
    });
  }

  void look_after(std::vector<InstanceId> running) {
    if (std::exchange(looks_, true)) return;  // the last look hangs
    const Instant now = control_now();
    const bool has_changed = std::exchange(looked_after_, running) != running;
    const bool sweeps = has_changed || now >= sweep_at_;
    if (sweeps) sweep_at_ = now + kSweepEvery;
    if (has_changed) expire_at_ = {};
    const bool expires = now >= std::max(expire_at_, expire_not_before_);
    if (expires) expire_at_ = kNever;
    for (const InstanceId instance : launches_.under_way()) running.push_back(instance);
    launches_.clean_up([this, context = context_, running = std::move(running), sweeps, expires,
                        now](workloads::PosixOutputs* outputs) {
      workloads::NextExpiry next;
      if (outputs != nullptr) {
        if (sweeps) remove_empty_groups(context, running);
        outputs->reconnect_pipes(running);
        const std::set<InstanceId> all(running.begin(), running.end());
        context.launcher->forget_prepared_except(all);
        if (expires) {
          next = workloads::expire_outputs(context.outputs.directory, all, context.ended_outputs,
                                           wall_now());
        }
      }
      return on_control_thread(this, [this, expires, next, now] {
        looks_ = false;
        if (!expires) return;
        expire_at_ = std::min(expire_at_, now + next.due_in);
        expire_not_before_ = now + next.pause;
      });
    });
  }

 private:
  // What it takes to prepare the next start during a back-off.
  struct Again {
    RestartWhen when = RestartWhen::Never;
    std::string workload;
    Duration stop_grace{};
  };
  static Again again_of(const WorkloadSpec& spec) {
    return {spec.restart.when, spec.name, stop_grace_of(spec)};
  }

  struct Copy {
    InstanceId instance = 0;
    Again again;
    Lineage lineage;
    Groups groups;              // its control groups
    std::string out_of_memory;  // when it has ended: what the kernel killed there, for people
    std::optional<asio::posix::stream_descriptor> leader;
    bool asked_to_end = false;  // what is left when the leader has ended may end by itself
    bool killed = false;
    int signal_of_rest = SIGTERM;  // when the leader has ended, as it was asked to
    bool resumes_rest = false;     // with SIGCONT after that signal
    bool leader_ended = false;
    bool left_some = false;     // the leader, when it ended
    bool beyond_reach = false;  // it was started as root, and this agent is another user
    Instant give_up = kNever;
    int looks_for_exit = 10;  // of one that is init's child
    std::chrono::milliseconds next_look = kRestInterval;
  };

  [[nodiscard]] std::string log_of(InstanceId instance) const {
    return context_.outputs.directory + "/" + std::to_string(instance) + ".log";
  }

  // For work of a lane, which may outlive `self`. What it returns does not.
  static Finish on_control_thread(Impl* self, std::function<void()> then) {
    return [self, then = std::move(then)] {
      asio::post(self->io_, [weak = self->weak_from_this(), then] {
        if (const auto alive = weak.lock(); alive && !alive->stopped_) then();
      });
    };
  }

  void started(InstanceId instance, std::uint64_t attempt, const Result<workloads::Launched>& copy,
               const Again& again) {
    if (!copy) return post_(ProcessNotStarted{instance, attempt, copy.error()});
    // First: the answer may be that it is to end.
    watch(instance, copy->process, copy->groups, again);
    post_(ProcessStarted{instance, attempt, copy->process.pid, copy->process.start_time});
  }

  void watch(InstanceId instance, const Process& process, const Groups& groups,
             const Again& again) {
    auto [entry, fresh] = copies_.try_emplace(process);
    if (!fresh) return;
    entry->second.instance = instance;
    entry->second.again = again;
    entry->second.lineage = lineage_of(context_, instance, process);
    entry->second.groups = groups;
    if (!groups.empty()) entry->second.lineage.control_group = groups.front();
    await_leader(process);
  }

  void await_leader(const Process& process) {
    const auto copy = copies_.find(process);
    if (copy == copies_.end()) return;
    const Result<int> pidfd = workloads::open_pidfd(process.pid, process.start_time);
    if (!pidfd) {  // it is gone, or none can be had: then it is looked at again and again
      const bool ended = workloads::has_ended(process.pid, process.start_time);
      return later(ended ? std::chrono::milliseconds(0) : kLeaderInterval, [this, process, ended] {
        ended ? on_leader_end(process) : await_leader(process);
      });
    }
    copy->second.leader.emplace(io_, *pidfd);
    copy->second.leader->async_wait(
        asio::posix::stream_descriptor::wait_read,
        [self = shared_from_this(), process](const asio::error_code& error) {
          if (error || self->stopped_) return;
          // Asio can end a wait with an event of a descriptor that was closed just before.
          const bool ended = workloads::has_ended(process.pid, process.start_time);
          ended ? self->on_leader_end(process) : self->await_leader(process);
        });
  }

  void on_leader_end(const Process& process) {
    const auto copy = copies_.find(process);
    if (copy == copies_.end() || copy->second.leader_ended) return;
    copy->second.leader_ended = true;
    end_rest(process, true);
  }

  // The leader is a zombie of ours or its keeper's until finish(), or init's: until then no other
  // process gets its id. What it left is ended before anybody hears that it has ended, so that a
  // successor finds its ports free. `first`: what is in other groups than the leader's has had no
  // stop signal yet.
  void end_rest(const Process& process, bool first) {
    const auto copy = copies_.find(process);
    if (copy == copies_.end()) return;
    const int number = copy->second.signal_of_rest;
    const bool gently = copy->second.asked_to_end && !copy->second.killed && number != SIGKILL;
    ending_.run([this, process, first, gently, number, resumes = copy->second.resumes_rest,
                 lineage = copy->second.lineage, groups = copy->second.groups,
                 log = log_of(copy->second.instance)] {
      std::vector<ProcStat> rest = workloads::members_of(lineage);
      const bool left = !rest.empty();
      if (!left) workloads::await_last_output(log);  // whoever hears of the end may want to read it
      if (left && !gently) workloads::kill_all(lineage);
      if (left && gently && first) {
        std::erase_if(rest, [&](const ProcStat& one) { return one.group == process.pid; });
        workloads::signal_each(rest, number);
        if (resumes) workloads::signal_each(rest, SIGCONT);
      }
      const std::string memory = first ? workloads::out_of_memory(groups) : "";
      return on_control_thread(this, [this, process, first, gently, left, memory] {
        const auto found = copies_.find(process);
        if (first && found != copies_.end()) found->second.out_of_memory = memory;
        on_rest(process, first, gently, left);
      });
    });
  }

  void on_rest(const Process& process, bool first, bool gently, bool left) {
    const auto found = copies_.find(process);
    if (found == copies_.end()) return;
    Copy& copy = found->second;
    if (first) copy.left_some = left;
    const Instant now = control_now();
    if (!gently && copy.give_up == kNever) copy.give_up = now + kRestPatience;
    if (left && now < copy.give_up) {
      const auto wait = copy.next_look;
      copy.next_look = std::min(2 * wait, kRestIntervalMax);
      return later(wait, [this, process] { end_rest(process, false); });
    }
    finish(process);
  }

  void finish(const Process& process) {
    Copy& found = copies_.at(process);
    std::optional<Exit> exit = workloads::reap(process.pid);
    if (!exit) exit = workloads::reap_kept(process);
    if (!exit && found.leader) exit = workloads::exit_of_stranger(found.leader->native_handle());
    const bool unreaped = workloads::start_time_of(process.pid) == process.start_time;
    if (!exit && unreaped && found.looks_for_exit-- > 0) {  // init may be about to
      return later(kExitInterval, [this, process] { finish(process); });
    }
    const auto entry = copies_.extract(process);
    const Copy& copy = entry.mapped();
    std::string how = how_it_ended(exit, copy.asked_to_end ? "" : copy.out_of_memory);
    // A daemon of the old kind: nobody would understand why it does not stay.
    bool has_failed = failed(exit);
    if (exit == Exit{} && copy.left_some && !copy.asked_to_end) {
      has_failed = copy.again.when == RestartWhen::Always;
      how += "; what it had left in the background was ended: let it run in the foreground";
    }
    // In order with the starts: the instance's next process makes groups of the same names.
    launches_.run([groups = copy.groups] {
      for (const std::string& group : groups) workloads::remove_control_group(group);
      return Finish();
    });
    if (!copy.asked_to_end) prepare_next(copy, has_failed);
    post_(ProcessExited{copy.instance, process.pid, has_failed, std::move(how)});
  }

  void prepare_next(const Copy& copy, bool has_failed) {
    const RestartWhen when = copy.again.when;
    if (when == RestartWhen::Never || (when == RestartWhen::OnFailure && !has_failed)) return;
    workloads::Launch next;
    next.start.instance = copy.instance;
    next.group = control_group_name(context_, copy.instance);
    next.workload = copy.again.workload;
    next.timeout = copy.again.stop_grace;
    launches_.run([launcher = context_.launcher, next = std::move(next)] {
      launcher->prepare(next);
      return Finish();
    });
  }

  template <class Then>
  void later(std::chrono::milliseconds wait, Then then) {
    auto timer = std::make_shared<asio::steady_timer>(io_, wait);
    timer->async_wait(
        [self = shared_from_this(), timer, then = std::move(then)](const asio::error_code& error) {
          if (!error && !self->stopped_) then();
        });
  }

  asio::io_context& io_;
  WorkloadContext context_;
  std::function<void(Event)> post_;
  bool stopped_ = false;
  std::map<Process, Copy> copies_;
  std::vector<InstanceId> looked_after_;  // last time
  Instant sweep_at_{};
  Instant expire_at_{};  // for log files; reset when an instance may have new ones
  Instant expire_not_before_{};
  bool looks_ = false;
  bool said_no_pipes_ = false;
  AsioLaunches launches_;
  PosixLane ending_;
};

AsioProcesses::AsioProcesses(asio::io_context& io, WorkloadContext context,
                             std::function<void(Event)> post)
    : impl_(std::make_shared<Impl>(io, std::move(context), std::move(post))) {}
AsioProcesses::~AsioProcesses() { impl_->stop(); }

void AsioProcesses::start(const Permitted<StartProcess>& permitted) {
  impl_->start(permitted.order(), permitted.permit());
}
void AsioProcesses::refer_output(const StartProcess& order, const std::string& unit) {
  impl_->refer_output(order, unit);
}
void AsioProcesses::watch(const WatchProcess& order) { impl_->adopt(order); }
void AsioProcesses::signal(const SignalProcess& order) { impl_->signal(order); }
void AsioProcesses::confirm_kill(const SignalProcess& order) { impl_->confirm_kill(order); }
void AsioProcesses::open_output(InstanceId instance, const std::string& workload, Opened then) {
  impl_->open_output(instance, workload, std::move(then));
}
void AsioProcesses::set_cluster_id(const std::string& id) { impl_->set_cluster_id(id); }
void AsioProcesses::set_output_limits(const LogsConfig& logs) { impl_->set_output_limits(logs); }
void AsioProcesses::look_after(const std::vector<InstanceId>& running) {
  impl_->look_after(running);
}

}  // namespace muster::agent
