// `muster apply`: creates and updates workloads and checks from files.
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/api/manifests.h"
#include "agent/api/query.h"
#include "agent/api/workloads.h"
#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_checks.h"
#include "agent/cli/cli_definitions.h"
#include "agent/cli/cli_groups.h"
#include "agent/cli/cli_manifest_files.h"
#include "agent/cli/cli_output.h"
#include "agent/cli/cli_wait.h"
#include "agent/cli/cli_workloads.h"
#include "agent/cli/text_difference.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "workloads/spec/consul_definition.h"
#include "workloads/spec/probe_json.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct ApplyArguments {
  std::vector<std::string> files;
  std::vector<std::string> prune;  // at most one
  std::string timeout = "15m";     // longer than a rollout's deadline
  std::string comment;
  bool retry = false;
  bool dry = false;
  bool wait = false;
};

struct Plan {
  std::string name;
  std::string outcome;  // "would be created", "would change", "would stay as it is", ...
  std::vector<Difference> differences{};
  bool restarts = false;
  std::string effect{};  // describes the effect on running instances
  const char* kind = "workload";
  bool changes = false;
};

void find_effect(Plan& plan, const json& current, const WorkloadSpec& spec) {
  const auto before = workloads::parse_workloads(write_json(current), spec.name);
  if (!before || before->size() != 1) return;  // a newer master may use keys that are unknown here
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
  const json& current = field(body, "spec");  // null if the workload is being stopped
  Plan plan{spec.name, "", differences(write_json(current), spec_text(spec))};
  const std::vector<json> instances = objects(body, "instances");
  const bool retries = std::any_of(instances.begin(), instances.end(),
                                   [](const json& instance) { return yes(instance, "given_up"); });
  plan.outcome = !current.is_object()        ? "would be created"
                 : !plan.differences.empty() ? "would change"
                 : retries                   ? "would be tried again"
                                             : "would stay as it is";
  plan.changes = !current.is_object() || !plan.differences.empty() || retries;
  if (current.is_object() && !plan.differences.empty()) find_effect(plan, current, spec);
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
  plan.outcome = !answer                     ? "would be created"
                 : !plan.differences.empty() ? "would change"
                                             : "would stay as it is";
  return plan;
}

// Returns a deletion plan for each workload or check that has `label` and is not in `specs`.
template <class Spec>
Result<std::vector<Plan>> plans_to_prune(const AgentClient& client, const PruneLabel& label,
                                         const std::vector<Spec>& specs, const char* kind) {
  const std::string list = std::string(kind) + "s";
  const auto answer = client.get("/v1/" + list);
  if (!answer) return tl::unexpected(answer.error());
  std::set<std::string> kept;
  for (const Spec& spec : specs) kept.insert(spec.name);
  std::vector<Plan> plans;
  for (const json& one : objects(read_json(*answer), list.c_str())) {
    const std::string name = text(one, "name");
    // An invalid name marks a check that belongs to an endpoint or to a registered service.
    const bool has_owner = !valid_name(name);
    if (text(field(one, "labels"), label.name.c_str()) == label.value && !has_owner &&
        !kept.contains(name))
      plans.push_back({.name = name, .outcome = "would be deleted", .kind = kind, .changes = true});
  }
  return plans;
}

void print_plan(const Plan& plan) {
  std::printf("%s %s %s\n", plan.kind, plan.name.c_str(), plan.outcome.c_str());
  print_differences(plan.differences);
  if (!plan.effect.empty()) std::printf("  %s\n", plan.effect.c_str());
}

json plan_json(const Plan& plan) {
  return {{"name", plan.name},
          {"result", plan.outcome},
          {"changed", plan.changes},
          {"restarts", plan.restarts},
          {"differences", differences_json(plan.differences)}};
}

Exit show_plans(const Target& target, const workloads::Manifest& manifest,
                const std::optional<PruneLabel>& prune) {
  const AgentClient client(target);
  json all{{"workloads", json::array()}};
  bool changes = false;
  const auto show_each = [&](const auto& specs, const char* kind) -> Status {
    const auto show = [&](const Plan& plan) {
      changes = changes || plan.changes;
      target.json() ? all[std::string(kind) + "s"].push_back(plan_json(plan)) : print_plan(plan);
    };
    for (const auto& spec : specs) {
      if (Status shown = plan_for(client, spec).map(show); !shown) return shown;
    }
    if (!prune) return {};
    return plans_to_prune(client, *prune, specs, kind).map([&](const std::vector<Plan>& plans) {
      std::ranges::for_each(plans, show);
    });
  };
  const Status shown_all = show_each(manifest.workloads, "workload").and_then([&] {
    return show_each(manifest.checks, "check");
  });
  if (!shown_all) return complain(shown_all.error(), exit_of(shown_all.error().code));
  return say_change(target, changes, std::move(all), "");
}

// Warns of workloads that have failed. Applying an unchanged spec does not restart them.
void warn_of_failures(const AgentClient& client, const std::vector<std::string>& names) {
  const auto answer = client.get("/v1/workloads");
  if (!answer) return;  // the change itself has succeeded
  for (const json& workload : objects(read_json(*answer), "workloads")) {
    if (std::find(names.begin(), names.end(), text(workload, "name")) == names.end()) continue;
    if (yes(workload, "job") || yes(field(workload, "rollout"), "under_way")) continue;
    if (const std::string failure = failure_of(workload); !failure.empty()) {
      complain({Code::Conflict, failure}, Exit::Done);
    }
  }
}

// Returns the current revision of each workload whose revision is a rollback, so that --wait does
// not blame that rollback on this change.
std::map<std::string, std::int64_t> find_earlier_rollbacks(const AgentClient& client) {
  std::map<std::string, std::int64_t> revisions;
  // An error can be ignored: if the agent does not answer, the change itself fails too.
  for (const json& one :
       objects(read_json(client.get("/v1/workloads").value_or("")), "workloads")) {
    if (!field(field(one, "rollout"), "like").is_null())
      revisions[text(one, "name")] = number(one, "revision");
  }
  return revisions;
}

// Warns of floating IPs that need a quorum if there are only one or two masters. The loss of a
// single master then makes every lease expire.
void warn_of_single_master(const AgentClient& client, const std::vector<WorkloadSpec>& specs) {
  const auto depends = [](const WorkloadSpec& spec) {
    return spec.floating_address && spec.without_quorum != WithoutQuorum::Takeover;
  };
  if (std::none_of(specs.begin(), specs.end(), depends)) return;
  const auto count = [&](const char* list) {  // 0 if unknown, which suppresses the warning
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
                 "because the rest have no quorum: use three masters%s\n",
                 spec.name.c_str(), may_take_over ? ", or write withoutQuorum: takeover" : "");
  }
}

std::string query_of(const ApplyArguments& from) {
  std::string query;
  const auto add = [&](const std::string& part) { query += (query.empty() ? "?" : "&") + part; };
  if (!from.prune.empty()) add("prune=" + percent_encoded(from.prune.front()));
  if (from.dry) return query;
  if (from.retry) add("retry");
  if (!from.comment.empty()) add("comment=" + percent_encoded(from.comment));
  return query;
}

void warn_after_apply(const Target& target, const std::vector<WorkloadSpec>& specs,
                      const std::vector<std::string>& names) {
  std::vector<std::string> unit_workloads;
  for (const WorkloadSpec& spec : specs) {
    if (spec.unit.empty() || spec.on_every_node || workloads::is_template(spec.unit)) continue;
    unit_workloads.push_back(spec.name);
  }
  if (!unit_workloads.empty()) warn_of_enabled_units(target, unit_workloads);
  warn_of_failures(AgentClient(target), names);
}

// Refuses to prune if a file is empty, or if nothing in the files has the label. A failed generator
// or a wrong file must not delete everything that has the label.
Status check_prunable(const workloads::Manifest& manifest, const PruneLabel& label) {
  if (!manifest.empty_files.empty())
    return fail(Code::InvalidArgument,
                manifest.empty_files.front() + " is empty, so nothing is pruned: remove the file");
  const auto has_label = [&](const auto& spec) { return label.is_among(spec.labels); };
  if (std::ranges::any_of(manifest.workloads, has_label) ||
      std::ranges::any_of(manifest.checks, has_label))
    return {};
  return fail(Code::InvalidArgument, "nothing in the files has the label " +
                                         in_quotes(label.name + "=" + label.value) +
                                         ", so nothing is pruned");
}

// Validates the files locally first, so that a mistake is reported even if no agent answers.
Exit apply_files(const Target& target, const ApplyArguments& from,
                 const std::vector<workloads::ManifestFile>& files,
                 const std::optional<PruneLabel>& prune, Duration timeout) {
  const auto manifest = workloads::parse_manifest(files);
  if (!manifest) return complain(manifest.error(), Exit::BadConfiguration);
  if (Status ok = prune ? check_prunable(*manifest, *prune) : Status(); !ok)
    return complain(ok.error(), Exit::BadConfiguration);
  auto body = workloads::join_files(files);
  if (!body) return complain(body.error(), Exit::BadConfiguration);
  const std::vector<WorkloadSpec>& specs = manifest->workloads;
  warn_of_shell_syntax(specs);
  const AgentClient client(target);
  // Only the masters can detect conflicts between workloads. If they do not answer, the dry run
  // shows only the differences.
  const auto may_conflict = [](const WorkloadSpec& one) {
    return one.service || !one.after.empty();
  };
  if (from.dry && std::any_of(specs.begin(), specs.end(), may_conflict)) {
    const auto tried = client.post("/v1/plan" + query_of(from), *body);
    if (!tried && tried.error().code == Code::Conflict)
      return complain(tried.error(), Exit::Failed);
  }
  if (from.dry) return show_plans(target, *manifest, prune);
  const auto earlier_rollbacks =
      from.wait ? find_earlier_rollbacks(client) : std::map<std::string, std::int64_t>();
  const Exit done =
      say_results(target, client.post("/v1/workloads" + query_of(from), std::move(*body)));
  if (done != Exit::Done) return done;
  warn_of_single_master(client, specs);
  std::vector<std::string> names;
  names.reserve(specs.size());
  for (const WorkloadSpec& spec : specs) names.push_back(spec.name);
  if (!from.wait) {
    if (!names.empty()) warn_after_apply(target, specs, names);
    return Exit::Done;
  }
  const Exit ready =
      names.empty() ? Exit::Done : wait_for_workloads(target, names, timeout, earlier_rollbacks);
  return ready != Exit::Done || manifest->checks.empty()
             ? ready
             : wait_for_checks(target, manifest->checks, timeout);
}

Exit apply(const Target& target, const ApplyArguments& from) {
  const auto timeout = parse_duration(from.timeout);
  if (!timeout) {
    return complain({Code::InvalidArgument, "--timeout: " + timeout.error().text}, Exit::Usage);
  }
  std::optional<PruneLabel> prune;
  if (!from.prune.empty()) {
    const auto label = parse_prune_label(from.prune.front());
    if (!label) return complain({Code::InvalidArgument, "--" + label.error().text}, Exit::Usage);
    prune = *label;
  }
  const auto files = read_manifest_files(from.files);
  if (!files) return complain(files.error(), Exit::BadConfiguration);
  const auto consul = std::ranges::find_if(
      *files, [](const auto& file) { return workloads::is_consul_file(file.text); });
  if (consul == files->end()) return apply_files(target, from, *files, prune, *timeout);
  if (files->size() > 1 || prune) {
    return complain({Code::InvalidArgument,
                     consul->name + " has Consul's definitions: apply it alone, without --prune"},
                    Exit::BadConfiguration);
  }
  return apply_definitions(target, consul->text, consul->name, from.dry,
                           from.wait ? std::optional(*timeout) : std::nullopt);
}

}  // namespace

void add_apply(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<ApplyArguments>();
  CLI::App* command =
      add_command(app, chosen, "apply", "Create or update workloads and checks from files",
                  [from](const Target& target) { return apply(target, *from); });
  command
      ->add_option("-f,--file", from->files,
                   "YAML or JSON, or a directory of such files; - is standard input; repeatable")
      ->type_name("FILE")
      ->required();
  command
      ->add_option("--prune", from->prune,
                   "delete workloads and checks that have this label and are not in the files")
      ->type_name("LABEL=VALUE")
      ->expected(1);
  CLI::Option* dry = command->add_flag("--dry-run", from->dry, "only show what would change");
  command
      ->add_flag("--wait", from->wait,
                 "wait until all instances are ready and all checks have a result; fail on a "
                 "rollback or a failing check")
      ->excludes(dry);
  command->add_option("--comment", from->comment, "reason, kept in the history")->type_name("TEXT");
  command->add_flag("--retry", from->retry, "apply a spec even if it has failed before");
  command->add_option("--timeout", from->timeout, "maximum time to wait")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace muster::agent
