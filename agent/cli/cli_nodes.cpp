// muster node: what is done with one node that the masters know.
#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/api/query.h"
#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_groups.h"
#include "agent/cli/cli_wait.h"
#include "base/ids.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

struct NodeArguments {
  std::string name;
  std::string deadline = "1h";
  bool wait = false;
};

Exit maintain(const Target& target, const std::string& name, const std::string& verb,
              const std::string& body = "") {
  if (!valid_name(name)) {
    return complain({Code::NotFound, "no node is called " + in_quotes(name)}, Exit::NotFound);
  }
  return say_results(target, AgentClient(target).post("/v1/nodes/" + name + "/" + verb, body));
}

Exit drain(const Target& target, const NodeArguments& typed) {
  const auto deadline = parse_duration(typed.deadline);
  if (!deadline) {
    return complain({Code::InvalidArgument, "--deadline: " + deadline.error().text}, Exit::Usage);
  }
  DrainWait waiting(target, typed.name);
  if (typed.wait) waiting.note_workloads();
  const Exit done = maintain(target, typed.name, "drain",
                             write_json(nlohmann::json{{"deadline", typed.deadline}}));
  return done == Exit::Done && typed.wait ? waiting.until_drained(*deadline) : done;
}

}  // namespace

void add_nodes(CLI::App& app, Chosen& chosen) {
  CLI::App* node = add_group(app, "node", "what the masters know of a node, and its maintenance");
  const auto typed = std::make_shared<NodeArguments>();
  const auto named = [&](CLI::App* word) {
    word->add_option("name", typed->name, "the node")->type_name(kNodeName)->required();
    return word;
  };
  CLI::App* drains =
      named(add_word(*node, chosen, "drain", "move its work elsewhere, and place nothing new there",
                     typed, drain));
  drains->add_option("--deadline", typed->deadline, "what is still there by then is stopped")
      ->type_name("DURATION")
      ->capture_default_str();
  drains->add_flag("--wait", typed->wait, "until its work is ready elsewhere");
  named(
      add_word(*node, chosen, "cordon", "place nothing new there; what runs there stays",
               [typed](const Target& target) { return maintain(target, typed->name, "cordon"); }));
  named(add_word(
      *node, chosen, "uncordon", "end a drain or a cordon: it takes workloads again",
      [typed](const Target& target) { return maintain(target, typed->name, "uncordon"); }));
  named(add_word(*node, chosen, "forget", "take a machine that is gone for good off the record",
                 [typed](const Target& target) {
                   return say_field(
                       target,
                       AgentClient(target).remove("/v1/nodes/" + percent_encoded(typed->name)),
                       "result");
                 }));
}

}  // namespace muster::agent
