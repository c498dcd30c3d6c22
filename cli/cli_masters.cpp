// muster masters: who keeps the cluster's state, and how each of them is.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::string disk_text(const json& master) {
  const auto failing = master.find("disk_failing");
  if (failing == master.end() || !failing->is_boolean()) return "-";
  return failing->get<bool>() ? "FAILING" : "ok";
}

std::string snapshot_text(const json& master) {
  const auto total = master.find("snapshot_bytes");
  if (total == master.end() || !total->is_number_unsigned() || *total == 0) return "-";
  return word(master, "snapshot_sent") + "/" + word(master, "snapshot_bytes");
}

// Two survive no loss, as one does, and four no more than three: the last only makes writes slower.
std::string even_text(const json& masters) {
  const auto votes = [](const json& one) {
    const std::string role = word(one, "role");
    return role == "leader" || role == "follower";
  };
  const auto voters = std::count_if(masters.begin(), masters.end(), votes);
  if (voters == 0 || voters % 2 != 0) return "";
  const auto losses = (voters - 1) / 2;
  return std::to_string(voters) + " masters have a vote and survive the loss of " +
         (losses == 0 ? "none" : std::to_string(losses)) + ", as " + std::to_string(voters - 1) +
         " would: add one, or remove one\n";
}

// Of one master, under the head of its column. `moving`: differs with every write or heartbeat.
struct Column {
  const char* head;
  std::function<std::string(const json&)> cell;
  bool moving = false;
};
const std::vector<Column>& columns() {
  const auto field_of = [](const char* key) {
    return [key](const json& master) { return word(master, key); };
  };
  static const std::vector<Column> kColumns{{"NAME", field_of("name")},
                                            {"ROLE", field_of("role")},
                                            {"MEMBER", field_of("member")},
                                            {"RPC", field_of("rpc")},
                                            {"MATCH", field_of("match_index"), true},
                                            {"APPLIED", field_of("applied_index"), true},
                                            {"LAG", field_of("lag"), true},
                                            {"HEARD MS AGO", field_of("last_contact_ms"), true},
                                            {"DISK", disk_text},
                                            {"SNAPSHOT", snapshot_text},
                                            {"CERTIFICATE UNTIL", field_of("certificate_expires")}};
  return kColumns;
}

// `moving`: with what differs each time that one looks.
std::string masters_text(const json& body, bool moving) {
  std::vector<std::string> head;
  for (const Column& column : columns()) {
    if (moving || !column.moving) head.emplace_back(column.head);
  }
  TextTable table(std::move(head));
  for (const json& one : field(body, "masters")) {
    std::vector<std::string> cells;
    for (const Column& column : columns()) {
      if (moving || !column.moving) cells.push_back(column.cell(one));
    }
    table.add(std::move(cells));
  }
  std::string out = stale_line(body) + "term " + word(body, "term");
  if (moving) {
    out += ", last index " + word(body, "last_index") + ", committed " +
           word(body, "commit_index") + ", applied " + word(body, "applied_index");
  }
  out += "\n";
  const std::string election = word(body, "election");
  if (!election.empty()) out += "last election: " + election + "\n";
  for (const json& one : objects(body, "masters")) {
    const std::string problem = text(one, "secrets_problem");
    if (!problem.empty())
      out += text(one, "name") + " " + problem + ": it leads only while no other can\n";
  }
  if (const json& keep = field(body, "keep"); keep.is_object()) {
    const std::string spares = words_in(keep, "spares");
    out += digits(keep, "count") + " are kept, one that has failed for " + text(keep, "after") +
           " is replaced; spares: " + (spares.empty() ? "none" : spares) + "\n";
  }
  return out + even_text(field(body, "masters")) + table.text();
}

Exit list(const Target& target) {
  return show(target, "/v1/masters",
              [&](const json& body) { return masters_text(body, !target.watch); });
}

}  // namespace

void add_masters(CLI::App& app, Chosen& chosen) {
  CLI::App* masters = add_command(app, chosen, "masters", "List, add and remove masters", list);
  masters->require_subcommand(0, 1);
  const auto name = std::make_shared<std::string>();
  add_watch(*masters, chosen);
  const auto verb =
      [&](const char* word, const char* what, bool needed,
          std::function<Result<std::string>(const AgentClient&, const std::string&)> ask) {
        add_command(*masters, chosen, word, what,
                    [name, ask](const Target& target) {
                      return say_field(target, ask(AgentClient(target), *name), "result");
                    })
            ->add_option("name", *name, "the node")
            ->required(needed);
      };
  const auto body = [](const std::string& node) {
    return node.empty() ? std::string() : write_json(json{{"name", node}});
  };
  verb("add", "Make a node with role: master a voting master", true,
       [body](const AgentClient& client, const std::string& node) {
         return client.post("/v1/masters", body(node));
       });
  verb("remove", "Remove a master; the node continues as an agent", true,
       [](const AgentClient& client, const std::string& node) {
         return client.remove("/v1/masters/" + percent_encoded(node));
       });
  const auto kept = std::make_shared<std::pair<std::uint32_t, std::string>>(0, "10m");
  CLI::App* keep = add_command(
      *masters, chosen, "keep", "Replace failed masters with spares automatically",
      [kept](const Target& target) {
        return say_results(target,
                           AgentClient(target).post(
                               "/v1/masters/keep",
                               write_json(json{{"count", kept->first}, {"after", kept->second}})));
      });
  keep->add_option("count", kept->first, "3 or 5; with 0, every node with role: master votes")
      ->type_name("COUNT")
      ->required();
  keep->add_option("--after", kept->second, "replace a master that has been down for this time")
      ->type_name("DURATION")
      ->capture_default_str();
  verb("transfer", "Make another master the coordinator", false,
       [body](const AgentClient& client, const std::string& node) {
         return client.post("/v1/masters/transfer", body(node));
       });
}

}  // namespace muster::agent
