#include "workloads/process/posix_keeper.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <string>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/io/posix_passing.h"
#include "workloads/process/posix_launch.h"
#include "workloads/process/posix_lineage.h"
#include "workloads/process/posix_open_as.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/protobuf_launch.h"
#include "workloads/systemd/sdbus_scope.h"

namespace muster::workloads {
namespace {

constexpr const char* kKeeperName = "muster-keeper";
// How long a keeper holds an exited instance for an agent: twice the longest stopGracePeriod.
constexpr timespec kKeepFor{7200, 0};

sigset_t keeper_release_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  return signals;
}

// If no scope can be created, the instance still runs, in groups below the launcher's.
ControlGroups groups_for_instance(const Launch& launch, const ControlGroups& launchers) {
  const std::string instance = std::to_string(launch.start.instance);
  // The name includes the keeper's pid, as the scope of the previous attempt may still exist.
  const Status entered = enter_scope(
      "muster-" + launch.workload + "-" + instance + "-" + std::to_string(::getpid()) + ".scope",
      "instance " + instance + " of " + launch.workload + ", a workload of muster", launch.timeout);
  if (entered) return find_control_groups(launch.group, Delegated::Yes);
  std::fprintf(stderr, "instance %s of %s gets no scope of its own: %s\n", instance.c_str(),
               launch.workload.c_str(), entered.error().text.c_str());
  return launchers;
}

// Waits until the instance has exited and an agent has seen that. False if no agent did in time.
bool await_release(const Process& process) {
  siginfo_t info{};
  while (::waitid(P_PID, static_cast<id_t>(process.pid), &info, WEXITED | WNOWAIT) != 0 &&
         errno == EINTR)
    continue;
  const sigset_t signals = keeper_release_signals();
  while (::sigtimedwait(&signals, nullptr, &kKeepFor) < 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

// Forwards bytes until either side closes. A probe's request fits into the buffer of the
// non-blocking `server`.
void relay(const Descriptor& probe, const Descriptor& server) {
  std::array<pollfd, 2> both{{{probe.get(), POLLIN, 0}, {server.get(), POLLIN, 0}}};
  std::array<char, 16'384> buffer{};
  while (::poll(both.data(), both.size(), -1) > 0) {
    const std::size_t from = both[1].revents != 0 ? 1 : 0;
    const ssize_t size = ::read(both[from].fd, buffer.data(), buffer.size());
    if (size <= 0 || ::send(both[1 - from].fd, buffer.data(), static_cast<std::size_t>(size),
                            MSG_NOSIGNAL) != size)
      return;
  }
}

void open_for_agent(Descriptor agent, const Launch& order) {
  const ProcessStart& start = order.start;
  Result<Opened> opened = open_as({start.user, start.as_root}, order.opens, start.command[0]);
  // Relay a connection that was opened as another user. A server with SO_PASSCRED sees who sends
  // the data, and the sandboxed agent cannot send as another user.
  struct stat owner {};
  Descriptor server;
  Descriptor probe;
  if (opened && order.opens == OpenFor::Connect && ::fstat(opened->descriptor.get(), &owner) == 0 &&
      owner.st_uid != ::geteuid()) {
    std::array<int, 2> ends{-1, -1};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0 &&
        ::fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0) {
      server = std::exchange(opened->descriptor, Descriptor(ends[0]));
      probe = Descriptor(ends[1]);
    } else {
      opened = fail(Code::Exhausted, "no descriptor is free");
    }
  }
  const Result<Launched> answer = opened.map([](const Opened& one) {
    return Launched{{}, {}, {true, {one.error, 0}, ""}};
  });
  if (!send_parcel(agent.get(), encode_launched(answer), opened ? opened->descriptor.get() : -1))
    return std::perror("cannot answer the agent");
  if (!server.good()) return;
  opened->descriptor.reset();
  agent.reset();
  if (::setgid(owner.st_gid) != 0 || ::setuid(owner.st_uid) != 0)
    return std::perror("cannot become the user of a probe");
  relay(probe, server);
}

void run_keeper(Descriptor agent, const ControlGroups& launchers) {
  std::optional<Parcel> order = receive_parcel(agent.get());
  if (!order) return;  // the agent has died
  Result<Launch> launch = decode_launch(order->bytes);
  if (launch && launch->opens != OpenFor::Nothing && !launch->start.command.empty())
    return open_for_agent(std::move(agent), *launch);
  const bool is_instance = launch && !launch->workload.empty();
  const ControlGroups here = is_instance ? groups_for_instance(*launch, launchers) : launchers;
  if (is_instance && launch->start.command.empty()) {  // prepared; await the real launch
    order = receive_parcel(agent.get());
    if (!order) return;
    launch = decode_launch(order->bytes);
  }
  const sigset_t signals = keeper_release_signals();
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const Result<Launched> launched = launch.and_then([&](Launch& what) {
    what.start.output = order->descriptor.get();
    return launch_child(here, std::move(what), agent.get());
  });
  order.reset();  // so that the pipe closes with the instance's last writer
  const bool reported = send_parcel(agent.get(), encode_launched(launched));
  agent.reset();
  if (!launched || launched->process.pid == 0) return;
  // Kill an instance that was not reported. It may have started after the next agent searched for
  // running instances, and would then run twice.
  if (!reported || !await_release(launched->process)) {
    Lineage lineage;
    lineage.leader = launched->process;
    if (!launched->groups.empty()) lineage.control_group = launched->groups.front();
    kill_all(lineage);
  }
  ::waitpid(static_cast<pid_t>(launched->process.pid), nullptr, 0);
}

[[noreturn]] void become_keeper(Descriptor agent, const ControlGroups& launchers) {
  ::dup2(STDERR_FILENO, STDIN_FILENO);  // else the agent would not notice the launcher's exit
  ::prctl(PR_SET_NAME, kKeeperName, 0, 0, 0);
  ::signal(SIGCHLD, SIG_DFL);
  run_keeper(std::move(agent), launchers);
  ::_exit(0);
}

// Applies LimitNOFILE= and similar settings of the agent's unit to workloads, as if the agent had
// started them itself.
void inherit_resource_limits(pid_t agent) {
  for (int number = 0; number < RLIM_NLIMITS; ++number) {
    const auto resource = static_cast<decltype(RLIMIT_NOFILE)>(number);
    rlimit limit{};
    if (::prlimit(agent, resource, nullptr, &limit) != 0 || ::setrlimit(resource, &limit) != 0) {
      std::perror("workloads do not get one of the agent's resource limits");
    }
  }
}

std::optional<ProcStat> keeper_of(const Process& process) {
  const auto stat = read_stat(process.pid);
  if (!stat || stat->start_time != process.start_time || stat->runs()) return std::nullopt;
  const auto name = read_proc("/proc/" + std::to_string(stat->parent) + "/comm");
  return name == std::string(kKeeperName) + "\n" ? read_stat(stat->parent) : std::nullopt;
}

}  // namespace

int launcher_main() {
  ucred agent{};
  socklen_t size = sizeof agent;
  if (::getsockopt(STDIN_FILENO, SOL_SOCKET, SO_PEERCRED, &agent, &size) != 0 ||
      agent.uid != ::geteuid()) {
    std::fputs(
        "muster: launch-workloads is internal; systemd runs it for an agent of the same user\n",
        stderr);
    return 2;
  }
  ::prctl(PR_SET_NAME, "muster-launcher", 0, 0, 0);
  inherit_resource_limits(agent.pid);
  const ControlGroups here =
      find_control_groups("muster-" + std::to_string(::getpid()), Delegated::Yes);
  if (!send_parcel(STDIN_FILENO, encode_shortcomings(shortcomings_of(here)))) return 0;
  ::signal(SIGCHLD, SIG_IGN);  // keepers leave no zombies
  while (std::optional<Parcel> call = receive_parcel(STDIN_FILENO)) {
    const pid_t keeper = ::fork();
    if (keeper == 0) become_keeper(std::move(call->descriptor), here);
    if (keeper < 0) std::perror("cannot fork a keeper");
  }
  return 0;
}

bool is_kept(const Process& process) { return keeper_of(process).has_value(); }

std::optional<Exit> reap_kept(const Process& process) {
  const std::optional<ProcStat> keeper = keeper_of(process);
  if (!keeper) return std::nullopt;
  const std::optional<int> status = wait_status_of(process.pid);
  signal_each({*keeper}, SIGTERM);
  return status ? std::optional(exit_from(*status)) : std::nullopt;
}

}  // namespace muster::workloads
