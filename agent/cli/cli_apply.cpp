// muster apply: how an operator starts and changes workloads and checks.
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/api/query.h"
#include "agent/api/workloads.h"
#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_checks.h"
#include "agent/cli/cli_definitions.h"
#include "agent/cli/cli_groups.h"
#include "agent/cli/cli_output.h"
#include "agent/cli/cli_wait.h"
#include "agent/cli/cli_workloads.h"
#include "agent/cli/text_difference.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "workloads/spec/consul_definition.h"
#include "workloads/spec/probe_json.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct ApplyArguments {
  std::string file;
  std::string timeout = "15m";  // longer than a roll-out's deadline
  std::string comment;
  bool retry = false;
  bool dry = false;
  bool wait = false;
};

struct Plan {
  std::string name;
  std::string what;  // "would be created", "would change", "would stay as it is", ...
  std::vector<Difference> differences;
  bool restarts = false;
  std::string effect{};  // on what runs, for people
  const char* kind = "workload";
  bool changes = false;
};

void find_effect(Plan& plan, const json& there, const WorkloadSpec& spec) {
  const auto before = workloads::parse_workloads(write_json(there), spec.name);
  if (!before || before->size() != 1) return;  // a newer master has keys that are not known here
  plan.restarts = !runs_the_same(before->front(), spec);
  plan.effect = !plan.restarts               ? "nothing would restart"
                : !spec.job                  ? "its instances would be restarted"
                : spec.job->schedule.empty() ? "the job would run again"
                                             : "its next run would use the new spec";
  plan.restarts = plan.restarts && !(spec.job && !spec.job->schedule.empty());
}

Result<Plan> plan_for(const AgentClient& client, const WorkloadSpec& spec) {
  const auto answer = client.get("/v1/workloads/" + spec.name);
  if (!answer && answer.error().code != Code::NotFound) {
    return tl::unexpected<Error>(answer.error());
  }
  const json body = answer ? read_json(*answer) : json();
  const json& there = field(body, "spec");  // null of one that is being stopped
  Plan plan{spec.name, "", differences(write_json(there), spec_text(spec))};
  const std::vector<json> copies = objects(body, "instances");
  const bool again = std::any_of(copies.begin(), copies.end(),
                                 [](const json& copy) { return yes(copy, "given_up"); });
  plan.what = !there.is_object()          ? "would be created"
              : !plan.differences.empty() ? "would change"
              : again                     ? "would be tried again"
                                          : "would stay as it is";
  plan.changes = !there.is_object() || !plan.differences.empty() || again;
  if (there.is_object() && !plan.differences.empty()) find_effect(plan, there, spec);
  return plan;
}

Result<Plan> plan_for(const AgentClient& client, const CheckSpec& spec) {
  for (const std::string& secret : secrets_of(spec.probe)) {
    if (const auto known = client.get("/v1/secrets/" + secret); !known)
      return tl::unexpected(known.error());
  }
  const auto answer = client.get("/v1/checks/" + spec.name);
  if (!answer && answer.error().code != Code::NotFound) return tl::unexpected(answer.error());
  const json body = answer ? read_json(*answer) : json();
  Plan plan{spec.name, "",
            differences(write_json(field(body, "spec")), write_json(workloads::to_json(spec)))};
  plan.kind = "check";
  plan.changes = !answer || !plan.differences.empty();
  plan.what = !answer                     ? "would be created"
              : !plan.differences.empty() ? "would change"
                                          : "would stay as it is";
  return plan;
}

void print_plan(const Plan& plan) {
  std::printf("%s %s %s\n", plan.kind, plan.name.c_str(), plan.what.c_str());
  print_differences(plan.differences);
  if (!plan.effect.empty()) std::printf("  %s\n", plan.effect.c_str());
}

json plan_json(const Plan& plan) {
  return {{"name", plan.name},
          {"result", plan.what},
          {"changed", plan.changes},
          {"restarts", plan.restarts},
          {"differences", differences_json(plan.differences)}};
}

Exit show_plans(const Target& target, const workloads::Manifest& manifest) {
  const AgentClient client(target);
  json all{{"workloads", json::array()}};
  bool changes = false;
  const auto show_each = [&](const auto& specs, const char* list) -> Status {
    for (const auto& spec : specs) {
      const auto plan = plan_for(client, spec);
      if (!plan) return tl::unexpected(plan.error());
      changes = changes || plan->changes;
      target.json() ? all[list].push_back(plan_json(*plan)) : print_plan(*plan);
    }
    return {};
  };
  const Status shown_all = show_each(manifest.workloads, "workloads").and_then([&] {
    return show_each(manifest.checks, "checks");
  });
  if (!shown_all) return complain(shown_all.error(), exit_of(shown_all.error().code));
  return say_change(target, changes, std::move(all), "");
}

// What was applied before and failed then stays as it is when the same is applied again.
void tell_failures(const AgentClient& client, const std::vector<std::string>& names) {
  const auto answer = client.get("/v1/workloads");
  if (!answer) return;  // the change itself was answered
  for (const json& workload : objects(read_json(*answer), "workloads")) {
    if (std::find(names.begin(), names.end(), text(workload, "name")) == names.end()) continue;
    if (yes(workload, "job") || yes(field(workload, "rollout"), "under_way")) continue;
    if (const std::string failure = failure_of(workload); !failure.empty()) {
      complain({Code::Conflict, failure}, Exit::Done);
    }
  }
}

// A revert from before is not this change's.
std::map<std::string, std::int64_t> reverts_so_far(const AgentClient& client) {
  std::map<std::string, std::int64_t> revisions;
  // Who does not answer refuses the change, too.
  for (const json& one :
       objects(read_json(client.get("/v1/workloads").value_or("")), "workloads")) {
    if (!field(field(one, "rollout"), "like").is_null())
      revisions[text(one, "name")] = number(one, "revision");
  }
  return revisions;
}

// With one master, or two, the loss of that machine ends every lease.
void warn_of_single_master(const AgentClient& client, const std::vector<WorkloadSpec>& specs) {
  const auto depends = [](const WorkloadSpec& spec) {
    return spec.floating_address && spec.without_quorum != WithoutQuorum::Takeover;
  };
  if (std::none_of(specs.begin(), specs.end(), depends)) return;
  const auto count = [&](const char* list) {  // 0: it is not known, and nothing is claimed
    const auto answer = client.get(std::string("/v1/") + list);
    return answer ? field(read_json(*answer), list).size() : 0;
  };
  const std::size_t masters = count("masters");
  if (masters == 0 || masters > 2 || count("nodes") < 2) return;
  for (const WorkloadSpec& spec : specs) {
    if (!depends(spec)) continue;
    const bool may_take_over = has_active(spec) && !spec.group;
    std::fprintf(stderr,
                 "muster: warning: the floating IP of %s does not survive the loss of a master, "
                 "because the rest are no majority: use three masters%s\n",
                 spec.name.c_str(), may_take_over ? ", or write withoutQuorum: takeover" : "");
  }
}

// Checks the file here first, so that a mistake is named by its file, line and column.
Exit apply(const Target& target, const ApplyArguments& from) {
  const auto patience = parse_duration(from.timeout);
  if (!patience) {
    return complain({Code::InvalidArgument, "--timeout: " + patience.error().text}, Exit::Usage);
  }
  auto text = read_input(from.file);
  if (!text) return complain(text.error(), Exit::BadConfiguration);
  if (workloads::is_consul_file(*text)) {
    return apply_definitions(target, *text, input_name(from.file), from.dry,
                             from.wait ? std::optional(*patience) : std::nullopt);
  }
  const auto manifest = workloads::parse_manifest(*text, input_name(from.file));
  if (!manifest) return complain(manifest.error(), Exit::BadConfiguration);
  const std::vector<WorkloadSpec>& specs = manifest->workloads;
  warn_of_shell_syntax(specs);
  const AgentClient client(target);
  // Only the masters know whose a route is. Whom they do not tell, sees the differences alone.
  const auto serves = [](const WorkloadSpec& spec) { return spec.service.has_value(); };
  if (from.dry && std::any_of(specs.begin(), specs.end(), serves)) {
    const auto tried = client.post("/v1/plan", *text);
    if (!tried && tried.error().code == Code::Conflict)
      return complain(tried.error(), Exit::Failed);
  }
  if (from.dry) return show_plans(target, *manifest);
  const auto over = from.wait ? reverts_so_far(client) : std::map<std::string, std::int64_t>();
  std::string query = from.retry ? "?retry" : "";
  if (!from.comment.empty())
    query += (query.empty() ? "?comment=" : "&comment=") + percent_encoded(from.comment);
  const Exit done = say_results(target, client.post("/v1/workloads" + query, std::move(*text)));
  if (done != Exit::Done) return done;
  warn_of_single_master(client, specs);
  std::vector<std::string> names;
  names.reserve(specs.size());
  for (const WorkloadSpec& spec : specs) names.push_back(spec.name);
  if (from.wait) {
    const Exit ready =
        names.empty() ? Exit::Done : wait_for_workloads(target, names, *patience, over);
    return ready != Exit::Done || manifest->checks.empty()
               ? ready
               : wait_for_checks(target, manifest->checks, *patience);
  }
  if (names.empty()) return Exit::Done;
  std::vector<std::string> of_units;
  for (const WorkloadSpec& spec : specs) {
    if (spec.unit.empty() || spec.on_every_node || workloads::is_template(spec.unit)) continue;
    of_units.push_back(spec.name);
  }
  if (!of_units.empty()) warn_of_enabled_units(target, of_units);
  tell_failures(client, names);
  return Exit::Done;
}

}  // namespace

void add_apply(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<ApplyArguments>();
  CLI::App* made =
      add_word(app, chosen, "apply", "Create or update workloads and checks from a file",
               [from](const Target& target) { return apply(target, *from); });
  made->add_option("-f,--file", from->file, "YAML or JSON; - is standard input")
      ->type_name("FILE")
      ->required();
  CLI::Option* dry = made->add_flag("--dry-run", from->dry, "only show what would change");
  made->add_flag("--wait", from->wait,
                 "wait until all instances are ready and all checks have a result; fail on a "
                 "rollback or a failing check")
      ->excludes(dry);
  made->add_option("--comment", from->comment, "reason, kept in the history")->type_name("TEXT");
  made->add_flag("--retry", from->retry, "apply a spec even if it has failed before");
  made->add_option("--timeout", from->timeout, "maximum time to wait")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace muster::agent
