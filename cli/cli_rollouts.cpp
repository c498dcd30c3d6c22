// `muster rollout`: shows a workload's revisions, and controls the rollout of the newest.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_wait.h"
#include "cli/cli_workloads.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct RolloutArguments {
  std::string name;
  std::string comment;
  std::string timeout = "15m";
  std::vector<std::uint64_t> revisions;
  std::uint64_t revision = 0;
  bool wait = false;

  [[nodiscard]] std::string path() const { return "/v1/workloads/" + percent_encoded(name); }
};

std::string versions_text(const json& revision) {
  std::string out;
  for (const char* kind : {"sets", "secrets"}) {
    const json& versions = field(revision, kind);
    for (const auto& one : versions.items())
      out += (out.empty() ? "" : " ") + printable(one.key()) + ":" +
             digits(versions, one.key().c_str());
  }
  return out.empty() ? "-" : out;
}

std::string revisions_text(const json& body) {
  TextTable table({"REVISION", "APPLIED", "BY", "FILES", "OUTCOME", "COMMENT"});
  std::string failures;
  for (const json& one : objects(body, "revisions")) {
    table.add({digits(one, "revision"), moment(one, "at"), actor_text(one, "by", "by_description"),
               versions_text(one), text(one, "outcome"), text(one, "comment")});
    if (!text(one, "why").empty())
      failures += "revision " + digits(one, "revision") + ": " + text(one, "why") + "\n";
  }
  table.drop_unused({"BY", "FILES"});
  return stale_line(body) + table.text() + failures;
}

Exit diff_revisions(const Target& target, const RolloutArguments& typed) {
  const auto answer = AgentClient(target).get(typed.path() + "/revisions");
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const std::vector<json> all = objects(read_json(*answer), "revisions");
  std::vector<std::uint64_t> which = typed.revisions;
  if (which.empty() && all.size() < 2)
    return complain({Code::NotFound, typed.name + " has one revision only"}, Exit::NotFound);
  if (which.empty())
    which.push_back(static_cast<std::uint64_t>(number(all[all.size() - 2], "revision")));
  if (which.size() == 1 && !all.empty())
    which.push_back(static_cast<std::uint64_t>(number(all.back(), "revision")));
  std::vector<std::string> sides;
  for (const std::uint64_t wanted : which) {
    const auto found = std::find_if(
        all.begin(), all.end(), [&](const json& one) { return field(one, "revision") == wanted; });
    if (found == all.end()) {
      return complain(
          {Code::NotFound, typed.name + " has no revision " + std::to_string(wanted) +
                               ": `muster rollout history " + typed.name + "` lists those kept"},
          Exit::NotFound);
    }
    json side = field(*found, "spec").is_object() ? field(*found, "spec") : json::object();
    side["versions"] = {{"sets", field(*found, "sets")}, {"secrets", field(*found, "secrets")}};
    sides.push_back(write_json(side));
  }
  const std::vector<Difference> found = differences(sides.front(), sides.back());
  if (target.json())
    return say_json(write_json(json{{"from", which.front()},
                                    {"to", which.back()},
                                    {"differences", differences_json(found)}}) +
                    "\n");
  std::puts(("revision " + std::to_string(which.front()) + " to " + std::to_string(which.back()) +
             (found.empty() ? ": no difference" : ""))
                .c_str());
  print_differences(found);
  return Exit::Done;
}

std::string rollout_text(const json& workload) {
  const json& rollout = field(workload, "rollout");
  std::string out = stale_line(workload) + text(workload, "name") + ", revision " +
                    digits(workload, "revision") + ": ";
  if (rollout.is_null()) return out + "there were no instances to replace\n" + reasons_of(workload);
  out += text(rollout, "state") + (yes(rollout, "canary") ? ", canaries only" : "") + "; " +
         digits(rollout, "new") + " new of " + digits(workload, "wanted") + ", " +
         digits(rollout, "healthy") + " healthy, " + digits(rollout, "old") + " old\n";
  if (!field(rollout, "like").is_null())
    out += "it restores revision " + digits(rollout, "like") + "\n";
  if (!text(rollout, "why").empty() && !yes(rollout, "needs_operator"))
    out += "the previous revision has failed: " + text(rollout, "why") + "\n";
  if (!text(rollout, "passed_over").empty())
    out += text(rollout, "passed_over") + " has refused it, and is skipped\n";
  return out + reasons_of(workload);
}

Exit rollout_status(const Target& target, const RolloutArguments& typed) {
  const auto timeout = parse_duration(typed.timeout);
  if (!timeout)
    return complain({Code::InvalidArgument, "--timeout: " + timeout.error().text}, Exit::Usage);
  if (!typed.wait) return show(target, typed.path(), rollout_text);
  // A rollback that an operator requested is not a failure. An error can be ignored here, because
  // the wait below repeats the request.
  const json before = read_json(AgentClient(target).get(typed.path()).value_or(""));
  const std::string name = percent_encoded(typed.name);
  std::map<std::string, std::int64_t> asked_for;
  if (text(field(before, "rollout"), "why").empty()) asked_for[name] = number(before, "revision");
  const Exit waited = wait_for_workloads(target, {name}, *timeout, asked_for);
  return waited == Exit::Done ? show(target, typed.path(), rollout_text) : waited;
}

}  // namespace

void add_rollouts(CLI::App& app, Chosen& chosen) {
  CLI::App* group = add_group(app, "rollout", "Manage the rollout and rollback of a workload");
  const auto typed = std::make_shared<RolloutArguments>();
  const auto named = [&](CLI::App* command) {
    command->add_option("name", typed->name, "the workload")->type_name(kWorkloadName)->required();
    return command;
  };
  const auto order = [&](const char* action, const char* what) {
    return named(add_command(*group, chosen, action, what, [typed, action](const Target& target) {
      json body{{"action", action}, {"comment", typed->comment}};
      if (typed->revision != 0) body["revision"] = typed->revision;
      return say_results(target,
                         AgentClient(target).post(typed->path() + "/rollout", write_json(body)));
    }));
  };
  const auto commented = [&](CLI::App* command) {
    command->add_option("--comment", typed->comment, "reason, shown to other users")
        ->type_name("TEXT");
    return command;
  };
  CLI::App* status = named(add_command(*group, chosen, "status", "Show the progress of the rollout",
                                       typed, rollout_status));
  CLI::Option* waits =
      status->add_flag("--wait", typed->wait, "wait until the rollout ends; fail if it fails");
  status->add_option("--timeout", typed->timeout, "maximum time to wait")
      ->type_name("DURATION")
      ->capture_default_str()
      ->needs(waits);
  named(add_command(*group, chosen, "history", "List the kept revisions and their results",
                    [typed](const Target& target) {
                      return show(target, typed->path() + "/revisions", revisions_text);
                    }));
  named(add_command(*group, chosen, "diff", "Compare two revisions", typed, diff_revisions))
      ->add_option("revisions", typed->revisions, "the revisions to compare; default: the last two")
      ->type_name("REVISION")
      ->expected(0, 2);
  commented(order("pause", "Pause the rollout and its deadline"));
  order("resume", "Resume a paused or failed rollout");
  order("promote", "Promote the canaries and update all instances");
  commented(order("revert", "Roll back to an earlier revision, without a canary"))
      ->add_option("revision", typed->revision, "default: the last revision that was fully healthy")
      ->type_name("REVISION")
      ->check(CLI::PositiveNumber);
}

}  // namespace muster::agent
