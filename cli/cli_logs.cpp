// muster logs: what a workload's copies have printed, and print.
#include "cli/cli_logs.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/logs.h"
#include "api/query.h"
#include "base/base64.h"
#include "base/ids.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_log_sources.h"
#include "cli/cli_output.h"
#include "cli/cli_series.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kFollowEvery = std::chrono::milliseconds(300);
constexpr auto kLookEvery = std::chrono::seconds(1);        // which copies there are
constexpr auto kFollowPatience = std::chrono::seconds(30);  // as long as nobody answers
constexpr std::size_t kAskedAtOnce = 32;
constexpr std::int64_t kLinesUsual = 100;
constexpr std::int64_t kAllLines = -1;

struct LogArguments {
  std::string what;
  std::optional<std::int64_t> lines;  // kAllLines: all that is kept
  std::string since;
  bool follow = false;
};

struct Copy {
  InstanceId instance = 0;
  std::string workload;
  std::string node;
  bool lost = false;
  bool over = false;  // it has ended and is not started again
};

std::vector<Copy> copies_in(const std::vector<json>& workloads) {
  std::vector<Copy> copies;
  for (const json& workload : workloads) {
    for (const json& one : objects(workload, "instances")) {
      const json& id = field(one, "instance");
      copies.push_back({id.is_number_unsigned() ? id.get<InstanceId>() : 0,
                        raw_text(workload, "name"), raw_text(one, "node"), yes(one, "lost"),
                        raw_text(one, "phase") == "done"});
    }
  }
  return copies;
}

std::optional<InstanceId> instance_of(const std::string& text) {
  InstanceId id = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, id);
  if (error != std::errc() || stopped != end || id == 0) return std::nullopt;
  return id;
}

// The copies of the workload `what`; else the instance of this number.
std::vector<Copy> wanted_copies(const std::vector<Copy>& all, const std::string& what) {
  std::vector<Copy> wanted;
  for (const Copy& copy : all) {
    if (copy.workload == what && !copy.lost) wanted.push_back(copy);
  }
  if (!wanted.empty()) return wanted;
  const auto id = instance_of(what);
  for (const Copy& copy : all) {
    if (id && copy.instance == *id) return {copy};
  }
  return {};
}

// Nothing of it prints any more, and nothing will: it was stopped, or all its copies are over.
bool is_over(const std::vector<json>& workloads, const std::string& what) {
  const std::vector<Copy> copies = wanted_copies(copies_in(workloads), what);
  const bool all = std::all_of(copies.begin(), copies.end(), [](const Copy& c) { return c.over; });
  for (const json& workload : workloads) {
    if (raw_text(workload, "name") != what) continue;
    const bool runs = yes(workload, "job") && !copies.empty();
    return (number(workload, "wanted") == 0 && !runs) || (all && !copies.empty());
  }
  return all;
}

Meant meant_node(const Target& target, const std::string& name, const LogNode& node) {
  return {name, target.at(node.address), node.state, target};
}

// What the masters have forgotten: of each node the last copy of `what` whose output is still
// there. `unread` gets the living nodes that cannot say, and why.
std::vector<Copy> ended_copies(const Target& target, const LogNodes& nodes, const std::string& what,
                               std::map<std::string, Error>& unread) {
  const auto id = instance_of(what);
  const auto ask = [&](const std::string& name,
                       const LogNode& node) -> Result<std::optional<Copy>> {
    const auto answer = ask_agent(meant_node(target, name, node), "/v1/logs");
    if (!answer) return tl::unexpected<Error>(answer.error());
    std::optional<Copy> last;
    for (const json& log : objects(read_json(*answer), "logs")) {
      const Copy copy{static_cast<InstanceId>(number(log, "instance")), raw_text(log, "workload"),
                      name, false, true};
      const bool meant = copy.workload == what || (id && copy.instance == *id);
      if (meant && (!last || copy.instance > last->instance)) last = copy;
    }
    return last;
  };
  std::map<std::string, std::future<Result<std::optional<Copy>>>> asked;
  std::vector<Copy> found;
  const auto collect = [&] {
    for (auto& [name, one] : asked) {
      const auto copy = one.get();
      if (!copy) unread.emplace(name, copy.error());
      if (copy && *copy) found.push_back(**copy);
    }
    asked.clear();
  };
  for (const auto& [name, node] : nodes) {
    if (node.state != "alive") continue;
    asked[name] = std::async(std::launch::async, ask, name, node);
    if (asked.size() == kAskedAtOnce) collect();
  }
  collect();
  return found;
}

Exit name_unread(const std::map<std::string, Error>& unread) {
  for (const auto& [node, why] : unread)
    complain({why.code, "output on " + node + " is missing: " + why.text}, Exit::Unavailable);
  return unread.empty() ? Exit::Done : Exit::Unavailable;
}

Result<Meant> agent_of(const Target& target, const Copy& copy, const LogNodes& nodes) {
  const auto node = nodes.find(copy.node);
  if (node != nodes.end()) return meant_node(target, node->first, node->second);
  return fail(Code::NotFound, "node " + in_quotes(copy.node) + " of instance " +
                                  std::to_string(copy.instance) + " is not known");
}

std::string path_of(const Copy& copy, const LogArguments& from) {
  const std::string path = "/v1/logs/" + std::to_string(copy.instance);
  const auto most = static_cast<std::int64_t>(kLogLinesMax);
  std::int64_t lines = from.lines.value_or(from.since.empty() ? kLinesUsual : most);
  if (lines == kAllLines && from.since.empty()) {
    return path + "?after=" + std::string(kLogBeginning);
  }
  if (lines == kAllLines) lines = most;
  return path + "?lines=" + std::to_string(lines) +
         (from.since.empty() ? "" : "&since=" + percent_encoded(from.since));
}

struct Piece {
  std::string text;
  std::string position;
  bool skipped = false;
};

// `path`: of path_of(), or one that goes on from a position.
Result<Piece> read_piece(const Meant& agent, const Copy& copy, const std::string& path) {
  const auto answer = ask_agent(agent, path + "&json");
  if (!answer) {
    if (answer.error().code != Code::InvalidArgument) return tl::unexpected(answer.error());
    return fail(Code::Conflict, "the agent of " + copy.node +
                                    " cannot say where an output goes on: is it older than this "
                                    "muster? (" +
                                    answer.error().text + ")");
  }
  const json piece = read_json(*answer);
  auto printed = from_base64(raw_text(piece, "text_base64"));
  if (!printed) return fail(Code::Internal, "the answer to " + path + " holds no output");
  return Piece{std::move(*printed), raw_text(piece, "position"), yes(piece, "skipped")};
}

std::string path_after(const Copy& copy, const std::string& position) {
  return "/v1/logs/" + std::to_string(copy.instance) + "?after=" + percent_encoded(position);
}

Result<std::string> read_once(const Meant& agent, const Copy& copy, const LogArguments& from) {
  if (from.lines != kAllLines || !from.since.empty()) return ask_agent(agent, path_of(copy, from));
  std::string all;
  std::string path = path_of(copy, from);
  for (std::size_t before = 0;;) {
    const auto piece = read_piece(agent, copy, path);
    if (!piece) return tl::unexpected<Error>(piece.error());
    all += piece->text;
    // A piece that is smaller than the one before it ended at the end, which may move on for ever.
    if (piece->text.empty() || piece->text.size() < before) return all;
    before = piece->text.size();
    path = path_after(copy, piece->position);
  }
}

// An answer that has reached its size limit lacks a part of one line.
bool is_full_answer(std::string_view log) {
  return log.size() > kLogBytesMax / 16 * 15 ||
         std::cmp_greater_equal(std::ranges::count(log, '\n'), kLogLinesMax);
}

json log_json(const Copy& copy, const std::string& printed) {
  return {{"instance", copy.instance},
          {"workload", copy.workload},
          {"node", copy.node},
          {"text", printed}};
}
std::string dumped(const json& body) { return write_json(body) + "\n"; }

void print_title(const Copy& copy) {
  std::printf("==> %s instance %llu on %s <==\n", shown(copy.workload).c_str(),
              static_cast<unsigned long long>(copy.instance), shown(copy.node).c_str());
}

// If JSON is wanted, it appends to `logs` and prints nothing.
Exit print_once(const Target& target, const LogArguments& from, const std::vector<Copy>& copies,
                const LogNodes& nodes, json& logs) {
  Exit exit = Exit::Done;
  for (const Copy& copy : copies) {
    const auto agent = agent_of(target, copy, nodes);
    const auto log = agent ? read_once(*agent, copy, from)
                           : Result<std::string>(tl::unexpected<Error>(agent.error()));
    if (!log) {
      exit =
          complain({log.error().code, "output of instance " + std::to_string(copy.instance) +
                                          " on " + copy.node + " is missing: " + log.error().text},
                   exit_of(log.error().code));
      continue;
    }
    if (!from.since.empty() && is_full_answer(*log)) {
      complain({Code::Exhausted, "note: this may be only the end of that period for instance " +
                                     std::to_string(copy.instance) +
                                     "; `--tail all` without `--since` prints all output"},
               Exit::Done);
    }
    if (target.json()) {
      logs.push_back(log_json(copy, *log));
      continue;
    }
    if (copies.size() > 1) print_title(copy);
    print_lines(*log);
  }
  return exit;
}

// Prints what the copies of a workload print, also those that replace others, until all are over.
class Follower {
 public:
  Follower(const Target& target, const LogArguments& from) : target_(target), from_(from) {}

  // `over_with_these`: no copy will follow these.
  Exit run(std::vector<Copy> copies, LogNodes nodes, bool over_with_these) {
    nodes_ = std::move(nodes);
    over_ = over_with_these;
    take(std::move(copies), from_);
    while (true) {
      bool over = over_;
      for (auto& [id, source] : sources_) {
        if (source.ended) continue;
        const Status read = look(source);
        if (!read && read.error().code != Code::Unavailable && read.error().code != Code::Unknown &&
            read.error().code != Code::NotFound) {
          return complain(read.error(), exit_of(read.error().code));
        }
        // What it printed last was there when it was known to be over.
        source.ended = source.copy.over && source.read_since_over++ > 0;
        over = over && source.ended;
      }
      if (std::fflush(stdout) != 0) return Exit::Failed;  // nobody reads any more
      if (over) return Exit::Done;
      std::this_thread::sleep_for(kFollowEvery);
      if (const auto exit = look_for_copies()) return *exit;
    }
  }

 private:
  struct Source {
    Copy copy;
    std::string path;  // of the first read
    std::string position;
    std::string rest;  // a line that is not whole yet, while others print too
    int read_since_over = 0;
    bool ended = false;
  };

  // Copies that are not known yet are shown from `first` on; the others may be over now.
  void take(std::vector<Copy> copies, const LogArguments& first) {
    for (auto& [id, source] : sources_) source.copy.over = true;
    for (const Copy& copy : copies) {
      auto& source = sources_[copy.instance];
      if (source.path.empty()) source.path = path_of(copy, first);
      source.copy = copy;
      if (!copy.over) source.read_since_over = 0;
      source.ended = source.ended && copy.over;
    }
  }

  std::optional<Exit> look_for_copies() {
    const auto now = Clock::now();
    if (now - looked_ < kLookEvery) return std::nullopt;
    const auto workloads = log_workloads(target_);
    const auto nodes = workloads ? log_nodes(target_) : Result<LogNodes>(nodes_);
    if (!workloads || !nodes) {
      const Error& error = workloads ? nodes.error() : workloads.error();
      const bool may_pass = exit_of(error.code) == Exit::Unavailable;
      if (may_pass && now - looked_ < kFollowPatience) return std::nullopt;
      return complain(error, exit_of(error.code));
    }
    looked_ = now;
    nodes_ = *nodes;
    over_ = is_over(*workloads, from_.what);
    LogArguments whole;
    whole.lines = kAllLines;
    take(wanted_copies(copies_in(*workloads), from_.what), whole);
    return std::nullopt;
  }

  Status look(Source& source) {
    const auto agent = agent_of(target_, source.copy, nodes_);
    if (!agent) return tl::unexpected<Error>(agent.error());
    const auto piece = read_piece(
        *agent, source.copy,
        source.position.empty() ? source.path : path_after(source.copy, source.position));
    if (!piece) return tl::unexpected<Error>(piece.error());
    if (piece->skipped) {
      complain({Code::Exhausted, "some of what instance " + std::to_string(source.copy.instance) +
                                     " printed here was removed before it could be read: see "
                                     "logs.max_bytes"},
               Exit::Done);
    }
    source.position = piece->position;
    print(source, piece->text);
    return {};
  }

  void print(Source& source, const std::string& piece) {
    if (target_.json()) {
      if (!piece.empty()) say_json(dumped(log_json(source.copy, piece)));
      return;
    }
    if (sources_.size() == 1) return writer_.print(piece);
    source.rest += piece;
    const std::size_t end = source.copy.over ? source.rest.size() : source.rest.rfind('\n') + 1;
    if (end == 0) return;
    if (last_ != source.copy.instance) print_title(source.copy);
    last_ = source.copy.instance;
    writer_.print(std::string_view(source.rest).substr(0, end));
    source.rest.erase(0, end);
  }

  const Target& target_;
  const LogArguments& from_;
  LogNodes nodes_;
  std::map<InstanceId, Source> sources_;
  PieceWriter writer_;
  InstanceId last_ = 0;  // whose output was printed last
  bool over_ = false;
  Clock::time_point looked_ = Clock::now();
};

Error no_output(const Target& target, const std::string& what) {
  if (!target.own_node.empty()) {
    return {Code::NotFound, target.own_node + " has no output of " + in_quotes(what) +
                                "; other nodes need a token and a quorum"};
  }
  return {Code::NotFound, "no workload and no instance is called " + in_quotes(what) +
                              ", or nothing of it runs: see \"muster workloads\""};
}

Exit show_logs(const Target& target, const LogArguments& from) {
  if (!from.since.empty()) {
    if (const auto ago = parse_duration(from.since); !ago) {
      return complain({Code::InvalidArgument, "--since: " + ago.error().text}, Exit::Usage);
    }
  }
  const auto workloads = log_workloads(target);
  if (!workloads) return complain(workloads.error(), exit_of(workloads.error().code));
  const auto nodes = log_nodes(target);
  if (!nodes) return complain(nodes.error(), exit_of(nodes.error().code));
  std::vector<Copy> copies = wanted_copies(copies_in(*workloads), from.what);
  const bool over = is_over(*workloads, from.what);
  std::map<std::string, Error> unread;
  if (copies.empty()) copies = ended_copies(target, *nodes, from.what, unread);
  for (const Copy& one : copies_in(*workloads)) {
    if (copies.empty() && one.lost && one.workload == from.what)
      unread.try_emplace(one.node, Error{Code::Unavailable, "the node has failed"});
  }
  const Exit missing = name_unread(unread);
  if (copies.empty() && missing != Exit::Done && !from.follow) return missing;
  const bool known = std::any_of(workloads->begin(), workloads->end(), [&](const json& workload) {
    return raw_text(workload, "name") == from.what;
  });
  if (copies.empty() && known && !from.follow) {
    return complain(
        {Code::NotFound, "no instance of " + from.what +
                             " runs, and none left any output: see \"muster workloads " +
                             from.what + "\""},
        Exit::NotFound);
  }
  if (copies.empty() && !known) return complain(no_output(target, from.what), Exit::NotFound);
  if (!target.own_node.empty())
    std::fprintf(stderr,
                 "muster: only the output on %s is shown; other nodes need a token and a quorum\n",
                 target.own_node.c_str());
  if (from.follow) return Follower(target, from).run(std::move(copies), *nodes, over);
  json logs = json::array();
  const Exit printed = print_once(target, from, copies, *nodes, logs);
  say_outcome(target, {{"logs", std::move(logs)}}, "");
  return std::max(printed, missing);
}

}  // namespace

Exit print_output_of(const Target& target, const std::string& workload, std::size_t runs_on,
                     json& logs) {
  LogArguments all;
  all.what = workload;
  all.lines = kAllLines;
  const auto nodes = log_nodes(target);
  if (!nodes) return complain(nodes.error(), exit_of(nodes.error().code));
  std::map<std::string, Error> unread;
  const std::vector<Copy> copies = ended_copies(target, *nodes, workload, unread);
  const Exit printed = print_once(target, all, copies, *nodes, logs);
  if (copies.size() >= runs_on) return printed;
  for (const auto& [name, node] : *nodes) {
    if (node.state != "alive")
      unread.emplace(name, Error{Code::Unavailable, "it is " + node.state});
  }
  return std::max(printed, name_unread(unread));
}

void add_logs(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<LogArguments>();
  CLI::App* logs =
      add_command(app, chosen, "logs", "Print the output of a workload's instances",
                  [from](const Target& target) { return show_logs(for_own_agent(target), *from); });
  logs->add_option("workload-or-instance", from->what, "a workload or an instance")
      ->type_name(kWorkloadName)
      ->required();
  logs->add_flag("-f,--follow", from->follow,
                 "keep printing new output, also of replacement instances");
  logs->add_option("-n,--lines,--tail", from->lines, "number of lines per instance, or all")
      ->check(CLI::Range(kAllLines, static_cast<std::int64_t>(kLogLinesMax)))
      ->transform([](const std::string& given) {
        return given == "all" ? std::to_string(kAllLines) : given;
      })
      ->default_str(std::to_string(kLinesUsual));
  logs->add_option("--since", from->since, "only output newer than this, such as 5m")
      ->type_name("DURATION");
}

}  // namespace muster::agent
