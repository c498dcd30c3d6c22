// `muster unmanage`, `manage`, `brake`, `acknowledge` and `group`: the commands with which an
// operator overrides the coordinator.
#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/ids.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct MaintenanceArguments {
  std::string name;
  std::string node;
  std::string comment;
};

// `what` is "workload" or "node".
Exit post_action(const Target& target, const std::string& what, const std::string& name,
                 const std::string& verb, const std::string& body = "") {
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no " + what + " is called " + in_quotes(name)},
                    Exit::NotFound);
  }
  return say_results(target,
                     AgentClient(target).post("/v1/" + what + "s/" + name + "/" + verb, body));
}

std::string brake_text(const json& body) {
  std::string out = stale_line(body);
  if (yes(body, "engaged")) {
    out += "ENGAGED for " + age(body, "since_ms") + ", since " + words_in(body, "nodes") +
           " failed: the work of failed nodes is not moved\n"
           "It lifts when they are back; \"muster brake release\" moves their work now.\n";
  } else {
    out += "not engaged\n";
  }
  const json& set = field(body, "settings");
  const auto limit = [&](const char* key, const std::string& unit) {
    return number(set, key) == 0 ? std::string("no limit") : digits(set, key) + unit;
  };
  out += "engages  " +
         (number(set, "brake_percent") >= 100
              ? std::string("never")
              : "when more than " + digits(set, "brake_percent") + " % of the nodes, and " +
                    digits(set, "brake_nodes") + " at least, fail within " +
                    text(set, "brake_within")) +
         "\n";
  out += "moves    " + limit("moves_per_minute", " a minute") + "\n";
  return out + "flaps    " +
         limit("flaps", " of a workload or a node within " + text(set, "flaps_within")) + "\n";
}

void add_brake(CLI::App& app, Chosen& chosen, const std::shared_ptr<MaintenanceArguments>& typed) {
  CLI::App* brake =
      add_command(app, chosen, "brake", "Show or release the mass-failure brake",
                  [](const Target& target) { return show(target, "/v1/brake", brake_text); });
  add_command(*brake, chosen, "release", "Release the brake and move the work of the failed nodes",
              [typed](const Target& target) {
                const std::string body = write_json(json{{"comment", typed->comment}});
                return say_results(target, AgentClient(target).post("/v1/brake/release", body));
              })
      ->add_option("--comment", typed->comment, "reason, kept in the event")
      ->type_name("TEXT");
}

}  // namespace

void add_maintenance(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<MaintenanceArguments>();
  const auto on_one = [&](CLI::App& to, const char* name, const char* help, const std::string& what,
                          const std::string& verb) {
    add_command(to, chosen, name, help,
                [typed, what, verb](const Target& target) {
                  return post_action(target, what, typed->name, verb);
                })
        ->add_option("name", typed->name, "the " + what)
        ->type_name(what == "node" ? kNodeName : kWorkloadName)
        ->required();
  };
  on_one(app, "unmanage", "Stop probing, restarting and moving a workload's instances", "workload",
         "unmanage");
  on_one(app, "manage", "Resume probing, restarting and moving a workload's instances", "workload",
         "manage");
  add_brake(app, chosen, typed);
  CLI::App* acknowledge = add_group(
      app, "acknowledge", "Clear recorded failures: resolve their alerts, reset the flap budget");
  on_one(*acknowledge, "workload", "Clear the failovers of a workload", "workload", "acknowledge");
  on_one(*acknowledge, "node", "Clear the failures of a node", "node", "acknowledge");
  CLI::App* group = add_group(app, "group", "Manage workloads with an active member and standbys");
  CLI::App* over = add_command(*group, chosen, "switch", "Switch over to the standby on a node",
                               [typed](const Target& target) {
                                 return post_action(target, "workload", typed->name, "switch",
                                                    write_json(json{{"node", typed->node}}));
                               });
  over->add_option("name", typed->name, "the workload")->type_name(kWorkloadName)->required();
  over->add_option("node", typed->node, "the node of the standby")
      ->type_name(kNodeName)
      ->required();
}

}  // namespace muster::agent
