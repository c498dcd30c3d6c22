#include "workloads/process/posix_processes.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <string_view>
#include <system_error>
#include <tuple>

#include <signal.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "workloads/process/posix_proc.h"
#include "workloads/spec/files_validation.h"

namespace muster::workloads {
namespace {

// Running members of the group that `pid` leads or led. The kernel gives `pid` to no new process
// while the group has a member, so these are not strangers as long as the group was never empty.
std::vector<ProcStat> group_members(std::int64_t pid) {
  std::vector<ProcStat> members;
  for (const std::int64_t id : process_ids()) {
    const auto stat = read_stat(id);
    if (stat && stat->group == pid && stat->runs()) members.push_back(*stat);
  }
  return members;
}

// struct pidfd_info of linux/pidfd.h as first published, which Debian 12's headers lack.
struct PidfdInfo {
  std::uint64_t mask = 0;
  std::uint64_t control_group = 0;
  std::array<std::uint32_t, 11> ids{};
  std::int32_t exit_code = 0;  // as waitpid(2) gives it
};
static_assert(sizeof(PidfdInfo) == 64);

tl::unexpected<Error> gone(std::int64_t pid) {
  return fail(Code::NotFound, "process " + std::to_string(pid) + " has ended");
}

tl::unexpected<Error> recycled(std::int64_t pid) {
  return fail(Code::Conflict, "process id " + std::to_string(pid) +
                                  " belongs to another process by now; it was left alone");
}

std::string system_text(int error) {
  return std::error_code(error, std::generic_category()).message();
}

}  // namespace

int signal_number(std::string_view name) {
  constexpr std::array<int, kSignalNames.size()> kNumbers{SIGHUP,  SIGINT,  SIGQUIT, SIGUSR1,
                                                          SIGUSR2, SIGALRM, SIGTERM, SIGWINCH};
  const auto index =
      static_cast<std::size_t>(std::ranges::find(kSignalNames, name) - kSignalNames.begin());
  return index < kNumbers.size() ? kNumbers[index] : SIGTERM;
}

Status signal_process(std::int64_t pid, std::uint64_t start_time, int signal) {
  if (pid <= 1 || !is_running(pid, start_time)) return gone(pid);
  if (::kill(static_cast<pid_t>(pid), signal) == 0) return {};
  if (errno == ESRCH) return gone(pid);
  return fail(errno == EPERM ? Code::PermissionDenied : Code::Internal,
              "cannot send signal " + std::to_string(signal) + " to process " +
                  std::to_string(pid) + ": " + std::generic_category().message(errno));
}

Status signal_group(std::int64_t pid, std::uint64_t start_time, int signal) {
  if (pid <= 1) return gone(pid);  // kill(-1) would mean everybody
  const auto leader = read_stat(pid);
  if (leader && leader->start_time != start_time) return recycled(pid);
  if (leader && leader->group != pid) {
    return fail(Code::Conflict,
                "process " + std::to_string(pid) + " does not lead its group; nothing was sent");
  }
  if (!leader || !leader->runs()) {
    const std::vector<ProcStat> members = group_members(pid);
    if (members.empty()) return gone(pid);
    for (const ProcStat& member : members) {
      if (member.session != pid || member.start_time < start_time) return recycled(pid);
    }
  }
  if (::kill(static_cast<pid_t>(-pid), signal) == 0) return {};
  if (errno == ESRCH) return gone(pid);
  return fail(errno == EPERM ? Code::PermissionDenied : Code::Internal,
              "cannot send signal " + std::to_string(signal) + " to process group " +
                  std::to_string(pid) + ": " + system_text(errno));
}

std::optional<std::uint64_t> start_time_of(std::int64_t pid) {
  const auto stat = read_stat(pid);
  if (!stat) return std::nullopt;
  return stat->start_time;
}

bool is_running(std::int64_t pid, std::uint64_t start_time) {
  const auto stat = read_stat(pid);
  return stat && stat->start_time == start_time && stat->runs();
}

bool has_ended(std::int64_t pid, std::uint64_t start_time) {
  if (pid <= 0 || pid > std::numeric_limits<pid_t>::max()) return true;
  if (::kill(static_cast<pid_t>(pid), 0) != 0 && errno == ESRCH) return true;
  const auto stat = read_stat(pid);
  return stat && (stat->start_time != start_time || !stat->runs());
}

Result<int> open_pidfd(std::int64_t pid, std::uint64_t start_time) {
  if (pid <= 0 || pid > std::numeric_limits<pid_t>::max()) return gone(pid);
  const auto opened = ::syscall(SYS_pidfd_open, static_cast<pid_t>(pid), 0U);
  if (opened < 0) {
    if (errno == ESRCH) return gone(pid);
    const bool full = errno == EMFILE || errno == ENFILE || errno == ENOMEM;
    return fail(full ? Code::Exhausted : Code::Unavailable,
                "cannot watch process " + std::to_string(pid) + ": " + system_text(errno));
  }
  const int fd = static_cast<int>(opened);
  // The descriptor holds on to the process, so a start time that is right now stays right.
  const auto stat = read_stat(pid);
  if (stat && stat->start_time == start_time) return fd;
  ::close(fd);
  if (stat) return recycled(pid);
  if (has_ended(pid, start_time)) return gone(pid);
  return fail(Code::Exhausted, "cannot read /proc/" + std::to_string(pid) + "/stat");
}

Exit exit_from(int wait_status) {
  if (WIFSIGNALED(wait_status)) return {0, WTERMSIG(wait_status)};
  return {WEXITSTATUS(wait_status), 0};
}

std::optional<Exit> reap(std::int64_t pid) {
  if (pid <= 0 || pid > std::numeric_limits<pid_t>::max()) return std::nullopt;
  siginfo_t info{};
  int result = 0;
  do {
    result = ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG);
  } while (result != 0 && errno == EINTR);
  if (result != 0 || info.si_pid == 0) return std::nullopt;
  if (info.si_code == CLD_EXITED) return Exit{info.si_status, 0};
  return Exit{0, info.si_status};
}

std::optional<Exit> exit_of_stranger(int pidfd) {
  constexpr std::uint64_t kExitKnown = 1 << 3;
  PidfdInfo info;
  info.mask = kExitKnown;
  if (::ioctl(pidfd, _IOWR(0xFF, 11, PidfdInfo), &info) != 0) return std::nullopt;
  if ((info.mask & kExitKnown) == 0) return std::nullopt;
  return exit_from(info.exit_code);
}

std::vector<Process> find_by_environment(const std::map<std::string, std::string>& variables) {
  std::vector<std::pair<bool, Process>> found;  // false: leads its session, so it sorts first
  for (const std::int64_t pid : process_ids()) {
    std::size_t matches = 0;
    read_environment(pid, [&](std::string_view name, std::string_view value) {
      const auto wanted = variables.find(std::string(name));
      if (wanted != variables.end() && wanted->second == value) ++matches;
    });
    if (matches < variables.size()) continue;
    const auto stat = read_stat(pid);
    if (stat && stat->runs()) found.push_back({stat->session != pid, {pid, stat->start_time}});
  }
  std::sort(found.begin(), found.end());
  std::vector<Process> processes;
  for (const auto& [follows, process] : found) processes.push_back(process);
  return processes;
}

bool leads_session(std::int64_t pid) {
  const auto stat = read_stat(pid);
  return stat && stat->session == pid;
}

std::string kernel_boot_id() {
  std::string id = read_proc("/proc/sys/kernel/random/boot_id").value_or("");
  while (!id.empty() && (id.back() == '\n' || id.back() == ' ')) id.pop_back();
  return id;
}

}  // namespace muster::workloads
