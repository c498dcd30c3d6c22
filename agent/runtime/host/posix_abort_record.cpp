#include "agent/runtime/host/posix_abort_record.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "agent/runtime/host/spdlog_journal.h"

namespace muster::agent {
namespace {

constexpr std::array kFatalSignals{SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
using AbortLine = std::array<char, 128>;

// A name that a signal handler on any thread may read.
class SharedName {
 public:
  void set(std::string_view name) {
    const std::size_t size = std::min(name.size(), characters_.size());
    size_ = 0;
    for (std::size_t i = 0; i < size; ++i) characters_[i].store(name[i], std::memory_order_relaxed);
    size_ = size;
  }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  void copy_to(char* out) const {
    for (std::size_t i = 0, size = size_; i < size; ++i) out[i] = characters_[i];
  }

 private:
  std::array<std::atomic<char>, 63> characters_{};
  std::atomic<std::size_t> size_ = 0;
};

struct AbortState {
  int file = -1;
  pid_t process = 0;  // a forked child also has the handlers, until it calls exec
  std::atomic<bool> coordinates = false;
  std::atomic<std::uint32_t> count = 0;
  std::atomic<std::uint64_t> index = 0;
  SharedName planned;       // the workload that is being planned now
  SharedName last_planned;  // the workload planned at an earlier abort of this series
  std::array<struct sigaction, kFatalSignals.size()> previous{};
  std::array<char, std::size_t{64} << 10> stack{};  // for the handler, after a stack overflow
};
AbortState abort_state;

// Async-signal-safe.
bool write_abort_line(std::uint32_t count) {
  AbortLine line;
  line.fill(' ');
  line.back() = '\n';
  char* const end = line.data() + line.size();
  char* at = std::to_chars(line.data(), end, count).ptr + 1;
  at = std::to_chars(at, end, abort_state.index.load()).ptr + 1;
  (abort_state.planned.empty() ? abort_state.last_planned : abort_state.planned).copy_to(at);
  return ::pwrite(abort_state.file, line.data(), line.size(), 0) == std::ssize(line);
}

void on_fatal_signal(int number, siginfo_t* info, void* /*context*/) {
  if (::getpid() == abort_state.process && abort_state.coordinates.exchange(false))
    write_abort_line(abort_state.count + 1);
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i) {
    if (kFatalSignals[i] == number) ::sigaction(number, &abort_state.previous[i], nullptr);
  }
  // A fault recurs automatically when the handler returns. A signal that was sent does not.
  if (info->si_code <= 0) ::raise(number);
}

void install_abort_handlers() {
  stack_t present{};
  if (::sigaltstack(nullptr, &present) == 0 && (present.ss_flags & SS_DISABLE) != 0) {
    const stack_t own{abort_state.stack.data(), 0, abort_state.stack.size()};
    ::sigaltstack(&own, nullptr);
  }
  struct sigaction action {};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (std::size_t i = 0; i < kFatalSignals.size(); ++i)
    ::sigaction(kFatalSignals[i], &action, &abort_state.previous[i]);
}

AbortHistory read_abort_line() {
  AbortLine line{};
  const ssize_t got = ::pread(abort_state.file, line.data(), line.size(), 0);
  std::istringstream words(std::string(line.data(), got > 0 ? static_cast<std::size_t>(got) : 0));
  AbortHistory history;
  if (!(words >> history.count >> history.index)) return {};
  words >> history.workload;
  if (!valid_name(history.workload)) history.workload.clear();
  return history;
}

void set_abort_count(std::uint32_t count) {
  abort_state.count = count;
  if (count == 0) abort_state.last_planned.set({});
  if (write_abort_line(count)) return;
  say(Level::Warning,
      "the count of aborts is not reset: " + std::generic_category().message(errno));
}

}  // namespace

Result<AbortRecord> open_abort_record(const std::string& data_dir) {
  const std::string path = data_dir + "/aborts";
  const auto failure = [&] {
    return fail(Code::Internal,
                "cannot write " + path + ": " + std::generic_category().message(errno));
  };
  abort_state.file = ::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (abort_state.file < 0) return failure();
  AbortRecord record{read_abort_line(), {}};
  abort_state.process = ::getpid();
  abort_state.count = record.history.count;
  abort_state.index = record.history.index;
  abort_state.last_planned.set(record.history.workload);
  // This reserves the space. The history that was read is valid even if this write fails.
  if (!write_abort_line(record.history.count)) say(Level::Warning, failure().value().text);
  install_abort_handlers();
  record.recorder = {[](bool coordinates) { abort_state.coordinates = coordinates; },
                     [](std::uint64_t index) { abort_state.index = index; },
                     [](std::string_view workload) { abort_state.planned.set(workload); },
                     set_abort_count};
  return record;
}

}  // namespace muster::agent
