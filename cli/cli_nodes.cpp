// `muster node` and `muster rebalance`: label, taint, cordon, drain and remove nodes, and move
// instances between them.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/node_admin.h"
#include "api/query.h"
#include "base/ids.h"
#include "base/json_text.h"
#include "base/model/rollout_commands.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_drain_wait.h"
#include "cli/cli_groups.h"
#include "cli/cli_plan.h"
#include "cli/cli_wait.h"

namespace muster::agent {
namespace {

struct NodeArguments {
  std::string name;
  std::string deadline = "1h";
  bool wait = false;
  bool dry = false;
  bool stop = false;
  std::string successor;
  std::vector<std::string> changes;
};

Exit maintain(const Target& target, const std::string& name, const std::string& verb,
              const std::string& body = "") {
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no node is called " + in_quotes(name)}, Exit::NotFound);
  }
  return say_results(target, AgentClient(target).post("/v1/nodes/" + name + "/" + verb, body));
}

// `verb` is "drain", "replace" or "remove".
Exit vacate(const Target& target, const NodeArguments& typed, const std::string& verb) {
  const auto deadline = parse_duration(typed.deadline);
  if (!deadline) {
    return complain({Code::InvalidArgument, "--deadline: " + deadline.error().text}, Exit::Usage);
  }
  nlohmann::json body{{"deadline", typed.deadline}};
  if (verb == "replace") body["by"] = typed.successor;
  DrainWait waiting(target, typed.name);
  if (typed.wait) waiting.record_workloads();
  const Exit done = maintain(target, typed.name, verb, write_json(body));
  if (done != Exit::Done || !typed.wait) return done;
  if (verb != "remove") return waiting.until_drained(*deadline);
  return wait_until(target, "/v1/nodes", [&](const nlohmann::json& all) -> std::optional<Exit> {
    for (const nlohmann::json& one : objects(all, "nodes")) {
      if (text(one, "name") != typed.name) continue;
      if (yes(one, "removed")) {
        waiting.report_removal_progress();
        return std::nullopt;
      }
      return complain({Code::Conflict, "the removal of " + typed.name + " was cancelled"},
                      Exit::Failed);
    }
    if (!target.json()) std::printf("%s is removed\n", typed.name.c_str());
    return Exit::Done;
  });
}

// Whether `order` would change the labels or taints of `node`, an element of GET /v1/nodes.
Result<bool> would_mark(const nlohmann::json& node, const MarkNode& order) {
  for (const auto& [key, value] : order.labels) {
    if (text(field(node, "labels"), key.c_str()) != value) return true;
  }
  std::vector<Taint> present;
  for (const nlohmann::json& one : field(node, "taints")) {
    const auto read =
        parse_node_marks(order.node, {}, {one.is_string() ? one.get<std::string>() : ""});
    if (!read) return tl::unexpected(read.error());
    present.insert(present.end(), read->taints.begin(), read->taints.end());
  }
  const auto is_new = [&](const Taint& taint) { return std::ranges::count(present, taint) == 0; };
  const auto removes = [&](const Toleration& gone) {
    return std::ranges::any_of(present, [&](const Taint& taint) { return gone.covers(taint); });
  };
  return std::ranges::any_of(order.taints, is_new) || std::ranges::any_of(order.untaints, removes);
}

// `what` is "label" or "taint".
Exit mark_node(const Target& target, const NodeArguments& typed, const std::string& what) {
  if (!typed.dry)
    return maintain(target, typed.name, what + "s",
                    write_json(nlohmann::json{{"changes", typed.changes}}));
  std::string query = "node=" + percent_encoded(typed.name);
  for (const std::string& change : typed.changes)
    query += "&" + what + "%5B%5D=" + percent_encoded(change);
  return show_dry_run(target, query, [&](const nlohmann::json& /*forecast*/) -> Result<bool> {
    const auto order = what == "label" ? parse_node_marks(typed.name, typed.changes, {})
                                       : parse_node_marks(typed.name, {}, typed.changes);
    if (!order) return tl::unexpected(order.error());
    const auto nodes = AgentClient(target).get("/v1/nodes");
    if (!nodes) return tl::unexpected(nodes.error());
    for (const nlohmann::json& node : objects(read_json(*nodes), "nodes")) {
      if (text(node, "name") == typed.name) return would_mark(node, *order);
    }
    return fail(Code::NotFound, "no node is called " + in_quotes(typed.name));
  });
}

Exit rebalance_nodes(const Target& target, const NodeArguments& typed) {
  if (typed.dry) {
    return show_dry_run(target, "rebalance", [](const nlohmann::json& forecast) {
      return !field(forecast, "steps").empty();
    });
  }
  const AgentClient client(target);
  const Exit done = say_results(
      target, typed.stop ? client.remove("/v1/rebalance") : client.post("/v1/rebalance", ""));
  if (done != Exit::Done || !typed.wait) return done;
  if (!target.json())
    std::puts("waiting until the rebalance ends; `muster events --follow` shows each move");
  return wait_until(target, "/v1/rebalance",
                    [&](const nlohmann::json& body) -> std::optional<Exit> {
                      if (yes(body, "under_way")) return std::nullopt;
                      const std::string last = text(body, "last");
                      if (!yes(body, "balanced"))
                        return complain({Code::Conflict, last}, Exit::Failed);
                      if (!target.json()) std::puts(last.c_str());
                      return Exit::Done;
                    });
}

}  // namespace

void add_rebalance(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<NodeArguments>();
  CLI::App* command =
      add_command(app, chosen, "rebalance", "Move instances to emptier nodes, one at a time", typed,
                  rebalance_nodes);
  CLI::Option* dry =
      command->add_flag("--dry-run", typed->dry, "only show which instances would move");
  CLI::Option* stop =
      command->add_flag("--stop", typed->stop, "stop the running rebalance")->excludes(dry);
  command->add_flag("--wait", typed->wait, "wait until the rebalance ends")->excludes(dry, stop);
}

void add_nodes(CLI::App& app, Chosen& chosen) {
  CLI::App* node = add_group(app, "node", "Label, drain, replace and remove nodes");
  const auto typed = std::make_shared<NodeArguments>();
  const auto named = [&](CLI::App* command) {
    command->add_option("name", typed->name, "the node")->type_name(kNodeName)->required();
    return command;
  };
  const auto vacating = [&](const char* verb, const char* what, const char* until) {
    CLI::App* command =
        named(add_command(*node, chosen, verb, what, [typed, verb](const Target& target) {
          return vacate(target, *typed, verb);
        }));
    command->add_option("--deadline", typed->deadline, "stop instances that remain after this time")
        ->type_name("DURATION")
        ->capture_default_str();
    command->add_flag("--wait", typed->wait, until);
    return command;
  };
  const auto marking = [&](const char* verb, const char* what, const char* how) {
    CLI::App* command =
        named(add_command(*node, chosen, verb, what, [typed, verb](const Target& target) {
          return mark_node(target, *typed, verb);
        }));
    command->add_option("changes", typed->changes, how)->type_name("CHANGE")->required();
    command->add_flag("--dry-run", typed->dry, "only show which instances would move");
  };
  marking("label", "Set or remove labels; they override those in the node's file",
          "KEY=VALUE, or KEY- to remove a label");
  marking("taint", "Keep workloads off a node unless they tolerate the taint",
          "KEY[=VALUE]:NoSchedule or :NoExecute, or KEY- to remove a taint");
  vacating("drain", "Move all instances off a node, and place no new ones there",
           "wait until its instances are ready on other nodes");
  vacating("replace", "Move a node's labels, taints and instances to another node",
           "wait until its instances are ready on other nodes")
      ->add_option("new", typed->successor, "the node that takes its place")
      ->type_name(kNodeName)
      ->required();
  vacating("remove", "Drain a node, stop its agent, revoke it and forget it",
           "wait until the node is removed");
  named(add_command(
      *node, chosen, "cordon", "Place no new instances on a node; running ones stay",
      [typed](const Target& target) { return maintain(target, typed->name, "cordon"); }));
  named(add_command(
      *node, chosen, "uncordon", "End a drain or cordon",
      [typed](const Target& target) { return maintain(target, typed->name, "uncordon"); }));
  named(add_command(*node, chosen, "forget", "Delete the record of a node that is gone for good",
                    [typed](const Target& target) {
                      return say_field(
                          target,
                          AgentClient(target).remove("/v1/nodes/" + percent_encoded(typed->name)),
                          "result");
                    }));
}

}  // namespace muster::agent
