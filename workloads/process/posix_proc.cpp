#include "workloads/process/posix_proc.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <limits>
#include <sstream>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/io/posix_file.h"

namespace muster::workloads {
namespace {

// An environment is at most a quarter of the stack limit. Bytes beyond this size are not read.
constexpr std::size_t kProcFileBytesMax = std::size_t{4} << 20;

template <class T>
bool parse_number(std::string_view text, T& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size();
}

std::vector<std::int64_t> ids_in(const std::string& directory) {
  std::vector<std::int64_t> ids;
  std::error_code error;
  std::filesystem::directory_iterator entry(directory, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    std::int64_t id = 0;
    if (parse_number(std::string_view(entry->path().filename().native()), id)) ids.push_back(id);
  }
  return ids;
}

std::string directory_of_process(std::int64_t pid) { return "/proc/" + std::to_string(pid); }

// Splits /proc/PID/stat into at most `count` fields, starting with the third. The second is the
// command name in parentheses and may hold any character, so parsing starts after the last ')'.
std::vector<std::string_view> stat_fields(std::string_view text, std::size_t count) {
  std::vector<std::string_view> fields;
  const auto close = text.rfind(") ");
  if (close == std::string_view::npos) return fields;
  text.remove_prefix(close + 2);
  while (!text.empty() && fields.size() < count) {
    const auto end = std::min(text.find_first_of(" \n"), text.size());
    fields.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return fields;
}

// Retries while the process is inside execve(2), when its environment reads as empty: the open file
// refers to the old memory, or the new memory is not filled in yet. In that state the process has a
// vsize, but no startcode.
std::optional<std::string> environment_after_exec(const std::string& process) {
  constexpr std::size_t kVsize = 20;
  constexpr std::size_t kStartCode = 23;
  constexpr int kTriesMax = 250;  // 50 ms; an exec that waits for a disk takes longer
  constexpr auto kPause = std::chrono::microseconds(200);
  auto environment = read_proc(process + "/environ");
  for (int tries = 0, settled = 0;
       environment && environment->empty() && settled < 2 && tries < kTriesMax; ++tries) {
    const std::string stat = read_proc(process + "/stat").value_or("");
    const std::vector<std::string_view> fields = stat_fields(stat, kStartCode + 1);
    if (fields.size() <= kStartCode || fields[kVsize] == "0") break;
    settled = fields[kStartCode] == "0" ? 0 : settled + 1;
    if (settled == 0) std::this_thread::sleep_for(kPause);
    environment = read_proc(process + "/environ");
  }
  return environment;
}

// A main thread that has exited has released its memory, so the other threads are tried too.
std::optional<std::string> environment_of(std::int64_t pid) {
  const std::string process = directory_of_process(pid);
  auto environment = environment_after_exec(process);
  if (environment && !environment->empty()) return environment;
  const auto stat = read_stat(pid);
  if (!stat || stat->state != 'Z' || !stat->runs()) return environment;
  for (const std::int64_t thread : ids_in(process + "/task")) {
    if (thread == pid) continue;
    environment = read_proc(process + "/task/" + std::to_string(thread) + "/environ");
    if (environment && !environment->empty()) break;
  }
  return environment;
}

bool shares_namespace(std::int64_t pid, const std::string& kind) {
  struct stat ours {};
  struct stat its {};
  return ::stat(("/proc/self/ns/" + kind).c_str(), &ours) == 0 &&
         ::stat((directory_of_process(pid) + "/ns/" + kind).c_str(), &its) == 0 &&
         ours.st_ino == its.st_ino && ours.st_dev == its.st_dev;
}

}  // namespace

// Files of /proc are consistent only when read in one go, and do not report their size.
std::optional<std::string> read_proc(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.good()) return std::nullopt;
  std::string text;
  char buffer[16384];
  ssize_t got = 0;
  while (text.size() < kProcFileBytesMax &&
         ((got = ::read(file.get(), buffer, sizeof buffer)) > 0 || (got < 0 && errno == EINTR))) {
    if (got > 0) text.append(buffer, static_cast<std::size_t>(got));
  }
  if (got < 0) return std::nullopt;  // the process exited meanwhile
  return text;
}

std::optional<ProcStat> read_stat(std::int64_t pid) {
  if (pid <= 0 || pid > std::numeric_limits<pid_t>::max()) return std::nullopt;
  const std::string text = read_proc(directory_of_process(pid) + "/stat").value_or("");
  const std::vector<std::string_view> fields = stat_fields(text, 20);
  ProcStat stat;
  stat.pid = pid;
  if (fields.size() < 20 || fields[0].size() != 1 || !parse_number(fields[1], stat.parent) ||
      !parse_number(fields[2], stat.group) || !parse_number(fields[3], stat.session) ||
      !parse_number(fields[17], stat.threads) || !parse_number(fields[19], stat.start_time)) {
    return std::nullopt;
  }
  stat.state = fields[0][0];
  // The process is being reaped. The kernel then reports group -1, possibly with an earlier state,
  // because it reads the state first.
  if (stat.state == 'X' || stat.group < 0) return std::nullopt;
  return stat;
}

std::optional<int> wait_status_of(std::int64_t pid) {
  constexpr std::size_t kUpToExitCode = 50;  // field 52
  // A caller without ptrace access sees status 0, which looks like success. Reading this link needs
  // the same access.
  std::error_code error;
  const std::string process = directory_of_process(pid);
  if (std::filesystem::read_symlink(process + "/ns/pid", error).empty()) return std::nullopt;
  const std::string text = read_proc(process + "/stat").value_or("");
  const std::vector<std::string_view> fields = stat_fields(text, kUpToExitCode);
  int status = 0;
  if (fields.size() < kUpToExitCode || !parse_number(fields.back(), status)) return std::nullopt;
  return status;
}

std::vector<std::int64_t> process_ids() { return ids_in("/proc"); }

bool read_environment(std::int64_t pid,
                      const std::function<void(std::string_view, std::string_view)>& take) {
  const auto environment = environment_of(pid);
  if (!environment) return false;
  std::string_view rest = *environment;
  while (!rest.empty()) {
    const auto end = std::min(rest.find('\0'), rest.size());
    const std::string_view entry = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    const auto equals = entry.find('=');
    if (equals != std::string_view::npos) take(entry.substr(0, equals), entry.substr(equals + 1));
  }
  return true;
}

bool is_dying(std::int64_t pid) {
  constexpr std::uint64_t kKillBit = std::uint64_t{1} << 8;
  const std::optional<std::string> status = read_proc("/proc/" + std::to_string(pid) + "/status");
  if (!status) return ::kill(static_cast<pid_t>(pid), 0) != 0 && errno == ESRCH;
  for (const std::string_view key : {"\nSigPnd:\t", "\nShdPnd:\t"}) {
    const std::size_t at = status->find(key);
    std::uint64_t pending = 0;
    if (at != std::string::npos)
      std::from_chars(status->data() + at + key.size(), status->data() + status->size(), pending,
                      16);
    if ((pending & kKillBit) != 0) return true;
  }
  // An exiting process has one thread left, and has released its memory.
  return status->find("\nThreads:\t1\n") != std::string::npos &&
         status->find("\nVmSize:") == std::string::npos;
}

Duration age(std::uint64_t start_time) {
  timespec now{};
  CHECK(::clock_gettime(CLOCK_BOOTTIME, &now) == 0);
  const auto ticks = static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
  const Duration since_boot =
      std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
  return std::max(since_boot - std::chrono::milliseconds(start_time * 1000 / ticks), Duration{0});
}

std::vector<std::int64_t> children_of(const std::set<std::int64_t>& parents) {
  std::vector<std::int64_t> children;
  if (!read_proc("/proc/thread-self/children")) {
    for (const std::int64_t pid : process_ids()) {
      const std::optional<ProcStat> stat = read_stat(pid);
      if (stat && parents.contains(stat->parent)) children.push_back(pid);
    }
    return children;
  }
  for (const std::int64_t parent : parents) {
    std::error_code error;
    for (std::filesystem::directory_iterator
             thread("/proc/" + std::to_string(parent) + "/task", error),
         end;
         !error && thread != end; thread.increment(error)) {
      std::istringstream ids(read_proc(thread->path() / "children").value_or(""));
      for (std::int64_t pid = 0; ids >> pid;) children.push_back(pid);
    }
  }
  return children;
}

int open_other_mounts(std::int64_t pid) {
  if (pid == 0 || shares_namespace(pid, "mnt")) return -1;
  return ::open((directory_of_process(pid) + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC);
}

std::optional<std::uint32_t> user_of(std::int64_t pid) {
  constexpr std::string_view kKey = "\nUid:\t";
  const std::string status = read_proc("/proc/" + std::to_string(pid) + "/status").value_or("");
  const std::size_t at = status.find(kKey);
  if (at == std::string::npos) return std::nullopt;
  std::uint32_t id = 0;
  std::from_chars(status.data() + at + kKey.size(), status.data() + status.size(), id);
  return id;
}

bool in_our_pid_namespace(std::int64_t pid) { return shares_namespace(pid, "pid"); }

bool in_our_network_namespace(std::int64_t pid) { return shares_namespace(pid, "net"); }

}  // namespace muster::workloads
