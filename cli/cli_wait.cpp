#include "cli/cli_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <set>
#include <thread>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_workloads.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kWaitPollInterval = std::chrono::milliseconds(250);
// Without a probe, an instance is ready even if it is about to exit or go into the background.
constexpr auto kUnprobedRunsFor = std::chrono::seconds(1);
constexpr auto kRemarksWithin = std::chrono::seconds(2);

// Whether the rollout of an every-node workload has finished, except on nodes that it skipped.
bool is_rolled_out_except_skipped(const json& workload) {
  const std::vector<json> instances = objects(workload, "instances");
  return yes(workload, "on_every_node") && number(field(workload, "rollout"), "old") != 0 &&
         std::all_of(instances.begin(), instances.end(), [&](const json& instance) {
           const bool newest = number(instance, "revision") == number(workload, "revision");
           return yes(instance, "lost") ||
                  (text(instance, "wanted") == "run" && (!newest || phase_of(instance) == "ready"));
         });
}

std::string instance_line(const json& instance, const std::string& why) {
  const std::string output = text(instance, "output");
  return "instance " + digits(instance, "instance") + " on " + text(instance, "node") + " is " +
         phase_of(instance) + ": " + why + (output.empty() ? "" : "\n  output: " + output) + "\n";
}

// Prints what holds the workload up, unless it is in `printed`.
void print_obstacles(const json& workload, std::set<std::string>& printed) {
  const auto print = [&](const std::string& lines) {
    if (printed.insert(lines).second) std::fputs(lines.c_str(), stdout);
  };
  if (yes(field(workload, "rollout"), "under_way") || !field(workload, "unplaceable").empty())
    print(reasons_of(workload));
  for (const json& instance : objects(workload, "instances")) {
    const std::string phase = phase_of(instance);
    const std::string why = text(instance, text(instance, "probe").empty() ? "why" : "probe");
    if ((phase == "starting" || phase == "running" || phase == "backoff") && !why.empty())
      print(text(workload, "name") + ": " + instance_line(instance, why));
  }
}

// Whether an instance is ready only because it has just been started.
bool has_unproven_instance(const json& workload) {
  const json& spec = field(workload, "spec");
  if (field(spec, "readiness").is_object() || field(spec, "startup").is_object()) return false;
  const auto since = std::chrono::system_clock::now().time_since_epoch() - kUnprobedRunsFor;
  return std::ranges::any_of(objects(workload, "instances"), [&](const json& instance) {
    return phase_of(instance) == "ready" &&
           number(instance, "at_ms") > since / std::chrono::milliseconds(1);
  });
}

// Returns why instances cannot be placed, and the reason for each instance that is not ready.
std::string reasons_for(const json& workload) {
  std::string out = reasons_of(workload);
  for (const json& instance : objects(workload, "instances")) {
    if (yes(instance, "lost") || phase_of(instance) == "ready") continue;
    out += instance_line(instance, why_of(instance));
  }
  if (!out.empty()) out.pop_back();
  return out;
}

void print_remarks(const std::map<std::string, json>& workloads) {
  for (const auto& [name, workload] : workloads) {
    for (const json& instance : objects(workload, "instances")) {
      const std::string remark = remark_on(instance);
      if (remark.empty()) continue;
      std::string line = "instance " + digits(instance, "instance") + " of " + name;
      line.append(" on ").append(text(instance, "node")).append(": ").append(remark);
      complain({Code::Conflict, std::move(line)}, Exit::Done);
    }
  }
}

tl::unexpected<Error> replaced_error(const json& workload, std::int64_t own) {
  return fail(Code::Conflict, "revision " + std::to_string(own) + " of " + text(workload, "name") +
                                  " was not rolled out: revision " + digits(workload, "revision") +
                                  " has replaced it");
}

// The following functions return the result of a change, or nullopt while it is in progress. The
// error text is meant for the user.
//
// `own` is the number of the change's run. If it is 0, it is set to that of the last run.
std::optional<Status> outcome_of_job(const AgentClient& client, const std::string& name,
                                     std::int64_t& own) {
  const auto answer = client.get_agreed("/v1/jobs/" + name);
  if (!answer) return std::nullopt;  // asked again until the timeout
  const json job = read_json(*answer);
  if (!text(job, "schedule").empty()) return Status();
  if (own == 0) own = number(field(job, "last_run"), "run");
  const std::string which = "run " + std::to_string(own) + " of " + name;
  for (const json& run : objects(job, "runs")) {
    if (number(run, "run") != own) continue;
    const std::string state = text(run, "state");
    if (state == "running") return std::nullopt;
    if (state == "succeeded") return Status();
    return fail(
        Code::Conflict,
        which + (state == "failed" ? " has failed: " : " has not finished: ") + text(run, "why"));
  }
  return fail(Code::Conflict, which + " is no longer on record: later runs have followed it");
}

std::optional<Status> outcome_of(const json& workload, bool is_earlier_rollback) {
  const std::string name = text(workload, "name");
  const json& rollout = field(workload, "rollout");
  const std::string why = text(rollout, "why").empty() ? "" : ": " + text(rollout, "why");
  if (yes(rollout, "needs_operator"))
    return fail(Code::Conflict, "the rollout of " + name + " is paused" + why);
  if (yes(rollout, "under_way")) return std::nullopt;
  if (text(rollout, "state") == "reverted" && !is_earlier_rollback)
    return fail(Code::Conflict,
                name + " was rolled back to revision " + digits(rollout, "like") + why);
  if (const std::string failure = failure_of(workload); !failure.empty())
    return fail(Code::Conflict, failure);
  if (is_rolled_out_except_skipped(workload)) {
    if (const std::string waiting = text(workload, "waiting"); !waiting.empty())
      complain({Code::Conflict, name + ": " + waiting}, Exit::Done);
    return Status();
  }
  return is_workload_settled(workload) ? std::optional(Status()) : std::nullopt;
}

// For a workload that has a later revision than `own`.
std::optional<Status> outcome_of_earlier(const AgentClient& client, const json& workload,
                                         std::int64_t own) {
  const auto answer = client.get_agreed("/v1/workloads/" + text(workload, "name") + "/revisions");
  if (!answer) return std::nullopt;  // asked again until the timeout
  const std::vector<json> all = objects(read_json(*answer), "revisions");
  const auto mine =
      std::ranges::find_if(all, [&](const json& one) { return number(one, "revision") == own; });
  if (mine == all.end()) return replaced_error(workload, own);
  if (text(*mine, "outcome") == "done") return Status();
  const bool is_rolled_back =
      text(*mine, "outcome") == "reverted" && number(workload, "revision") == own + 1;
  // A restart or a new config file continues the change.
  if (is_rolled_back || field(*mine, "spec") == field(workload, "spec"))
    return outcome_of(workload, false);
  return replaced_error(workload, own);
}

}  // namespace

bool is_workload_settled(const json& workload) {
  std::int64_t good = 0;
  for (const json& instance : objects(workload, "instances")) {
    const std::string phase = phase_of(instance);
    const bool current = number(instance, "revision") == number(workload, "revision") &&
                         text(instance, "wanted") == "run";
    // A finished job instance still counts when its node is lost, unless the job runs on every
    // node: such a job no longer needs that node.
    const bool stays = current && phase == "done" && !yes(workload, "on_every_node");
    if (yes(instance, "lost") && !stays) continue;
    if (!current) return false;  // this instance has yet to be removed
    good += phase == "ready" || phase == "done" ? 1 : 0;
  }
  const bool lacks_active = yes(workload, "has_active") && text(workload, "active_node").empty();
  return good >= number(workload, "wanted") && (!lacks_active || good == 0);
}

Exit put_and_wait(const Target& target, const std::vector<std::string>& versions,
                  const std::string& timeout, const std::function<Exit()>& put) {
  const auto limit = parse_duration(timeout);
  if (!limit)
    return complain({Code::InvalidArgument, "--timeout: " + limit.error().text}, Exit::Usage);
  const AgentClient client(target);
  const auto before = client.get_agreed("/v1/workloads");
  if (!before) return complain(before.error(), exit_of(before.error().code));
  if (const Exit done = put(); done != Exit::Done) return done;
  std::vector<json> all;
  std::vector<json> newest;
  for (const std::string& path : versions) {
    const auto kept = client.get_agreed(path);
    if (!kept) return complain(kept.error(), exit_of(kept.error().code));
    for (json& version : objects(read_json(*kept), "versions")) all.push_back(std::move(version));
    if (!all.empty()) newest.push_back(all.back());
  }
  std::vector<std::string> users;
  std::map<std::string, std::int64_t>
      earlier_rollbacks;  // an earlier rollback says nothing about this version
  for (const json& workload : objects(read_json(*before), "workloads")) {
    const std::string name = text(workload, "name");
    const auto is_used = [&](const json& version) {
      const json& names = field(version, "used_by");
      return std::find(names.begin(), names.end(), name) != names.end();
    };
    if (std::ranges::none_of(all, is_used)) continue;
    users.push_back(name);
    if (std::ranges::any_of(newest, is_used))
      earlier_rollbacks[name] = number(workload, "revision");
  }
  if (users.empty() && !target.json())
    std::puts("no workload uses it: there is nothing to wait for");
  return wait_for_workloads(target, users, *limit, earlier_rollbacks);
}

void warn_of_enabled_units(const Target& target, const std::vector<std::string>& names) {
  const AgentClient client(target);
  const auto end = Clock::now() + kRemarksWithin;
  for (auto name = names.begin(); name != names.end();) {
    const auto answer = client.get("/v1/workloads/" + *name);
    const json workload = answer ? read_json(*answer) : json();
    const bool known = answer && (is_workload_settled(workload) || !failure_of(workload).empty() ||
                                  !field(workload, "unplaceable").empty());
    if (!known && Clock::now() < end) {
      std::this_thread::sleep_for(kWaitPollInterval / 5);
      continue;
    }
    print_remarks({{*name, workload}});
    if (!known) {
      complain({Code::Timeout, "if the unit of " + *name + " is enabled, it starts at boot on " +
                                   "every node: \"muster workloads " + *name +
                                   "\" says so once its instances are ready"},
               Exit::Done);
    }
    ++name;
  }
}

Exit wait_until(const Target& target, const std::string& path, const ExitCondition& condition) {
  constexpr auto kUnansweredMax = std::chrono::minutes(1);
  for (auto answered = Clock::now(); std::fflush(stdout) == 0;
       std::this_thread::sleep_for(kWaitPollInterval)) {
    const auto answer = AgentClient(target).get_agreed(path);
    if (answer) {
      answered = Clock::now();
      if (const std::optional<Exit> exit = condition(read_json(*answer))) return *exit;
    } else if (const Exit exit = exit_of(answer.error().code);
               exit != Exit::Unavailable || Clock::now() - answered > kUnansweredMax) {
      return complain(answer.error(), exit);
    }
  }
  return Exit::Failed;  // the reader of stdout is gone
}

Exit wait_for_workloads(const Target& target, const std::vector<std::string>& names,
                        Duration timeout,
                        const std::map<std::string, std::int64_t>& earlier_rollbacks,
                        std::map<std::string, std::int64_t> own_revisions) {
  const AgentClient client(target);
  std::map<std::string, std::int64_t> own_runs;
  const auto outcome_for = [&](const std::string& name,
                               const json& workload) -> std::optional<Status> {
    const std::int64_t revision = number(workload, "revision");
    const auto own = own_revisions.find(name);
    if (own != own_revisions.end() && own->second == 0) own->second = revision;
    const bool is_later = own != own_revisions.end() && own->second != revision;
    if (yes(workload, "job")) {
      if (own == own_revisions.end()) own_runs.erase(name);
      if (is_later && own_runs[name] == 0) return replaced_error(workload, own->second);
      return outcome_of_job(client, name, own_runs[name]);
    }
    if (is_later) return outcome_of_earlier(client, workload, own->second);
    return outcome_of(workload,
                      earlier_rollbacks.contains(name) && earlier_rollbacks.at(name) == revision);
  };
  const auto end = Clock::now() + timeout;
  std::map<std::string, std::string> printed;
  std::set<std::string> obstacles;
  // Since when each workload is finished. It bounds the wait if a node's clock is ahead.
  std::map<std::string, Clock::time_point> finished_at;
  while (true) {
    std::string missing;
    std::optional<Error> unanswered;
    std::map<std::string, json> settled;
    for (const std::string& name : names) {
      const auto answer = client.get_agreed("/v1/workloads/" + name);
      if (!answer) {
        if (exit_of(answer.error().code) != Exit::Unavailable) {
          return complain(answer.error(), exit_of(answer.error().code));
        }
        unanswered = answer.error();  // temporary during an election
        continue;
      }
      const json workload = read_json(*answer);
      const std::string summary = workload_status_line(workload);
      if (std::exchange(printed[name], summary) != summary && !target.json())
        std::puts(summary.c_str());
      const std::optional<Status> outcome = outcome_for(name, workload);
      if (outcome && !*outcome) return complain(outcome->error(), Exit::Failed);
      if (!outcome) finished_at.erase(name);
      if (!outcome && !target.json()) print_obstacles(workload, obstacles);
      if (outcome) {
        const auto since = finished_at.try_emplace(name, Clock::now()).first->second;
        if (!has_unproven_instance(workload) ||
            Clock::now() >= std::min(since + kUnprobedRunsFor, end)) {
          settled[name] = workload;
          continue;
        }
      }
      missing += (missing.empty() ? "" : "\n") + summary + "\n" + reasons_for(workload);
    }
    if (std::fflush(stdout) != 0) return Exit::Failed;  // the reader of stdout is gone
    if (missing.empty() && !unanswered) {
      print_remarks(settled);
      return Exit::Done;
    }
    if (Clock::now() >= end) {
      if (unanswered) return complain(*unanswered, Exit::Unavailable);
      return complain({Code::Timeout, "not finished after " + duration_text(timeout) +
                                          ", still in progress:\n" + missing},
                      Exit::Failed);
    }
    std::this_thread::sleep_for(kWaitPollInterval);
  }
}

}  // namespace muster::agent
