#include "agent/cli/cli_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <thread>

#include <nlohmann/json.hpp>

#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_workloads.h"
#include "base/json_text.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kLookEvery = std::chrono::milliseconds(250);
constexpr auto kRemarksWithin = std::chrono::seconds(2);

// On every node, its roll-out is over but for nodes that were not waited for.
bool is_out_but_for_some(const json& workload) {
  const std::vector<json> copies = objects(workload, "instances");
  return yes(workload, "on_every_node") && number(field(workload, "rollout"), "old") != 0 &&
         std::all_of(copies.begin(), copies.end(), [&](const json& copy) {
           const bool newest = number(copy, "revision") == number(workload, "revision");
           return yes(copy, "lost") ||
                  (text(copy, "wanted") == "run" && (!newest || phase_of(copy) == "ready"));
         });
}

// What a copy that is not ready says, and why one finds no node.
std::string reasons_for(const json& workload) {
  std::string out = reasons_of(workload);
  for (const json& copy : objects(workload, "instances")) {
    if (yes(copy, "lost") || phase_of(copy) == "ready") continue;
    out += "instance " + digits(copy, "instance") + " on " + text(copy, "node") + " is " +
           phase_of(copy) + ": " + why_of(copy) + "\n";
  }
  if (!out.empty()) out.pop_back();
  return out;
}

void tell_remarks(const std::map<std::string, json>& workloads) {
  for (const auto& [name, workload] : workloads) {
    for (const json& copy : objects(workload, "instances")) {
      const std::string remark = remark_on(copy);
      if (remark.empty()) continue;
      std::string line = "instance " + digits(copy, "instance") + " of " + name;
      line.append(" on ").append(text(copy, "node")).append(": ").append(remark);
      complain({Code::Conflict, std::move(line)}, Exit::Done);
    }
  }
}

// How a change of it has ended; nothing: it has not. A failure is for people.
std::optional<Status> outcome_of(const AgentClient& client, const json& workload, bool was_over) {
  const std::string name = text(workload, "name");
  if (yes(workload, "job")) {
    const json job = read_json(client.get("/v1/jobs/" + name).value_or(""));
    const json& run = field(job, "last_run");
    if (!text(job, "schedule").empty() || text(run, "state") == "succeeded") return Status();
    if (text(run, "state") != "failed") return std::nullopt;
    return fail(Code::Conflict,
                "run " + digits(run, "run") + " of " + name + " has failed: " + text(run, "why"));
  }
  const json& rollout = field(workload, "rollout");
  const std::string why = text(rollout, "why").empty() ? "" : ": " + text(rollout, "why");
  if (yes(rollout, "needs_operator"))
    return fail(Code::Conflict, "the rollout of " + name + " is paused" + why);
  if (yes(rollout, "under_way")) return std::nullopt;
  if (text(rollout, "state") == "reverted" && !was_over)
    return fail(Code::Conflict,
                name + " was rolled back to revision " + digits(rollout, "like") + why);
  if (const std::string failure = failure_of(workload); !failure.empty())
    return fail(Code::Conflict, failure);
  if (is_out_but_for_some(workload)) {
    if (const std::string waiting = text(workload, "waiting"); !waiting.empty())
      complain({Code::Conflict, name + ": " + waiting}, Exit::Done);
    return Status();
  }
  return is_workload_settled(workload) ? std::optional(Status()) : std::nullopt;
}

}  // namespace

bool is_workload_settled(const json& workload) {
  std::int64_t good = 0;
  for (const json& copy : objects(workload, "instances")) {
    const std::string phase = phase_of(copy);
    const bool current =
        number(copy, "revision") == number(workload, "revision") && text(copy, "wanted") == "run";
    // A job stays done when its node goes, but one for every node is not wanted there any more.
    const bool stays = current && phase == "done" && !yes(workload, "on_every_node");
    if (yes(copy, "lost") && !stays) continue;
    if (!current) return false;  // it is still to go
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
  std::map<std::string, std::int64_t> over;  // an earlier rollback says nothing of this version
  for (const json& workload : objects(read_json(*before), "workloads")) {
    const std::string name = text(workload, "name");
    const auto is_used = [&](const json& version) {
      const json& names = field(version, "used_by");
      return std::find(names.begin(), names.end(), name) != names.end();
    };
    if (std::ranges::none_of(all, is_used)) continue;
    users.push_back(name);
    if (std::ranges::any_of(newest, is_used)) over[name] = number(workload, "revision");
  }
  if (users.empty() && !target.json())
    std::puts("no workload has to take it: there is nothing to wait for");
  return wait_for_workloads(target, users, *limit, over);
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
      std::this_thread::sleep_for(kLookEvery / 5);
      continue;
    }
    tell_remarks({{*name, workload}});
    if (!known) {
      complain(
          {Code::Timeout, "should the unit of " + *name + " be enabled, it starts at boot on " +
                              "every node: \"muster workloads " + *name +
                              "\" says so once its instances are ready"},
          Exit::Done);
    }
    ++name;
  }
}

Exit wait_until(const Target& target, const std::string& path, const Judge& judge) {
  constexpr auto kUnansweredMax = std::chrono::minutes(1);
  for (auto answered = Clock::now(); std::fflush(stdout) == 0;
       std::this_thread::sleep_for(kLookEvery)) {
    const auto answer = AgentClient(target).get_agreed(path);
    if (answer) {
      answered = Clock::now();
      if (const std::optional<Exit> exit = judge(read_json(*answer))) return *exit;
    } else if (const Exit exit = exit_of(answer.error().code);
               exit != Exit::Unavailable || Clock::now() - answered > kUnansweredMax) {
      return complain(answer.error(), exit);
    }
  }
  return Exit::Failed;  // nobody reads any more
}

Exit wait_for_workloads(const Target& target, const std::vector<std::string>& names,
                        Duration patience, const std::map<std::string, std::int64_t>& over) {
  const AgentClient client(target);
  const auto end = Clock::now() + patience;
  std::map<std::string, std::string> said;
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
        unanswered = answer.error();  // an election ends
        continue;
      }
      const json workload = read_json(*answer);
      const std::string standing = standing_of(workload);
      const bool rolls = yes(field(workload, "rollout"), "under_way");
      const std::string told = standing + "\n" + (rolls ? reasons_of(workload) : "");
      if (std::exchange(said[name], told) != told && !target.json())
        std::fputs(told.c_str(), stdout);
      const bool was_over = over.contains(name) && over.at(name) == number(workload, "revision");
      if (const std::optional<Status> outcome = outcome_of(client, workload, was_over)) {
        if (!*outcome) return complain(outcome->error(), Exit::Failed);
        settled[name] = workload;
        continue;
      }
      missing += (missing.empty() ? "" : "\n") + standing + "\n" + reasons_for(workload);
    }
    if (std::fflush(stdout) != 0) return Exit::Failed;  // nobody reads any more
    if (missing.empty() && !unanswered) {
      tell_remarks(settled);
      return Exit::Done;
    }
    if (Clock::now() >= end) {
      if (unanswered) return complain(*unanswered, Exit::Unavailable);
      return complain({Code::Timeout, "not finished after " + duration_text(patience) +
                                          ", and it goes on:\n" + missing},
                      Exit::Failed);
    }
    std::this_thread::sleep_for(kLookEvery);
  }
}

}  // namespace muster::agent
