#include "workloads/process/posix_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <optional>
#include <span>
#include <string_view>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/io/posix_passing.h"
#include "base/problem.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_lineage.h"

namespace muster::workloads {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kKeptBytes = 4096;  // tail of the output; enough for a line
constexpr std::size_t kHeadBytes = 8192;  // as much as Nagios reads from a plugin
constexpr int kReadsMax = 64;             // consecutive reads, in case output never stops
// A killed process leaves its control group shortly afterwards, unless it hangs in the kernel.
constexpr int kRemovalsMax = 100;
constexpr auto kRemovalInterval = std::chrono::milliseconds(10);
constexpr Duration kExitWaitMax = kRemovalsMax * kRemovalInterval;

struct Output {
  Descriptor out;  // non-blocking read end; closed at end of file
  Descriptor in;
  std::string head;
  std::string tail;
};
using Outputs = std::array<Output, 2>;  // standard output and standard error

Status open_outputs(const ProcessStart& start, CommandKind kind, Outputs& outputs) {
  const auto open_pipe = [](Output& output) {
    int ends[2] = {-1, -1};
    if (::pipe2(ends, O_CLOEXEC) != 0) return false;
    output.out = Descriptor(ends[0]);
    output.in = Descriptor(ends[1]);
    return ::fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
  };
  if (kind == CommandKind::Action)
    outputs[0].in = Descriptor(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  const bool opened = kind == CommandKind::Action ? outputs[0].in.good() : open_pipe(outputs[0]);
  if (opened && (kind != CommandKind::Plugin || open_pipe(outputs[1]))) return {};
  return fail(Code::Exhausted, "cannot open a pipe for " + start.command.front() + ": " +
                                   std::error_code(errno, std::generic_category()).message());
}

Status receive_streams(int socket, Descriptor& input, Outputs& outputs) {
  for (Descriptor* stream : {&input, &outputs[0].in, &outputs[1].in}) {
    std::optional<Parcel> parcel = receive_parcel(socket);
    if (!parcel || !parcel->descriptor.good())
      return fail(Code::Exhausted, "no descriptor is free");
    *stream = std::move(parcel->descriptor);
  }
  return {};
}

void read_output(Output& output) {
  auto& [from, in, head, tail] = output;
  char buffer[16384];
  for (int i = 0; i < kReadsMax && from.good(); ++i) {
    const ssize_t got = ::read(from.get(), buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return;
    if (got <= 0) return from.reset();
    head.append(buffer, std::min(static_cast<std::size_t>(got), kHeadBytes - head.size()));
    tail.append(buffer, static_cast<std::size_t>(got));
    if (tail.size() > kKeptBytes) tail.erase(0, tail.size() - kKeptBytes);
  }
}

struct Child {
  std::int64_t pid = 0;
  Descriptor end;  // a pidfd; invalid if the kernel provides none
};

// Waits at most `milliseconds` for the child's exit, which is reported in all[0], or for an event
// on the other descriptors.
void await_any(const Child& child, std::span<pollfd> all, std::int64_t milliseconds) {
  constexpr std::int64_t kPollIntervalMs = 20;
  const std::int64_t most = child.end.good() ? 60'000 : kPollIntervalMs;
  all[0] = {child.end.get(), POLLIN, 0};
  if (::poll(all.data(), all.size(), static_cast<int>(std::min(milliseconds, most))) < 0) {
    for (pollfd& one : all) one.revents = 0;
  }
  if (child.end.good()) return;
  siginfo_t info{};
  const int left =
      ::waitid(P_PID, static_cast<id_t>(child.pid), &info, WEXITED | WNOHANG | WNOWAIT);
  if (left == 0 ? info.si_pid != 0 : errno == ECHILD) all[0].revents = POLLIN;
}

// True if the child exits within `timeout`. Reads its output meanwhile, so that it cannot block.
bool await_end(const Child& child, int stop, Duration timeout, Outputs& outputs) {
  const Clock::time_point deadline = Clock::now() + timeout;
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
    if (left <= 0) return false;
    std::array<pollfd, 4> all{{{},
                               {stop, POLLIN, 0},
                               {outputs[0].out.get(), POLLIN, 0},
                               {outputs[1].out.get(), POLLIN, 0}}};
    await_any(child, all, left);
    if (all[1].revents != 0) return false;
    if (all[0].revents != 0) return true;
    for (Output& output : outputs) read_output(output);
  }
}

void remove_when_empty(const std::string& group) {
  std::error_code error;
  for (int i = 0; i < kRemovalsMax && std::filesystem::exists(group, error); ++i) {
    if (i > 0) std::this_thread::sleep_for(kRemovalInterval);
    remove_control_group(group);
  }
}

void remove_groups(const ProcessStart& start) {
  if (!start.control_group.empty()) remove_when_empty(start.control_group);
  for (const std::string& group : start.limiting_groups) remove_when_empty(group);
}

// Removes this group and those of earlier actions, whose names differ only in the final number. A
// group in which a daemon still runs stays.
void remove_empty_siblings(const std::string& group) {
  const std::string prefix = group.substr(0, group.rfind('-') + 1);
  std::error_code error;
  for (std::filesystem::directory_iterator at(std::filesystem::path(group).parent_path(), error),
       end;
       !error && at != end; at.increment(error)) {
    if (at->path().native().starts_with(prefix)) remove_control_group(at->path());
  }
}

// The leader is not reaped yet, so its pid cannot have been reused. `inside`: the leader entered
// `group`, which therefore holds all its descendants.
void kill_leftovers(const Process& leader, const std::string& group, bool inside,
                    std::map<std::string, std::string> marks) {
  (void)signal_group(leader.pid, leader.start_time, SIGKILL);
  Lineage lineage;
  lineage.leader = leader;
  lineage.marks = std::move(marks);
  lineage.marks[std::string(kLeaderVariable)] = std::to_string(leader.pid);
  lineage.control_group = group;
  if (!group.empty()) kill_all(lineage);
  lineage.control_group.clear();
  if (!inside) kill_all(lineage);
}

}  // namespace

Result<CommandEnd> run_command(ProcessStart start, Duration timeout, int stop,
                               const std::map<std::string, std::string>& marks, CommandKind kind) {
  if (start.command.empty()) return fail(Code::InvalidArgument, "the command is empty");
  Outputs outputs;
  Descriptor input;
  const Status opened = kind == CommandKind::Interactive
                            ? receive_streams(start.output, input, outputs)
                            : open_outputs(start, kind, outputs);
  if (!opened) return tl::unexpected(opened.error());
  start.input = input.get();
  start.output = outputs[0].in.get();
  start.errors = outputs[1].in.get();
  const Result<Process> process = start_process(start);
  const std::string& group = start.control_group;
  if (!process) {
    remove_groups(start);  // they were created before the start failed
    return tl::unexpected(process.error());
  }
  for (Output& output : outputs) output.in.reset();
  input.reset();
  const std::string name = std::filesystem::path(group).filename();
  const bool inside = !group.empty() && !control_groups_of(process->pid, name).empty();
  const Child child{process->pid,
                    Descriptor(open_pidfd(process->pid, process->start_time).value_or(-1))};
  CommandEnd end;
  end.in_time = await_end(child, stop, timeout, outputs);
  const bool spared = kind == CommandKind::Action && end.in_time;
  if (!spared) kill_leftovers(*process, group, inside, marks);
  for (Output& output : outputs) read_output(output);
  // A process that is blocked in the kernel dies only when that wait ends.
  std::array<pollfd, 3> last{{{}, {-1, 0, 0}, {stop, POLLIN, 0}}};
  while (last[0].revents == 0 && last[2].revents == 0) await_any(child, last, 60'000);
  // Wait briefly even after a cancellation, or the child would stay a zombie.
  if (last[0].revents == 0) await_end(child, -1, kExitWaitMax, outputs);
  const std::optional<Exit> exit = reap(process->pid);
  if (!spared) remove_groups(start);
  if (spared && !group.empty()) remove_empty_siblings(group);
  if (exit) end.exit = *exit;
  if (!exit && end.in_time) return fail(Code::Internal, "the kernel does not say how it ended");
  Output& written = outputs[outputs[0].head.empty() ? 1 : 0];
  end.last_line = last_line(written.tail);
  end.head = std::move(written.head);
  return end;
}

void kill_leftover_commands(const std::map<std::string, std::string>& marks,
                            const std::vector<std::string>& control_groups) {
  for (const std::string& group : control_groups) {
    Lineage lineage;
    lineage.control_group = group;
    kill_all(lineage);
    remove_when_empty(group);
  }
  Lineage lineage;
  lineage.marks = marks;
  kill_all(lineage);
}

}  // namespace muster::workloads
