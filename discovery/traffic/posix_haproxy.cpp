#include "discovery/traffic/posix_haproxy.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include "base/io/posix_file.h"
#include "base/io/posix_socket.h"
#include "base/model/service.h"
#include "base/problem.h"
#include "workloads/logs/posix_logs.h"
#include "workloads/process/posix_keeper.h"
#include "workloads/process/posix_start_validation.h"

namespace muster::discovery {
namespace {

constexpr const char* kRouterVariable = "MUSTER_ROUTER";
constexpr const char* kRouterLog = "/haproxy.log";
constexpr const char* kAccessLog = "access.log";
constexpr std::size_t kAccessLogBytesMax = std::size_t{16} << 20;
constexpr int kAccessLogsKept = 3;
constexpr std::size_t kRouterLogBytesMax = std::size_t{1} << 20;
constexpr std::size_t kCommandBytesMax = 8192;  // per line; half of HAProxy's buffer
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20;  // statistics of 100,000 servers
constexpr timeval kAnswerTimeout{2, 0};
constexpr auto kLoadTimeout = std::chrono::seconds(30);
constexpr auto kExitTimeout = std::chrono::seconds(2);
// HAProxy 2.6 does not report when it has finished loading.
constexpr auto kPollInterval = std::chrono::milliseconds(10);

// Joins the commands into as few lines as possible. A command with a payload gets its own line.
std::vector<std::string> lines_of(const std::vector<std::string>& commands, std::int64_t worker) {
  std::vector<std::string> lines;
  for (const std::string& command : commands) {
    const std::string one = "@!" + std::to_string(worker) + " " + command;
    const bool fits = !lines.empty() && !lines.back().ends_with('\n') && !one.ends_with('\n') &&
                      lines.back().size() + one.size() < kCommandBytesMax;
    if (fits) lines.back() += "; " + one;
    if (!fits) lines.push_back(one);
  }
  return lines;
}

}  // namespace

PosixHaproxy::PosixHaproxy(std::string directory, std::string agent_id,
                           std::shared_ptr<workloads::Launcher> launcher, std::string program)
    : directory_(std::move(directory)),
      agent_id_(std::move(agent_id)),
      launcher_(std::move(launcher)),
      program_(std::move(program)) {
  const auto found = workloads::find_by_environment({{kRouterVariable, agent_id_}});
  if (!found.empty() && workloads::leads_session(found.front().pid)) master_ = found.front();
}

bool PosixHaproxy::runs() {
  if (!master_) return false;
  if (!workloads::has_ended(master_->pid, master_->start_time)) return true;
  // Workers without a master would keep the ports. It is no error if there are none.
  std::ignore = workloads::signal_group(master_->pid, master_->start_time, SIGKILL);
  if (!workloads::reap(master_->pid)) std::ignore = workloads::reap_kept(*master_);
  master_.reset();
  return false;
}

Status PosixHaproxy::start() {
  workloads::Launch launch;
  launch.start.command = {program_,         "-W", "-S", "unix@master.sock,mode,600", "-f",
                          kRouterConfigFile};
  launch.start.env = {{kRouterVariable, agent_id_}};
  launch.start.working_dir = directory_;
  if (!workloads::check_start(launch.start))
    return fail(Code::NotFound, "haproxy is not there: install it");
  // HAProxy writes a log only to a socket or to its standard output. It would wait for a file on a
  // stalled disk, and with it every request, but it never waits for a pipe. The reader must not be
  // HAProxy's child, because HAProxy exits only after all its children.
  const std::string script =
      std::string("umask 027; rm -f access.pipe; mkfifo access.pipe || exit; (env -u ") +
      kRouterVariable + " /bin/sh -c 'until cat; do sleep 1; done' <access.pipe >&3 3>&- &) 3>>" +
      kAccessLog + " || exit; exec >access.pipe; rm access.pipe; exec \"$@\"";
  launch.start.command.insert(launch.start.command.begin(), {"/bin/sh", "-c", script, "sh"});
  launch.start.output_path = directory_ + kRouterLog;
  launch.group = "muster-" + agent_id_ + "-router";
  launch.workload = kRouterService;
  launch.timeout = kExitTimeout;
  if (Status cut = workloads::rotate_if_larger(launch.start.output_path, 0, 1); !cut) return cut;
  auto launched = launcher_->launch(launch);
  // Try again: the agent's cleanup of empty control groups may have removed the new group before
  // the process entered it.
  if (!launched) launched = launcher_->launch(launch);
  if (!launched) return tl::unexpected(launched.error());
  master_ = launched->process;
  Status up = await_worker({});
  if (!up) stop();
  return up;
}

Status PosixHaproxy::reload() {
  const auto before = workers();
  if (!before) return tl::unexpected(before.error());
  if (Status cut = workloads::rotate_if_larger(directory_ + kRouterLog, 0, 1); !cut) return cut;
  if (::kill(static_cast<pid_t>(master_->pid), SIGUSR2) != 0) {
    return fail(Code::Internal, "cannot signal haproxy: " + std::generic_category().message(errno));
  }
  return await_worker(*before);
}

// Also rotates haproxy.log, because an HAProxy that an older agent has started writes its access
// log there.
Status PosixHaproxy::rotate_access_log() {
  const std::string path = directory_ + "/" + kAccessLog;
  std::error_code missing;
  const std::uint64_t size = std::filesystem::file_size(path, missing);
  const std::uint64_t growth = missing ? 0 : size - std::min(size, access_log_bytes_);
  // Rotate early: by the next call, the log may grow twice as much as since the last one.
  const std::uint64_t limit =
      kAccessLogBytesMax - std::min<std::uint64_t>(2 * growth, kAccessLogBytesMax * 3 / 4);
  access_log_bytes_ = missing || size > limit ? 0 : size;
  return workloads::rotate_if_larger(path, limit, kAccessLogsKept, kAccessLogBytesMax)
      .and_then([&] {
        return workloads::rotate_if_larger(directory_ + kRouterLog, kRouterLogBytesMax, 1);
      });
}

void PosixHaproxy::stop() {
  const auto until = std::chrono::steady_clock::now() + kExitTimeout;
  for (int signal = SIGTERM; runs(); std::this_thread::sleep_for(kPollInterval)) {
    const bool late = std::chrono::steady_clock::now() > until;
    if (late) signal = SIGKILL;
    if (signal != 0) ::kill(static_cast<pid_t>(master_->pid), std::exchange(signal, 0));
    if (late) return;
  }
}

void PosixHaproxy::stop_gracefully() { ::kill(static_cast<pid_t>(master_->pid), SIGUSR1); }

void PosixHaproxy::kill_if_hung() {
  constexpr int kUnansweredMax = 5;
  // Also try the current worker, because a reload by another program replaces worker_.
  const auto answers = [this](const Workers& now) { return worker_answers(now.present); };
  unanswered_ =
      worker_answers(worker_) || workers().map(answers).value_or(false) ? 0 : unanswered_ + 1;
  if (unanswered_ < kUnansweredMax || !runs()) return;
  unanswered_ = 0;
  // If this fails, HAProxy has just exited on its own.
  std::ignore = workloads::signal_group(master_->pid, master_->start_time, SIGKILL);
}

Status PosixHaproxy::await_worker(const Workers& before) {
  const auto until = std::chrono::steady_clock::now() + kLoadTimeout;
  for (; runs(); std::this_thread::sleep_for(kPollInterval)) {
    const auto now = workers();
    const bool has_new_worker = now && now->present != 0 && now->present != before.present;
    if (has_new_worker && worker_answers(now->present)) {
      worker_ = now->present;
      return {};
    }
    if (now && !has_new_worker && now->failed && now->reloads != before.reloads) break;
    if (std::chrono::steady_clock::now() > until)
      return fail(Code::Timeout, "haproxy does not answer");
  }
  return fail(Code::Internal, "haproxy: " + first_alert());
}

// HAProxy 3.2 lists a worker before the worker has read the configuration, but the master forwards
// no command until the worker is ready. The master's `reload` command is no alternative: it has no
// answer in 2.6, and would not cover the first start.
bool PosixHaproxy::worker_answers(std::int64_t worker) const {
  const std::string pid = std::to_string(worker);
  const auto info = ask("@!" + pid + " show info");
  return info && info->find("\nPid: " + pid + "\n") != std::string::npos;
}

// The first alert in the log gives the cause. Its PID is removed, so that every attempt yields the
// same text.
std::string PosixHaproxy::first_alert() const {
  std::string log;
  const std::string path = directory_ + kRouterLog;
  const std::size_t at =
      read_file(path, kRouterLogBytesMax, log) ? log.find("[ALERT]") : std::string::npos;
  if (at == std::string::npos) return "it has exited: see " + path;
  const std::string line = log.substr(at, log.find('\n', at) - at);
  const std::size_t words = line.find(": ");
  return last_line(words == std::string::npos ? line : line.substr(words + 2));
}

// Connects through the directory's descriptor, because the full path may be too long for a socket
// address.
Result<std::string> PosixHaproxy::ask(const std::string& line) const {
  const Descriptor directory(::open(directory_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un to{AF_UNIX, {}};
  ("/proc/self/fd/" + std::to_string(directory.get()) + "/master.sock")
      .copy(to.sun_path, sizeof to.sun_path - 1);
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    ::setsockopt(socket.get(), SOL_SOCKET, option, &kAnswerTimeout, sizeof kAnswerTimeout);
  }
  std::string answer;
  if (::connect(socket.get(), reinterpret_cast<sockaddr*>(&to), sizeof to) == 0 &&
      send_all(socket.get(), line + "\n") && ::shutdown(socket.get(), SHUT_WR) == 0 &&
      read_up_to(socket.get(), kAnswerBytesMax, answer)) {
    return answer;
  }
  return fail(Code::Unavailable,
              "haproxy does not answer: " + std::generic_category().message(errno));
}

// The output of `show proc` has lines such as:
//   7 master 2 [failed: 0] 0d00h01m 2.6
//   # workers
//   9 worker 0 ...
//   # old workers
Result<PosixHaproxy::Workers> PosixHaproxy::workers() const {
  const auto table = ask("show proc");
  if (!table) return tl::unexpected(table.error());
  Workers found;
  std::istringstream lines(*table);
  bool is_old = false;
  for (std::string line; std::getline(lines, line);) {
    is_old = is_old || line.starts_with("# old workers");
    std::istringstream words(line);
    std::int64_t pid = 0;
    std::string type;
    if (!(words >> pid >> type)) continue;
    if (type == "master" && words >> found.reloads)
      found.failed = line.find("[failed: 0]") == std::string::npos;
    if (type == "worker") found.all.push_back(pid);
    if (type == "worker" && !is_old) found.present = pid;
  }
  return found;
}

Result<std::string> PosixHaproxy::send_commands(const std::vector<std::string>& commands) {
  return send_commands(worker_, commands);
}

Result<std::string> PosixHaproxy::send_to_all_workers(const std::vector<std::string>& commands) {
  const auto listed = workers();
  if (!listed) return tl::unexpected(listed.error());
  std::string answers;
  for (const std::int64_t worker : listed->all) {
    auto answer = send_commands(worker, commands);
    if (!answer) return answer;
    answers += *answer;
  }
  return answers;
}

Result<std::string> PosixHaproxy::send_commands(std::int64_t worker,
                                                const std::vector<std::string>& commands) const {
  std::string answers;
  for (const std::string& line : lines_of(commands, worker)) {
    auto answer = ask(line);
    if (!answer) return answer;
    answers += *answer;
  }
  return answers;
}

}  // namespace muster::discovery
