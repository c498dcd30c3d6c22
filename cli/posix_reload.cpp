#include "cli/posix_reload.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <optional>
#include <system_error>

#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "agent/net/posix_clock.h"
#include "base/io/posix_file.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

constexpr int kReloadPollIntervalMs = 10;

// A file in another user's directory could name any process, so root signals only a process that
// belongs to the file's owner.
bool has_same_owner(std::int64_t pid, const std::string& data_dir) {
  struct stat process {};
  struct stat file {};
  return ::stat(("/proc/" + std::to_string(pid)).c_str(), &process) == 0 &&
         ::stat(reload_results_path(data_dir).c_str(), &file) == 0 && process.st_uid == file.st_uid;
}

// Returns the result of the first reload that was requested at or after `since`.
std::optional<ReloadResult> result_since(const std::string& data_dir, Instant since) {
  const auto results = load_reload_results(data_dir);
  if (!results) return std::nullopt;
  const auto& all = results->newest_last;
  const auto first = std::find_if(
      all.begin(), all.end(), [&](const ReloadResult& result) { return result.asked >= since; });
  return first == all.end() ? std::nullopt : std::optional(*first);
}

}  // namespace

Result<ReloadResult> ask_for_reload(const std::string& data_dir, Duration timeout) {
  const auto record = load_reload_results(data_dir);
  if (!record && record.error().code != Code::NotFound)
    return tl::unexpected<Error>(record.error());
  // The pidfd refers to this exact process, so a process that reuses the PID is not signalled.
  const Result<int> opened = record ? workloads::open_pidfd(record->pid, record->start_time)
                                    : Result<int>(tl::unexpected<Error>(record.error()));
  const Descriptor agent(opened.value_or(-1));
  if (!opened || !has_same_owner(record->pid, data_dir)) {
    return fail(Code::Unavailable, "no agent with its data in " + data_dir +
                                       " can reload: none runs, or it was started with another "
                                       "data_dir, with --dev or by an older version");
  }
  const std::string subject = "the agent, process " + std::to_string(record->pid) + ", ";
  const Instant asked = control_now();
  if (::syscall(SYS_pidfd_send_signal, agent.get(), SIGHUP, nullptr, 0U) != 0) {
    const std::string why = std::error_code(errno, std::generic_category()).message();
    return fail(errno == ESRCH ? Code::Unavailable : Code::PermissionDenied,
                subject + "cannot be signalled: " + why);
  }
  while (control_now() < asked + timeout) {
    if (auto result = result_since(data_dir, asked)) return *std::move(result);
    pollfd end{agent.get(), POLLIN, 0};
    if (::poll(&end, 1, kReloadPollIntervalMs) <= 0) continue;
    // The agent has exited, but may have written the result just before.
    if (auto result = result_since(data_dir, asked)) return *std::move(result);
    return fail(Code::Unavailable, subject + "exited before it answered");
  }
  return fail(Code::Timeout, subject + "has not answered in " +
                                 std::to_string(static_cast<int>(seconds(timeout))) +
                                 " seconds: its log may say why");
}

}  // namespace muster::agent
