// muster top: how this node and the others are doing, again and again.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/net/posix_clock.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_series.h"
#include "cli/posix_terminal.h"
#include "cli/top_frame.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr auto kEvery = std::chrono::seconds(2);
constexpr Duration kPatience = std::chrono::seconds(2);  // of one node: others go on meanwhile
constexpr std::size_t kBytesMax = std::size_t{1} << 20;
constexpr std::size_t kNodesMax = 64;  // asked at once: no terminal shows more

// Of the last ten minutes. An error: it does not answer, or keeps none.
Result<SeriesValues> series_of(const Meant& node, const char* names) {
  SeriesValues values;
  const auto answer =
      ask_agent(node, std::string("/v1/history?since=10m&series=") + names, kPatience);
  if (!answer) return tl::unexpected<Error>(answer.error());
  const auto read = parse_history(*answer);
  if (!read) return tl::unexpected<Error>(read.error());
  for (const SeriesRead& series : read->series) values[series.name] = series.column.mean;
  return values;
}

std::vector<TopInstance> instances_on(const Target& target, const std::set<NodeName>& nodes) {
  std::vector<TopInstance> all;
  for (const auto& [node, answer] : ask_nodes(target, nodes, "usage", kPatience)) {
    for (const json& one : objects(read_json(answer.value_or("")), "instances")) {
      const auto value = [&](const char* key) {
        return field(one, key).is_number() ? field(one, key).get<double>() : std::nan("");
      };
      all.push_back({text(one, "workload") + " " + digits(one, "instance"), node, value("cpu"),
                     value("memory_bytes"), number(one, "restarts"), text(one, "workload"),
                     number(one, "instance")});
    }
  }
  std::ranges::stable_sort(all, std::greater(), [](const TopInstance& one) {
    return std::isnan(one.cpu) ? -1 : one.cpu;
  });
  return all;
}

// Everything that a frame shows, of `room` nodes from the one called number `first` on.
Result<TopState> look(const Target& target, std::size_t first, std::size_t room) {
  const AgentClient client(target);
  const auto status = client.download("/v1/status", kBytesMax, kPatience);
  if (!status) return tl::unexpected<Error>(status.error());
  const json body = read_json(*status);
  if (!body.is_object()) return fail(Code::Internal, "the answer to /v1/status is none");
  const auto members = member_addresses(client, kPatience);
  if (!members) return tl::unexpected<Error>(members.error());
  TopState state;
  state.node = text(body, "node");
  state.cluster = text(body, "cluster");
  state.coordinator = text(body, "coordinator");
  state.now = wall_now();
  state.ahead = shown_zone(state.now).ahead;
  for (const MemberAddress& member : *members) {
    state.nodes.push_back({shown(member.name), shown(member.state), member.http, {}});
  }
  state.first = std::min(first, state.nodes.size());
  const std::size_t end = std::min(state.nodes.size(), state.first + std::min(room, kNodesMax));
  std::vector<std::future<Result<SeriesValues>>> asked(state.nodes.size());
  std::set<NodeName> living;
  for (std::size_t i = state.first; i < end; ++i) {
    const TopNode& node = state.nodes[i];
    if (node.state != "alive" || node.address.empty()) continue;
    const Meant at{node.name, node.name == state.node ? target : target.at(node.address),
                   node.state, target};
    living.insert(node.name);
    asked[i] = std::async(std::launch::async, [at] { return series_of(at, kTopSeries); });
  }
  state.instances = instances_on(target, living);
  if (auto own = series_of({state.node, target, "alive", target}, kTopOwnSeries)) {
    state.own = std::move(*own);
  } else {
    state.trouble = "nothing is shown of " + state.node + ": " + shown(own.error().text);
  }
  for (std::size_t i = state.first; i < end; ++i) {
    if (asked[i].valid()) state.nodes[i].series = asked[i].get().value_or(SeriesValues{});
  }
  return state;
}

// Looks again and again on a thread of its own: keys are answered while nodes are not.
class Watch {
 public:
  Watch(const Target& target, TopState first, std::size_t room)
      : target_(target), state_(std::move(first)), room_(room), thread_([this] { run(); }) {}
  ~Watch() {
    {
      const std::lock_guard lock(mutex_);
      ended_ = true;
    }
    woken_.notify_one();
    thread_.join();
  }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  TopState state() {
    const std::lock_guard lock(mutex_);
    TopState seen = state_;
    seen.first = std::min(first_, seen.nodes.size());
    return seen;
  }
  void scroll(int by, std::size_t room) {
    {
      const std::lock_guard lock(mutex_);
      const std::size_t last = state_.nodes.size() > room ? state_.nodes.size() - room : 0;
      if (by < 0 && first_ > 0) --first_;
      if (by > 0) ++first_;
      first_ = std::min(first_, last);
      room_ = room;
      soon_ = true;
    }
    woken_.notify_one();
  }

 private:
  void run() {
    std::unique_lock lock(mutex_);
    while (!ended_) {
      soon_ = false;
      const std::size_t first = first_;
      const std::size_t room = room_;
      lock.unlock();
      Result<TopState> seen = fail(Code::Internal, "");
      try {
        seen = look(target_, first, room);
      } catch (const std::exception& error) {  // no thread or memory left: the screen stays
        seen = fail(Code::Exhausted, error.what());
      }
      lock.lock();
      if (seen) {
        state_ = std::move(*seen);
      } else {
        state_.trouble = shown(seen.error().text);
      }
      woken_.wait_for(lock, kEvery, [this] { return ended_ || soon_; });
    }
  }

  Target target_;
  std::mutex mutex_;
  std::condition_variable woken_;
  TopState state_;  // at first without values
  std::size_t first_ = 0;
  std::size_t room_;
  bool soon_ = false;
  bool ended_ = false;
  std::thread thread_;  // last: it uses all of the above
};

// The newest value of each series that has one.
json newest_values(const SeriesValues& series) {
  json values = json::object();
  for (const auto& [name, points] : series) {
    const auto newest = std::find_if(points.rbegin(), points.rend(),
                                     [](float value) { return std::isfinite(value); });
    if (newest != points.rend()) values[name] = *newest;
  }
  return values;
}

json top_json(const TopState& state) {
  json nodes = json::array();
  for (const TopNode& node : state.nodes) {
    nodes.push_back(
        {{"name", node.name}, {"state", node.state}, {"values", newest_values(node.series)}});
  }
  json instances = json::array();
  for (const TopInstance& one : state.instances) {
    instances.push_back({{"workload", one.workload},
                         {"instance", one.instance},
                         {"node", one.node},
                         {"cpu", one.cpu},
                         {"memory_bytes", one.memory_bytes},
                         {"restarts", one.restarts}});
  }
  return {{"cluster", state.cluster},
          {"node", state.node},
          {"coordinator", state.coordinator},
          {"values", newest_values(state.own)},
          {"problem", state.trouble},
          {"nodes", nodes},
          {"instances", instances}};
}

Exit once(const Target& target) {
  const TerminalSize size;
  const auto state = look(target, 0, kNodesMax);
  if (!state) return complain(state.error(), exit_of(state.error().code));
  if (target.json()) return say_outcome(target, top_json(*state), "");
  const std::size_t rows =
      std::max(size.rows, state->nodes.size() + size.rows - top_rows(size.rows)) +
      (state->instances.empty() ? 0 : state->instances.size() + 2);
  for (const std::string& line : top_lines(*state, size.columns, rows, terminal_has_blocks())) {
    std::puts(line.c_str());
  }
  return Exit::Done;
}

Exit show(PosixTerminal& terminal, Watch& watch) {
  const bool blocks = terminal_has_blocks();
  while (true) {
    const TerminalSize size = terminal_size();
    if (!terminal.draw(top_lines(watch.state(), size.columns, size.rows, blocks))) {
      return Exit::Failed;
    }
    switch (terminal.wait(std::chrono::milliseconds(500))) {
      case PosixTerminal::Happened::Quit: return Exit::Done;
      case PosixTerminal::Happened::Up: watch.scroll(-1, top_rows(size.rows)); break;
      case PosixTerminal::Happened::Down: watch.scroll(1, top_rows(size.rows)); break;
      case PosixTerminal::Happened::Resized: watch.scroll(0, top_rows(terminal_size().rows)); break;
      case PosixTerminal::Happened::Nothing: break;
    }
  }
}

Exit top(const Target& target, bool one_frame) {
  if (one_frame || target.json() || !PosixTerminal::there()) return once(target);
  // Whoever cannot be asked at all is told so in a line, and not on a screen that goes away.
  auto first = look(target, 0, 0);
  if (!first) return complain(first.error(), exit_of(first.error().code));
  auto terminal = std::make_unique<PosixTerminal>();
  Watch watch(target, std::move(*first), top_rows(terminal_size().rows));
  const Exit exit = show(*terminal, watch);
  terminal.reset();
  // At once: the last look may take seconds yet, and nobody waits for what it sees.
  std::_Exit(static_cast<int>(exit));
}

}  // namespace

void add_top(CLI::App& app, Chosen& chosen) {
  const auto one_frame = std::make_shared<bool>(false);
  add_command(app, chosen, "top", "Show the load of all nodes, updated live",
              [one_frame](const Target& target) { return top(target, *one_frame); })
      ->add_flag("--once", *one_frame, "print one screen as plain text");
}

}  // namespace muster::agent
