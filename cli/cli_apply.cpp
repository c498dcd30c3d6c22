// `muster apply`: creates and updates workloads and checks from files.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/manifests.h"
#include "api/query.h"
#include "api/workloads.h"
#include "base/json_text.h"
#include "base/policy/policy.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_checks.h"
#include "cli/cli_definitions.h"
#include "cli/cli_groups.h"
#include "cli/cli_manifest_files.h"
#include "cli/cli_output.h"
#include "cli/cli_wait.h"
#include "cli/cli_workloads.h"
#include "cli/text_difference.h"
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

// Returns how the spec of a workload or check differs from the one that the cluster has.
Result<std::vector<Difference>> spec_differences(const AgentClient& client,
                                                 const workloads::Manifest& manifest,
                                                 const std::string& kind, const std::string& name) {
  const auto workload = std::ranges::find(manifest.workloads, name, &WorkloadSpec::name);
  const auto check = std::ranges::find(manifest.checks, name, &CheckSpec::name);
  if (kind == "workload" ? workload == manifest.workloads.end() : check == manifest.checks.end())
    return {};
  const auto answer = client.get("/v1/" + kind + "s/" + name);
  if (!answer && answer.error().code != Code::NotFound) return tl::unexpected(answer.error());
  const json body = answer ? read_json(*answer) : json();
  return differences(write_json(field(body, "spec")), kind == "workload"
                                                          ? spec_text(*workload)
                                                          : write_json(workloads::to_json(*check)));
}

// `answer` is that of POST /v1/dry-run.
Exit show_changes(const Target& target, const workloads::Manifest& manifest,
                  const Result<std::string>& answer) {
  const AgentClient client(target);
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json body = read_json(*answer);
  json all{{"workloads", json::array()}};
  for (const json& one : objects(body, "objects")) {
    const std::string kind = text(one, "kind");
    const std::string name = text(one, "name");
    const auto found = yes(one, "changed") ? spec_differences(client, manifest, kind, name)
                                           : std::vector<Difference>();
    if (!found) return complain(found.error(), exit_of(found.error().code));
    all[kind + "s"].push_back({{"name", name},
                               {"result", text(one, "result")},
                               {"changed", yes(one, "changed")},
                               {"restarts", yes(one, "restarts")},
                               {"differences", differences_json(*found)}});
    if (target.json()) continue;
    std::printf("%s %s %s\n", kind.c_str(), name.c_str(), text(one, "result").c_str());
    print_differences(*found);
    if (!text(one, "effect").empty()) std::printf("  %s\n", text(one, "effect").c_str());
  }
  return say_change(target, yes(body, "changed"), std::move(all), "");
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

// Returns the revision that each workload has got; 0 if `answer` names none, as for an unchanged
// one. Only the answer is certain, because another change may follow at once.
std::map<std::string, std::int64_t> applied_revisions(const std::string& answer,
                                                      const std::vector<std::string>& names) {
  constexpr std::string_view kLabel = ", revision ";
  const json body = read_json(answer);
  const json& results = field(body, "results");
  std::map<std::string, std::int64_t> revisions;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const bool has_line = results.is_array() && i < results.size() && results[i].is_string();
    const std::string line = has_line ? results[i].get<std::string>() : "";
    std::int64_t& revision = revisions[names[i]];
    if (const std::size_t at = line.find(kLabel); at != std::string::npos)
      std::from_chars(line.data() + at + kLabel.size(), line.data() + line.size(), revision);
  }
  return revisions;
}

// Warns of workloads that need a quorum if there are only one or two masters. The loss of a
// single master then makes every lease expire.
void warn_of_single_master(const AgentClient& client, const std::vector<WorkloadSpec>& specs) {
  const auto depends = [](const WorkloadSpec& spec) {
    const auto names_node = [](const Constraint& one) { return one.label == "node" && one.equal; };
    const bool has_no_successor =
        spec.replicas == 1 && !spec.job && !spec.on_every_node &&
        (keeps_data(spec) || std::ranges::any_of(spec.constraints, names_node));
    return (spec.floating_address || spec.exclusive) && !has_no_successor &&
           spec.without_quorum != WithoutQuorum::Takeover;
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
    const bool stays = has_active(spec) && spec.without_quorum == WithoutQuorum::Stay;
    std::fprintf(stderr,
                 "muster: warning: %s%s %s, because the rest have no quorum: use three masters%s\n",
                 spec.floating_address ? "the floating IP of " : "", spec.name.c_str(),
                 stays ? "may not survive the loss of a master" : "is down while a master is down",
                 may_take_over ? ", or write withoutQuorum: takeover" : "");
  }
}

void say_which_stay(const std::vector<WorkloadSpec>& specs,
                    const std::map<std::string, std::int64_t>& revisions) {
  for (const WorkloadSpec& spec : specs) {
    if (spec.data || class_of(spec) != WorkloadClass::Local || revisions.at(spec.name) != 1)
      continue;
    std::fprintf(
        stderr,
        "muster: %s stays on its node, with its data: write `data: %s` to let it fail over\n",
        spec.name.c_str(), has_data_volume(spec) ? "shared" : "none");
  }
}

std::string query_of(const ApplyArguments& from) {
  std::string query;
  const auto add = [&](const std::string& part) { query += (query.empty() ? "?" : "&") + part; };
  if (!from.prune.empty()) add("prune=" + percent_encoded(from.prune.front()));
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
  if (from.dry)
    return show_changes(target, *manifest, client.post("/v1/dry-run" + query_of(from), *body));
  const auto earlier_rollbacks =
      from.wait ? find_earlier_rollbacks(client) : std::map<std::string, std::int64_t>();
  const auto answer = client.post("/v1/workloads" + query_of(from), std::move(*body));
  const Exit done = say_results(target, answer);
  if (done != Exit::Done) return done;
  warn_of_single_master(client, specs);
  std::vector<std::string> names;
  names.reserve(specs.size());
  for (const WorkloadSpec& spec : specs) names.push_back(spec.name);
  const std::map<std::string, std::int64_t> revisions = applied_revisions(*answer, names);
  say_which_stay(specs, revisions);
  if (!from.wait) {
    if (!names.empty()) warn_after_apply(target, specs, names);
    return Exit::Done;
  }
  const Exit ready = names.empty()
                         ? Exit::Done
                         : wait_for_workloads(target, names, timeout, earlier_rollbacks, revisions);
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
  command->add_flag("--retry", from->retry,
                    "apply a spec even if it has failed before, and run a failed job again");
  command->add_option("--timeout", from->timeout, "maximum time to wait")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace muster::agent
