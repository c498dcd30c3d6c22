#include "agent/cli/posix_reload.h"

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

constexpr int kLookEveryMs = 10;

// What is in a directory of another user may name any process: root signals that user's alone.
bool is_of_writer(std::int64_t pid, const std::string& data_dir) {
  struct stat process {};
  struct stat file {};
  return ::stat(("/proc/" + std::to_string(pid)).c_str(), &process) == 0 &&
         ::stat(reload_words_path(data_dir).c_str(), &file) == 0 && process.st_uid == file.st_uid;
}

// Of a signal that was sent after `since`.
std::optional<ReloadWord> word_since(const std::string& data_dir, Instant since) {
  const auto words = load_reload_words(data_dir);
  if (!words) return std::nullopt;
  const auto& all = words->newest_last;
  const auto first = std::find_if(all.begin(), all.end(),
                                  [&](const ReloadWord& word) { return word.asked >= since; });
  return first == all.end() ? std::nullopt : std::optional(*first);
}

}  // namespace

Result<ReloadWord> ask_for_reload(const std::string& data_dir, Duration patience) {
  const auto offer = load_reload_words(data_dir);
  if (!offer && offer.error().code != Code::NotFound) return tl::unexpected<Error>(offer.error());
  // It holds on to the process: whoever gets its number later is not signalled.
  const Result<int> opened = offer ? workloads::open_pidfd(offer->pid, offer->start_time)
                                   : Result<int>(tl::unexpected<Error>(offer.error()));
  const Descriptor agent(opened.value_or(-1));
  if (!opened || !is_of_writer(offer->pid, data_dir)) {
    return fail(Code::Unavailable, "no agent with its data in " + data_dir +
                                       " can reload: none runs, or it was started with another "
                                       "data_dir, with --dev or by an older version");
  }
  const std::string who = "the agent, process " + std::to_string(offer->pid) + ", ";
  const Instant asked = control_now();
  if (::syscall(SYS_pidfd_send_signal, agent.get(), SIGHUP, nullptr, 0U) != 0) {
    const std::string why = std::error_code(errno, std::generic_category()).message();
    return fail(errno == ESRCH ? Code::Unavailable : Code::PermissionDenied,
                who + "cannot be signalled: " + why);
  }
  while (control_now() < asked + patience) {
    if (auto word = word_since(data_dir, asked)) return *std::move(word);
    pollfd end{agent.get(), POLLIN, 0};
    if (::poll(&end, 1, kLookEveryMs) <= 0) continue;
    if (auto word = word_since(data_dir, asked)) return *std::move(word);  // its last one
    return fail(Code::Unavailable, who + "ended before it answered");
  }
  return fail(Code::Timeout, who + "has not answered in " +
                                 std::to_string(static_cast<int>(seconds(patience))) +
                                 " seconds: its log may say why");
}

}  // namespace muster::agent
