// start_process() of posix_processes.h: everything between a command and a running program.
//
// Between fork and exec only the forking thread exists, and locks of others are held for ever: the
// child allocates nothing and calls only what signal-safety(7) allows or the bare system call. So
// the parent prepares every string, array and number that the child needs (Plan).

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <linux/close_range.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "workloads/process/posix_offline.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"
#include "workloads/process/posix_start_deadline.h"
#include "workloads/process/posix_start_errors.h"
#include "workloads/process/posix_start_validation.h"
#include "workloads/process/posix_user.h"

namespace muster::workloads {
namespace {

constexpr const char* kOomScore = "/proc/self/oom_score_adj";
constexpr const char* kDefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

enum class Step : int {
  Session,
  Output,
  Limits,
  Mounts,
  MountIsolation,
  Offline,
  User,
  Directory,
  Late,
  Exec
};
struct Failure {  // what the child writes into the pipe
  Step step;
  int error;
};

struct Plan {
  std::vector<const char*> argv;  // ends with null, as envp
  std::vector<const char*> envp;
  std::vector<const char*> candidates;  // paths to try, in the order of PATH
  const char* directory = "/";
  const User* identity = nullptr;
  IsolatedView* view = nullptr;
  char* own_id = nullptr;            // in envp: room for the digits of the process id
  int group = -1;                    // cgroup.procs of its control group; -1: none
  std::vector<int> limiting_groups;  // likewise
  bool spared = false;  // the kernel spares the agent when memory runs out, and so its children
  bool as_root = true;
  bool offline = false;
  int input = -1;  // the three are 3 or more, so that no dup2 hits another
  int output = -1;
  int errors = -1;
  int report = -1;
  int mounts = -1;  // the namespace that it enters; -1: none
  rlim_t descriptors_max = 0;
  Duration not_after{0};
};

constexpr std::size_t kIdDigits = 20;

std::vector<std::string> make_environment(const ProcessStart& start, const User& identity) {
  const char* const language = std::getenv("LANG");  // the agent never changes its environment
  std::map<std::string, std::string> variables{
      {"PATH", kDefaultPath},
      {"HOME", identity.home},
      {"USER", identity.name},
      {"LOGNAME", identity.name},
      {"LANG", language != nullptr ? language : "C.UTF-8"}};
  for (const auto& [name, value] : start.env) variables[name] = value;
  std::vector<std::string> environment;
  variables.erase(std::string(kLeaderVariable));
  for (const auto& [name, value] : variables) environment.push_back(name + "=" + value);
  environment.push_back(std::string(kLeaderVariable) + "=" + std::string(kIdDigits, '\0'));
  return environment;
}

std::vector<const char*> pointers(const std::vector<std::string>& strings) {
  std::vector<const char*> result;
  for (const std::string& text : strings) result.push_back(text.c_str());
  result.push_back(nullptr);
  return result;
}

// What could give it back what the agent has: root, and the agent's own user.
Status may_run(const ProcessStart& start, const User& identity) {
  if (start.as_root) return {};
  const uid_t agent = ::geteuid();
  const uid_t uid = identity.change ? identity.uid : agent;
  if (uid != 0 && uid != agent) return {};
  return start_error(start, Code::PermissionDenied,
                     "it would run as " + identity.name +
                         ", which allow_root_workloads: false forbids on this node: give it "
                         "another user");
}

// Above the standard three, so that the child may put 0, 1 and 2 in their places in any order.
Descriptor raised(int fd) {
  Descriptor low(fd);
  return Descriptor(fd < 0 ? -1 : ::fcntl(fd, F_DUPFD_CLOEXEC, 3));
}

// The file that puts a process into this control group.
Descriptor door_of(const std::string& group) {
  return raised(::open((group + "/cgroup.procs").c_str(), O_WRONLY | O_CLOEXEC));
}

// None where no group can be made for it.
Descriptor make_group(const std::string& directory) {
  if (directory.empty()) return Descriptor();
  if (::mkdir(directory.c_str(), 0755) != 0 && errno != EEXIST) return Descriptor();
  return door_of(directory);
}

// Of a pipe, as of a file, /dev/stderr can be opened by its owner only.
Result<Descriptor> share_output(const ProcessStart& start, int given_output, const User& identity) {
  Descriptor output(::fcntl(given_output, F_DUPFD_CLOEXEC, 3));
  struct stat info {};
  const bool given =
      output.good() && ::fstat(output.get(), &info) == 0 &&
      (!identity.change || (S_ISCHR(info.st_mode) && ::isatty(output.get()) == 0) ||  // /dev/null
       ::fchown(output.get(), identity.uid, identity.gid) == 0);
  if (!given) return start_error(start, "cannot hand on what it writes to", errno);
  return output;
}

Result<Descriptor> open_output(const ProcessStart& start, const User& identity) {
  if (start.output >= 0) return share_output(start, start.output, identity);
  Descriptor output = raised(
      ::open(start.output_path.c_str(),
             O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK | O_CLOEXEC, 0640));
  struct stat info {};
  if (output.get() < 0 || ::fstat(output.get(), &info) != 0) {
    return start_error(start, "cannot open its output file " + start.output_path, errno);
  }
  if (!S_ISREG(info.st_mode)) {
    return start_error(start, Code::PermissionDenied,
                       "its output file " + start.output_path + " is not a regular file");
  }
  ::fcntl(output.get(), F_SETFL, O_APPEND);  // O_NONBLOCK was for a pipe that nobody reads
  return output;
}

// --- from here to run_child: in the child, between fork and exec ---

[[noreturn]] void give_up(const Plan& plan, Step step, int error) {
  const Failure failure{step, error};
  ssize_t written = 0;
  do {
    written = ::write(plan.report, &failure, sizeof failure);
  } while (written < 0 && errno == EINTR);
  ::_exit(127);
}

void reset_signals() {
  struct sigaction action {};
  action.sa_handler = SIG_DFL;
  for (int signal = 1; signal <= SIGRTMAX; ++signal) ::sigaction(signal, &action, nullptr);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

// The C library's wrappers would first tell every thread of the parent's: there are none here.
void take_identity(const Plan& plan) {
  const User& identity = *plan.identity;
  if (!identity.change) return;
  if (::syscall(SYS_setgroups, identity.groups.size(), identity.groups.data()) != 0 ||
      ::syscall(SYS_setresgid, identity.gid, identity.gid, identity.gid) != 0 ||
      ::syscall(SYS_setresuid, identity.uid, identity.uid, identity.uid) != 0) {
    give_up(plan, Step::User, errno);
  }
}

// snprintf() may allocate.
void write_own_id(char* digits) {
  char reversed[kIdDigits];
  std::size_t count = 0;
  for (pid_t id = ::getpid(); id > 0 && count < kIdDigits - 1; id /= 10) {
    reversed[count++] = static_cast<char>('0' + id % 10);
  }
  while (count > 0) *digits++ = reversed[--count];
}

// It is as likely a victim as any other program. Nothing depends on it where that fails.
void give_up_protection() {
  const int score = ::open(kOomScore, O_WRONLY | O_CLOEXEC);
  if (score >= 0 && ::write(score, "0", 1) < 0) return;  // closed by exec
}

// In its groups before anything can be started, and with the view before its identity, which may do
// neither.
void take_place(const Plan& plan) {
  if (plan.spared) give_up_protection();
  for (const int group : plan.limiting_groups) {
    if (::write(group, "0", 1) < 0) give_up(plan, Step::Limits, errno);
  }
  if (plan.group >= 0 && ::write(plan.group, "0", 1) < 0) {
    // It stays in the agent's, where workloads/process/posix_lineage finds it by other marks.
  }
  if (plan.mounts >= 0 && ::setns(plan.mounts, CLONE_NEWNS) != 0)
    give_up(plan, Step::Mounts, errno);
  if (const int error = plan.view->enter(); error != 0 && !plan.as_root)
    give_up(plan, Step::MountIsolation, error);
  if (const int error = plan.offline ? forbid_network() : 0; error != 0)
    give_up(plan, Step::Offline, error);
  if (!plan.as_root && ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
    give_up(plan, Step::MountIsolation, errno);
  }
}

void close_others(const Plan& plan) {
  if (::syscall(SYS_close_range, 3U, ~0U, CLOSE_RANGE_CLOEXEC) == 0) return;
  for (rlim_t fd = 3; fd < plan.descriptors_max; ++fd) {  // a kernel before 5.11
    ::fcntl(static_cast<int>(fd), F_SETFD, FD_CLOEXEC);
  }
}

bool too_late(const Plan& plan) {
  timespec now{};
  return plan.not_after != Duration{0} && ::clock_gettime(CLOCK_BOOTTIME, &now) == 0 &&
         std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec) > plan.not_after;
}

// Returns why the program cannot run. One that the agent has just written stays busy until each
// child that another thread forked meanwhile has reached its own exec.
int execute(const Plan& plan, const char* program) {
  constexpr timespec kPause{0, 10'000'000};
  for (int tries_left = 100;; --tries_left) {
    if (too_late(plan)) give_up(plan, Step::Late, ETIMEDOUT);
    ::execve(program, const_cast<char* const*>(plan.argv.data()),
             const_cast<char* const*>(plan.envp.data()));
    if (errno != ETXTBSY || tries_left == 0) return errno;
    ::nanosleep(&kPause, nullptr);
  }
}

[[noreturn]] void run_child(const Plan& plan) {
  reset_signals();
  if (plan.not_after != Duration{0}) kill_unless_executed_by(plan.not_after + kExecGracePeriod);
  if (::setsid() < 0) give_up(plan, Step::Session, errno);
  ::umask(022);
  if (::dup2(plan.input, 0) < 0 || ::dup2(plan.output, 1) < 0 || ::dup2(plan.errors, 2) < 0) {
    give_up(plan, Step::Output, errno);
  }
  if (::isatty(0) == 1 && ::ioctl(0, TIOCSCTTY, 0) != 0) give_up(plan, Step::Session, errno);
  close_others(plan);
  write_own_id(plan.own_id);
  take_place(plan);
  take_identity(plan);
  if (::chdir(plan.directory) != 0) give_up(plan, Step::Directory, errno);
  int error = ENOENT;
  for (const char* candidate : plan.candidates) {
    if (candidate == nullptr) break;
    const int why = execute(plan, candidate);
    if (why == ENOENT || why == ENOTDIR) continue;
    error = why;
    if (why != EACCES) break;
  }
  give_up(plan, Step::Exec, error);
}

// --- the parent again ---

tl::unexpected<Error> exec_error(const ProcessStart& start, int error) {
  const std::string& name = start.command[0];
  if (error == ENOEXEC) {
    return start_error(start, "cannot run " + name + ", which begins with no #! and interpreter",
                       error);
  }
  if (error == EACCES && is_mounted_noexec(name) && ::geteuid() != 0)
    return start_error(start, "cannot run " + name + ", whose file system is mounted noexec",
                       error);
  if (error != ENOENT) return start_error(start, "cannot run " + name, error);
  const std::string directory = start.working_dir.empty() ? "/" : start.working_dir;
  for (const std::string& candidate : find_candidates(start)) {
    const bool absolute = candidate.starts_with('/');
    const std::string missing =
        missing_dependency_of(absolute ? candidate : directory + "/" + candidate);
    if (missing.empty()) continue;
    return start_error(start, Code::NotFound,
                       "cannot run " + name + ": " + missing + " is missing");
  }
  const bool in_path = name.find('/') == std::string::npos;
  return start_error(start, Code::NotFound,
                     "there is no command " + name + (in_path ? " in its PATH" : ""));
}

tl::unexpected<Error> child_error(const ProcessStart& start, const Failure& failure) {
  const std::string directory = start.working_dir.empty() ? "/" : start.working_dir;
  switch (failure.step) {
    case Step::Session: return start_error(start, "cannot begin a session", failure.error);
    case Step::Output: return start_error(start, "cannot connect its output", failure.error);
    case Step::Limits:
      return start_error(start, "cannot enter the control groups that limit it", failure.error);
    case Step::Mounts: return start_error(start, "cannot enter its mounts", failure.error);
    case Step::MountIsolation:
      return start_error(start,
                         "allow_root_workloads is false on this node, and the agent may not hide "
                         "its own files from it",
                         failure.error);
    case Step::Offline: return start_error(start, "cannot keep it from the network", failure.error);
    case Step::User:
      return start_error(start,
                         "cannot become the user " + start.user + " (only an agent of root can)",
                         failure.error);
    case Step::Directory:
      return start_error(start, "cannot enter its working directory " + directory, failure.error);
    case Step::Late: return start_error(start, Code::Timeout, "its lease has run out meanwhile");
    case Step::Exec: break;
  }
  return exec_error(start, failure.error);
}

// ThreadSanitizer intercepts only fork(). After _Fork(), the child could wait for ever for a lock
// of the sanitizer.
#ifdef MUSTER_TSAN
pid_t fork_with_own_memory() { return ::fork(); }
#else
pid_t fork_with_own_memory() { return ::_Fork(); }
#endif

// fork() holds every lock of the allocator while it copies the page tables, and each page that any
// thread then writes to faults: on a busy machine the control thread waits for seconds. vfork()
// does neither. But a child that becomes another user must not share the agent's memory, nor one
// that may be short of its own: the kernel would end both. _Fork() at least takes no lock.
pid_t begin_child(const Plan& plan) {
  const bool apart = plan.identity->change || !plan.limiting_groups.empty();
  const pid_t pid = apart ? fork_with_own_memory()
                          : ::vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (pid == 0) run_child(plan);  // NOLINT(clang-analyzer-unix.Vfork): it ends with exec or _exit
  return pid;
}

// Forks with all signals blocked: no handler of the agent's may run in the child.
pid_t fork_child(const Plan& plan) {
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = begin_child(plan);
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  errno = error;
  return pid;
}

// Empty: the pipe was closed by exec.
std::optional<Failure> await_exec(int report) {
  Failure failure{};
  ssize_t got = 0;
  do {
    got = ::read(report, &failure, sizeof failure);
  } while (got < 0 && errno == EINTR);
  if (got == sizeof failure) return failure;
  return std::nullopt;
}

}  // namespace

// As execvp(3) would look, but in the workload's own PATH, and before the fork.
std::vector<std::string> find_candidates(const ProcessStart& start) {
  const std::string& name = start.command[0];
  if (name.find('/') != std::string::npos) return {name};
  const auto own = start.env.find("PATH");
  std::string_view path = own != start.env.end() ? std::string_view(own->second) : kDefaultPath;
  std::vector<std::string> candidates;
  while (!path.empty()) {
    const auto colon = std::min(path.find(':'), path.size());
    const std::string directory(path.substr(0, colon));
    candidates.push_back((directory.empty() ? "." : directory) + "/" + name);
    path.remove_prefix(std::min(colon + 1, path.size()));
  }
  return candidates;
}

Result<Process> start_process(const ProcessStart& start) {
  if (Status valid = check_start_strings(start); !valid) return tl::unexpected(valid.error());
  const Result<User> identity = find_user(start.user);
  if (!identity) return start_error(start, identity.error().code, identity.error().text);
  if (Status allowed = may_run(start, *identity); !allowed) {
    return tl::unexpected(allowed.error());
  }
  const Result<Descriptor> output = open_output(start, *identity);
  if (!output) return tl::unexpected(output.error());
  const auto errors =
      start.errors < 0 ? Descriptor() : share_output(start, start.errors, *identity);
  if (!errors) return tl::unexpected(errors.error());
  const Descriptor input = start.input < 0
                               ? raised(::open("/dev/null", O_RDONLY | O_CLOEXEC))
                               : share_output(start, start.input, *identity).value_or(Descriptor());
  const Descriptor mounts = raised(open_other_mounts(start.mounts_of));
  int ends[2] = {-1, -1};
  if (input.get() < 0 || ::pipe2(ends, O_CLOEXEC) != 0) {
    return start_error(start, "cannot open /dev/null and a pipe", errno);
  }
  const Descriptor result = raised(ends[0]);
  Descriptor report = raised(ends[1]);
  if (result.get() < 0 || report.get() < 0) return start_error(start, "cannot open a pipe", errno);

  std::vector<std::string> environment = make_environment(start, *identity);
  const std::vector<std::string> candidates = find_candidates(start);
  std::vector<std::string> used = candidates;
  used.push_back(start.working_dir);
  IsolatedView view(start.isolation, used, identity->change && identity->uid != 0, start.mounts_of);
  const Descriptor group = make_group(start.control_group);
  std::vector<Descriptor> limiting;
  for (const std::string& one : start.limiting_groups) {
    limiting.push_back(door_of(one));
    if (!limiting.back().good()) return start_error(start, "cannot open " + one, errno);
  }
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  Plan plan;
  plan.argv = pointers(start.command);
  plan.envp = pointers(environment);
  plan.candidates = pointers(candidates);
  if (!start.working_dir.empty()) plan.directory = start.working_dir.c_str();
  plan.identity = &*identity;
  plan.view = &view;
  plan.own_id = environment.back().data() + kLeaderVariable.size() + 1;
  plan.group = group.get();
  for (const Descriptor& one : limiting) plan.limiting_groups.push_back(one.get());
  plan.spared = read_proc(kOomScore).value_or("").starts_with('-');
  plan.as_root = start.as_root;
  plan.offline = start.offline;
  plan.not_after = start.not_after;
  plan.input = input.get();
  plan.output = output->get();
  plan.errors = errors->good() ? errors->get() : plan.output;
  plan.report = report.get();
  plan.mounts = mounts.get();
  plan.descriptors_max = std::min<rlim_t>(descriptors.rlim_cur, 1 << 16);

  const pid_t pid = fork_child(plan);
  if (pid < 0) return start_error(start, "cannot make a process", errno);
  report.reset();
  std::optional<Failure> failure = await_exec(result.get());
  if (!failure && too_late(plan) && has_not_executed(pid)) failure = {Step::Late, ETIMEDOUT};
  if (failure) {
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) continue;
    return child_error(start, *failure);
  }
  const std::optional<std::uint64_t> start_time = start_time_of(pid);
  if (!start_time) {  // without it nobody could stop it later
    ::kill(-pid, SIGKILL);
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) continue;
    return start_error(start, Code::Internal, "cannot read /proc/" + std::to_string(pid) + "/stat");
  }
  return Process{pid, *start_time};
}

}  // namespace muster::workloads
