// `muster scale`: sets or explains the number of instances of a workload.
#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/model/workload_rules.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct ScaleArguments {
  std::string name;
  std::string count;
};

std::string scale_text(const json& body) {
  std::string out = stale_line(body) + text(body, "name") + ": " + digits(body, "copies") +
                    " wanted, by its " + text(body, "set_by");
  if (!field(body, "min").is_null())
    out += "; min " + digits(body, "min") + ", max " + digits(body, "max");
  out += "\n";
  for (const json& metric : objects(body, "metrics")) {
    out += text(metric, "formula") +
           (field(metric, "wish").is_null() ? "" : ": asks for " + digits(metric, "wish")) + "\n";
    for (const json& sample : objects(metric, "samples")) {
      const json& value = field(sample, "value");
      if (value.is_number())
        out += "  instance " + digits(sample, "instance") + ": " +
               decimal_text(value.get<double>()) + "\n";
    }
    if (!text(metric, "problem").empty()) out += "  " + text(metric, "problem") + "\n";
  }
  return out + (text(body, "held").empty() ? "" : "held back: " + text(body, "held") + "\n");
}

Exit scale_or_show(const Target& target, const ScaleArguments& typed) {
  const std::string path = "/v1/workloads/" + percent_encoded(typed.name) + "/scale";
  if (typed.count.empty()) return show(target, path, scale_text);
  const json replicas = typed.count == "auto" ? json("auto") : read_json(typed.count);
  if (typed.count != "auto" && !replicas.is_number_unsigned())
    return complain({Code::InvalidArgument, "the count is a number of instances, or auto"},
                    Exit::Usage);
  return say_results(target,
                     AgentClient(target).post(path, write_json(json{{"copies", replicas}})));
}

}  // namespace

void add_scale(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<ScaleArguments>();
  CLI::App* command = add_command(app, chosen, "scale",
                                  "Set the number of instances, or explain the current number",
                                  typed, scale_or_show);
  command->add_option("name", typed->name, "the workload")->type_name(kWorkloadName)->required();
  command->add_option("count", typed->count, "a number, or auto to resume autoscaling")
      ->type_name("COUNT");
}

}  // namespace muster::agent
