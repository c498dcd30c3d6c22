// `muster config`: manages config sets, the versioned groups of files that the masters store.
#include "cli/cli_config.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_output.h"
#include "cli/cli_series.h"
#include "cli/cli_wait.h"
#include "cli/dtl_lines.h"
#include "cli/posix_file_tree.h"
#include "cli/text_table.h"
#include "configuration/template_scan.h"
#include "workloads/spec/files_validation.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct SetArguments {
  std::string name;
  std::vector<std::string> paths;
  std::string file;
  std::string comment;
  std::string canary;
  std::optional<std::uint64_t> version;
  std::optional<std::uint64_t> other;
  std::optional<std::uint64_t> expected;
  bool prune = false;
  bool wait = false;
  std::string timeout = "10m";
};

std::string set_path(const SetArguments& from) {
  return "/v1/config/" + percent_encoded(from.name);
}

std::string or_dash(std::string text) { return text.empty() ? "-" : std::move(text); }

// Adds a note for each file with invalid template syntax. The file is still stored, because its
// braces may be meant for another program.
void note_flawed_templates(FileTree& tree) {
  for (const PutFile& file : tree.files) {
    const configuration::Scan scan = configuration::scan_template(file.bytes);
    if (!scan.is_template || scan.names.flaw.empty()) continue;
    tree.notes.push_back(file.name + ":" + scan.names.flaw +
                         "; a workload can use it as config, but not as template");
  }
}

std::string put_body(const SetArguments& from, const std::vector<PutFile>& files, bool with_modes) {
  json body{{"comment", from.comment}, {"canary", from.canary}};
  for (const PutFile& file : files) {
    json& one = body["files"].emplace_back(
        json{{"name", file.name}, {"content_base64", base64(file.bytes)}});
    if (with_modes && file.mode != 0) one["mode"] = workloads::mode_text(file.mode);
  }
  return write_json(body);
}

Exit put_files(const Target& target, const SetArguments& from) {
  const bool is_own = is_builtin_set(from.name);
  auto tree = read_paths(from.paths, !is_own);
  if (!tree) return complain(tree.error(), Exit::BadConfiguration);
  if (!is_own) note_flawed_templates(*tree);
  for (const std::string& note : tree->notes)
    complain({Code::Conflict, "note: " + note}, Exit::Done);
  AgentClient::Headers headers;
  if (from.expected == 0U) headers = {{"If-None-Match", "*"}};
  if (from.expected > 0U) headers = {{"If-Match", '"' + std::to_string(*from.expected) + '"'}};
  const std::string path = set_path(from) + (from.prune ? "?prune" : "");
  const auto put = AgentClient(target).put(path, put_body(from, tree->files, !is_own), headers);
  const bool in_file = !put && put.error().code == Code::InvalidArgument;
  return in_file ? complain(put.error(), Exit::BadConfiguration) : say_field(target, put, "result");
}

Result<json> fetch_version(const Target& target, const SetArguments& from,
                           std::optional<std::uint64_t> version) {
  return AgentClient(target)
      .get(set_path(from) + (version ? "?version=" + std::to_string(*version) : ""))
      .map([](const std::string& answer) { return read_json(answer); });
}

Exit get_files(const Target& target, const SetArguments& from) {
  Result<json> set = fetch_version(target, from, from.version);
  if (!set) return complain(set.error(), exit_of(set.error().code));
  const auto files = contents_in(*set);
  if (!from.file.empty() && !files.contains(from.file)) {
    return complain({Code::NotFound, "set " + from.name + " has no file " + in_quotes(from.file)},
                    exit_of(Code::NotFound));
  }
  if (target.json()) {
    for (json& file : objects(*set, "files")) {
      if (text(file, "name") == from.file) (*set)["file"] = std::move(file);
    }
    return say_json(write_json(*set) + "\n");
  }
  for (const auto& [name, bytes] : files) {
    const bool several = from.file.empty() && files.size() > 1;
    if (several) std::printf("==> %s <==\n", shown(name).c_str());
    if (from.file.empty() || from.file == name) print_lines(bytes);
    if (several && !bytes.ends_with('\n')) std::puts("");
  }
  return Exit::Done;
}

std::string mode_changes(const json& earlier, const json& later) {
  const auto mode_of = [](const json& file) {
    return text(file, "mode").empty() ? "default" : text(file, "mode");
  };
  std::map<std::string, std::string> before;
  for (const json& file : objects(earlier, "files")) before[text(file, "name")] = mode_of(file);
  std::string lines;
  for (const json& file : objects(later, "files")) {
    const auto was = before.find(text(file, "name"));
    if (was != before.end() && was->second != mode_of(file))
      lines += "mode of " + was->first + ": " + was->second + " -> " + mode_of(file) + "\n";
  }
  return lines;
}

Exit compare_versions(const Target& target, const SetArguments& from) {
  const Result<json> later = fetch_version(target, from, from.other);
  const Result<json> earlier = later.and_then([&](const json& set) {
    const auto newest = static_cast<std::uint64_t>(number(set, "version"));
    return from.version || newest > 1
               ? fetch_version(target, from, from.version.value_or(newest - 1))
               : Result<json>(json::object());
  });
  if (!earlier) return complain(earlier.error(), exit_of(earlier.error().code));
  std::map<std::string, std::pair<std::string, std::string>> files;
  for (auto& [name, bytes] : contents_in(*earlier)) files[name].first = std::move(bytes);
  for (auto& [name, bytes] : contents_in(*later)) files[name].second = std::move(bytes);
  // The alerting configuration arrives as one line of JSON, so it is indented for the diff.
  const auto lines = [&](const std::string& bytes) {
    return from.name == kAlertsSet && !bytes.empty() ? write_ascii_json(read_json(bytes), 2) + "\n"
                                                     : bytes;
  };
  std::string all;
  for (const auto& [name, both] : files) {
    all += unified_difference(std::to_string(number(*earlier, "version")) + "/" + name,
                              lines(both.first), digits(*later, "version") + "/" + name,
                              lines(both.second));
  }
  all += mode_changes(*earlier, *later);
  if (target.json()) return say_json(write_json({{"difference", all}}) + "\n");
  print_lines(all);
  return Exit::Done;
}

std::string rollout_text(const json& rollout) {
  const std::string stage = text(rollout, "stage");
  const std::string good = number(rollout, "good_version") == 0
                               ? "no version"
                               : "version " + digits(rollout, "good_version");
  const std::string out = "agents: version " + digits(rollout, "version");
  if (stage == "done" || stage.empty()) return "";
  if (stage == "reverted")
    return out + " was rolled back, all use " + good + ": " + text(rollout, "why") + "\n";
  const std::string nodes = words_in(rollout, "nodes");
  const std::string where = stage == "all"  ? "all nodes"
                            : nodes.empty() ? "no node yet"
                                            : nodes + "; the others use " + good;
  return out + (yes(rollout, "paused") ? " is PAUSED, and tried on " : " is tried on ") + where +
         "\n";
}

Exit wait_for_agents(const Target& target, Duration timeout) {
  const auto end = std::chrono::steady_clock::now() + timeout;
  std::string last_line;
  return wait_until(target, "/v1/config", [&](const json& body) -> std::optional<Exit> {
    for (const json& set : objects(body, "sets")) {
      const std::string line = rollout_text(field(set, "rollout"));
      if (line.empty()) continue;
      const std::string progress = line.substr(0, line.size() - 1);
      if (text(field(set, "rollout"), "stage") == "reverted")
        return complain({Code::Conflict, progress}, Exit::Failed);
      if (std::chrono::steady_clock::now() >= end)
        return complain({Code::Timeout, "not finished after " + duration_text(timeout) +
                                            ", still in progress:\n" + progress},
                        Exit::Failed);
      if (std::exchange(last_line, line) != line && !target.json())
        std::fputs(line.c_str(), stdout);
      return std::nullopt;
    }
    return Exit::Done;
  });
}

Exit store_version(const Target& target, const SetArguments& from,
                   const std::function<Exit()>& put) {
  if (!from.wait) return put();
  const auto timeout = parse_duration(from.timeout);
  if (from.name != kAgentsSet || !timeout)
    return put_and_wait(target, {set_path(from) + "/versions"}, from.timeout, put);
  const Exit done = put();
  return done == Exit::Done ? wait_for_agents(target, *timeout) : done;
}

Exit put_set_files(const Target& target, const SetArguments& from) {
  return store_version(target, from, [&] { return put_files(target, from); });
}

Exit list_sets(const Target& target, const SetArguments& /*from*/) {
  return show(target, "/v1/config", [](const json& body) {
    TextTable table({"NAME", "VERSION", "FILES", "PUT AT", "USED BY", "COMMENT"});
    std::string rollouts;
    for (const json& set : objects(body, "sets")) {
      table.add({text(set, "name"), digits(set, "version"),
                 std::to_string(field(set, "files").size()), moment(set, "at"),
                 or_dash(words_in(set, "used_by")), or_dash(text(set, "comment"))});
      rollouts += rollout_text(field(set, "rollout"));
    }
    return stale_line(body) + table.text() + rollouts;
  });
}

Exit list_versions(const Target& target, const SetArguments& from) {
  return show(target, set_path(from) + "/versions", [](const json& body) {
    TextTable table({"VERSION", "PUT AT", "BY", "CHANGED", "USED BY", "COMMENT"});
    std::map<std::string, std::string> before;
    for (const json& version : objects(body, "versions")) {
      std::map<std::string, std::string> files;
      std::string changed;
      for (const json& file : objects(version, "files")) {
        const std::string name = text(file, "name");
        files[name] = text(file, "sha256") + text(file, "mode");
        if (files[name].empty() || before[name] != files[name])
          changed += (changed.empty() ? "" : ", ") + name;
      }
      for (const auto& [name, content] : before) {
        if (!files.contains(name)) changed += (changed.empty() ? "" : ", ") + name + " (removed)";
      }
      before = std::move(files);
      table.add({digits(version, "version"), moment(version, "at"), or_dash(text(version, "by")),
                 or_dash(changed), or_dash(words_in(version, "used_by")),
                 or_dash(text(version, "comment"))});
    }
    return stale_line(body) + table.text();
  });
}

Exit revert_files(const Target& target, const SetArguments& from) {
  const json body{
      {"version", from.version.value_or(0)}, {"comment", from.comment}, {"canary", from.canary}};
  return store_version(target, from, [&] {
    return say_field(target, AgentClient(target).post(set_path(from) + "/revert", write_json(body)),
                     "result");
  });
}

Exit delete_files(const Target& target, const SetArguments& from) {
  return say_field(target, AgentClient(target).remove(set_path(from)), "result");
}

Exit show_settings(const Target& target, const SetArguments& from) {
  const auto answer = agent_of(target, from.name).and_then([](const Meant& meant) {
    return ask_agent(meant, "/v1/settings");
  });
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  if (target.json()) return say_json(*answer);
  const json body = read_json(*answer);
  const json& last = field(body, "last");
  std::string out =
      text(body, "node") + " uses " +
      (number(body, "version") == 0 ? "no version" : "version " + digits(body, "version")) +
      " of agents";
  if (text(last, "verdict") == "trying") out += ", on probation";
  if (text(last, "verdict") == "failed")
    out += "; not version " + digits(last, "version") + ": it " + text(last, "why");
  TextTable table({"KEY", "FROM", "VALUE"});
  for (const json& one : objects(body, "settings"))
    table.add({text(one, "key"), text(one, "from"), or_dash(text(one, "value"))});
  std::fputs((out + "\n" + table.text()).c_str(), stdout);
  return Exit::Done;
}

}  // namespace

std::map<std::string, std::string> contents_in(const json& object) {
  std::map<std::string, std::string> files;
  for (const json& file : objects(object, "files")) {
    files[text(file, "name")] = from_base64(text(file, "content_base64")).value_or("");
  }
  return files;
}

void add_rollout_wait(CLI::App& put, bool& wait, std::string& timeout) {
  CLI::Option* waits = put.add_flag(
      "--wait", wait, "wait until the change is rolled out; fail if it is rolled back");
  put.add_option("--timeout", timeout, "how long --wait waits")
      ->type_name("DURATION")
      ->capture_default_str()
      ->needs(waits);
}

void add_config(CLI::App& app, Chosen& chosen) {
  CLI::App& config =
      *add_group(app, "config", "Manage config sets: versioned files for workloads and agents");
  const auto from = std::make_shared<SetArguments>();
  const auto of_set = [&](const char* name, const char* what,
                          Exit (*run)(const Target&, const SetArguments&)) {
    CLI::App* command = add_command(config, chosen, name, what, from, run);
    command->add_option("name", from->name, "the config set")->type_name("SET")->required();
    return command;
  };
  const auto with_remarks = [&](CLI::App* command) {
    command->add_option("--comment", from->comment, "reason, kept in the history")
        ->type_name("TEXT");
    command
        ->add_option("--canary", from->canary,
                     "for the set agents: the node that gets the version first")
        ->type_name(kNodeName);
    return command;
  };
  CLI::App* command = with_remarks(
      of_set("put", "Store these files as the new version of a config set", put_set_files));
  add_rollout_wait(*command, from->wait, from->timeout);
  command->add_option("path", from->paths, "a file, a directory, NAME=FILE or NAME=DIRECTORY")
      ->type_name("FILE")
      ->required();
  command
      ->add_option("--if-version", from->expected,
                   "only if this is the current version; 0: only if the set is new")
      ->type_name("N");
  command->add_flag("--prune", from->prune,
                    "confirm that the set loses the files that are not named");
  command = of_set("get", "Print the files of a config set, or one file", get_files);
  command->add_option("file", from->file, "the file's name in the config set");
  command->add_option("--at", from->version, "read this version instead of the newest")
      ->type_name("VERSION");
  add_watch(
      *add_command(config, chosen, "list",
                   "List config sets, and the rollout state of the set agents", from, list_sets),
      chosen);
  add_watch(*of_set("history", "List the kept versions", list_versions), chosen);
  command = of_set("diff", "Compare two versions", compare_versions);
  command->add_option("from", from->version, "default: the previous version")->type_name("VERSION");
  command->add_option("to", from->other, "default: the newest version")->type_name("VERSION");
  command = with_remarks(
      of_set("revert", "Roll back: store an earlier version as the newest", revert_files));
  add_rollout_wait(*command, from->wait, from->timeout);
  command->add_option("version", from->version, "default: the previous version")
      ->type_name("VERSION");
  of_set("delete", "Delete an unused config set", delete_files);
  add_render(config, chosen);
  add_command(config, chosen, "agent", "Show a node's settings and the source of each", from,
              show_settings)
      ->add_option("node", from->name, "")
      ->type_name(kNodeName)
      ->required();
  for (const auto& [name, what] :
       {std::pair("pause", "Pause the rollout of the set agents"),
        std::pair("resume", "Resume the rollout of the set agents"),
        std::pair("promote", "Advance the rollout of the set agents to its next step")}) {
    add_command(config, chosen, name, what,
                [path = std::string("/v1/config/agents/") + name](const Target& target) {
                  return say_field(target, AgentClient(target).post(path, ""), "result");
                });
  }
}

}  // namespace muster::agent
