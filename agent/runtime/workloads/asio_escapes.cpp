#include "agent/runtime/workloads/asio_escapes.h"

#include <algorithm>
#include <filesystem>
#include <format>
#include <ranges>
#include <set>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "base/io/posix_file.h"
#include "base/text.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"
#include "workloads/spec/escaping_work.h"

namespace muster::agent {
namespace {

constexpr Duration kReadsWithin = std::chrono::seconds(1);  // else the start meets the same hang
constexpr std::size_t kScriptBytesMax = std::size_t{256} << 10;
constexpr Duration kWatchedFor = std::chrono::minutes(5);
constexpr Duration kLookGapMin = std::chrono::milliseconds(500);
// A container that ends sooner is a tool that the program calls, and not its work.
constexpr Duration kWorkLastsAtLeast = std::chrono::seconds(2);

// The script may be the program, or the argument of a shell.
std::string escape_in_script(const workloads::ProcessStart& start) {
  const std::vector<std::string>& command = start.command;
  const auto operand = std::ranges::find_if(
      command.begin() + 1, command.end(), [](const auto& word) { return !word.starts_with('-'); });
  const bool has_shell = operand != command.end() && workloads::is_shell(command.front());
  for (const std::string& name :
       has_shell ? std::vector{*operand} : workloads::find_candidates(start)) {
    const std::filesystem::path path = std::filesystem::path(start.working_dir) / name;
    std::error_code absent;
    if (!path.is_absolute() || !std::filesystem::is_regular_file(path, absent)) continue;
    std::string text;
    if (std::filesystem::file_size(path, absent) > kScriptBytesMax ||
        !read_file(path, kScriptBytesMax, text))
      return "";
    const std::string found =
        workloads::escaping_start_in_script(has_shell ? "#!/bin/sh\n" + text : text);
    return found.empty() ? "" : std::format("{} calls {}", name, found);
  }
  return "";
}

std::string escape_among_processes(std::int64_t leader) {
  for (std::set<std::int64_t> generation{leader}; !generation.empty();) {
    for (const std::int64_t pid : generation) {
      const std::string line =
          workloads::read_proc("/proc/" + std::to_string(pid) + "/cmdline").value_or("");
      const std::string start = workloads::escaping_start(split(line, std::string_view("\0", 1)));
      const auto stat = start.empty() ? std::nullopt : workloads::read_stat(pid);
      if (stat && workloads::age(stat->start_time) >= kWorkLastsAtLeast)
        return "it has called " + start;
    }
    generation = std::ranges::to<std::set<std::int64_t>>(workloads::children_of(generation));
  }
  return "";
}

}  // namespace

void AsioEscapes::search(const WatchPtr& watch, std::function<std::string()> find,
                         std::function<void(const WatchPtr&, const std::string&)> then) {
  lane_.run(
      [&io = io_, weak = std::weak_ptr(watch), find = std::move(find), then = std::move(then)] {
        return [&io, weak, then, found = find()] {
          asio::post(io, [weak, then, found] {
            if (const WatchPtr alive = weak.lock()) then(alive, found);
          });
        };
      });
}

void AsioEscapes::admit(const StartProcess& order, std::function<void(const Status&)> then) {
  const WatchPtr watch = watches_[order.instance] =
      std::make_shared<Watch>(asio::steady_timer(io_, kReadsWithin), nullptr);
  if (order.spec.command.empty()) return then({});
  watch->then = std::move(then);
  const auto answer = [](const WatchPtr& one, const std::string& found) {
    const auto waits = std::exchange(one->then, nullptr);
    if (!waits) return;
    waits(found.empty() ? Status() : fail(Code::InvalidArgument, workloads::escape_text(found)));
  };
  watch->timer.async_wait([weak = std::weak_ptr(watch), answer](const asio::error_code& error) {
    if (const WatchPtr alive = weak.lock(); alive && !error) answer(alive, "");
  });
  workloads::ProcessStart start;
  start.command = order.spec.command;
  start.env = order.spec.env;
  start.working_dir = order.spec.working_dir;
  search(
      watch, [start = std::move(start)] { return escape_in_script(start); }, answer);
}

void AsioEscapes::follow(const Event& event) {
  const auto on_process = [this](InstanceId instance, std::int64_t pid) {
    const auto found = watches_.find(instance);
    if (found == watches_.end() || pid == 0 || std::exchange(found->second->pid, pid) == pid)
      return;
    found->second->since = control_now();
    look_later(instance, found->second);
  };
  if (const auto* started = get_if<ProcessStarted>(&event))
    on_process(started->instance, started->pid);
  if (const auto* changed = get_if<ProcessChanged>(&event))
    on_process(changed->instance, changed->pid);
  const auto on_end = [this](InstanceId instance) {
    const auto found = watches_.find(instance);
    if (found != watches_.end() && !found->second->then) watches_.erase(found);
  };
  if (const auto* refused = get_if<ProcessNotStarted>(&event)) on_end(refused->instance);
  if (const auto* exited = get_if<ProcessExited>(&event)) on_end(exited->instance);
}

void AsioEscapes::look_later(InstanceId instance, const WatchPtr& watch) {
  const Duration age = control_now() - watch->since;
  if (age > kWatchedFor) return;
  const auto judge = [this, instance](const WatchPtr& one, const std::string& found) {
    if (found.empty()) return look_later(instance, one);
    happened_(ProcessEscaped{instance, workloads::escape_text(found)});
  };
  watch->timer.expires_after(std::max(kLookGapMin, age / 4));
  watch->timer.async_wait(
      [this, weak = std::weak_ptr(watch), judge](const asio::error_code& error) {
        if (const WatchPtr alive = weak.lock(); alive && !error)
          search(
              alive, [pid = alive->pid] { return escape_among_processes(pid); }, judge);
      });
}

}  // namespace muster::agent
