#include "agent/cli/cli_drain_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include <nlohmann/json.hpp>

#include "agent/cli/cli_agent.h"
#include "agent/cli/cli_answers.h"
#include "agent/cli/cli_wait.h"
#include "agent/cli/cli_workloads.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kLookEvery = std::chrono::milliseconds(250);
constexpr auto kDrainOverrun = std::chrono::minutes(5);  // for what is stopped at the deadline

// The coordinator, if it is this node and another master could take its place.
bool must_hand_over(const json& nodes, const std::string& node, const std::string& coordinator) {
  const std::vector<json> all = objects(nodes, "nodes");
  return coordinator == node && std::any_of(all.begin(), all.end(), [&](const json& one) {
           return yes(one, "master") && yes(one, "registered") &&
                  text(one, "maintenance") != "draining" && field(one, "parting").is_null();
         });
}

}  // namespace

void DrainWait::look_at(const json& workload, Look& seen) {
  const std::string name = text(workload, "name");
  const bool job = yes(workload, "job");
  const bool stays = yes(workload, "on_every_node") && !job;  // but not as the active instance
  bool there = false;
  bool lost = false;
  for (const json& instance : objects(workload, "instances")) {
    if (text(instance, "node") != node_) continue;
    const std::string phase = phase_of(instance);
    const bool over = phase == "lost" || phase == "done" || phase == "failed";
    there = there || (!over && (!stays || text(instance, "standing") != "standby"));
    lost = lost || phase == "lost";
  }
  if ((there || lost) && !stays && !job) {
    // A lost instance is not among the ready ones, and still has to be replaced.
    moved_.try_emplace(name, Before{number(workload, "ready") + (lost ? 1 : 0),
                                    yes(workload, "has_active") &&
                                        (lost || !text(workload, "active_node").empty())});
  }
  if (there && yes(workload, "unmanaged")) {
    seen.failed += name + " is not managed, and stays on " + node_ + "\n";
  } else if (there) {
    seen.open += name + " is still on " + node_ + "\n" +
                 (field(workload, "unplaceable").empty() ? "" : reasons_of(workload));
  } else if (moved_.contains(name) && !is_workload_settled(workload)) {
    judge_moved(workload, moved_.at(name), seen);
  }
}

void DrainWait::judge_moved(const json& workload, const Before& before, Look& seen) const {
  const bool has_active = !text(workload, "active_node").empty();
  const bool lost_active = before.had_active && yes(workload, "has_active") && !has_active;
  const bool lost_ready =
      number(workload, "ready") < std::min(before.ready, number(workload, "wanted"));
  const bool has_no_node = !field(workload, "unplaceable").empty();
  if ((!lost_active && !lost_ready) || (has_no_node && has_active && can_spare_standby(workload))) {
    seen.notes += "note: " + standing_of(workload) + "\n" + reasons_of(workload);
  } else if (has_no_node) {
    seen.failed += reasons_of(workload);
  } else if (const std::string failure = failure_of(workload); !failure.empty()) {
    seen.failed += failure + "\n";
  } else {
    seen.open += standing_of(workload) + "\n" + reasons_of(workload);
  }
}

// The active member of a group may need a standby to accept writes.
bool DrainWait::can_spare_standby(const json& workload) const {
  if (number(workload, "ready") > 1) return true;
  const auto whole = AgentClient(target_).get("/v1/workloads/" + text(workload, "name"));
  return whole && field(field(field(read_json(*whole), "spec"), "group"), "promote").empty();
}

Result<DrainWait::Look> DrainWait::look() {
  std::map<std::string, json> said;
  for (const std::string what : {"nodes", "workloads", "masters"}) {
    const auto answer = AgentClient(target_).get_agreed("/v1/" + what);
    if (!answer) return tl::unexpected<Error>(answer.error());
    said[what] = read_json(*answer);
  }
  Look seen;
  for (const json& one : objects(said["nodes"], "nodes")) {
    if (text(one, "name") == node_) seen.draining = text(one, "maintenance") == "draining";
  }
  for (const json& one : objects(said["workloads"], "workloads")) look_at(one, seen);
  if (must_hand_over(said["nodes"], node_, text(said["masters"], "coordinator"))) {
    seen.open += node_ + " is still the coordinator\n";
  }
  return seen;
}

void DrainWait::note_workloads() {
  [[maybe_unused]] const auto seen = look();  // who does not answer refuses the drain, too
}

Exit DrainWait::until_drained(Duration deadline) {
  const auto end = Clock::now() + deadline + kDrainOverrun;
  while (std::fflush(stdout) == 0) {  // else nobody reads any more
    const auto seen = look();
    const bool late = Clock::now() >= end;
    if (!seen) {  // an election ends
      const Exit exit = exit_of(seen.error().code);
      if (exit != Exit::Unavailable || late) return complain(seen.error(), exit);
    } else if (!seen->draining) {
      return complain({Code::Conflict, "the drain of " + node_ + " was called off"}, Exit::Failed);
    } else if (seen->open.empty() && seen->failed.empty()) {
      if (!seen->notes.empty()) complain({Code::Conflict, seen->notes}, Exit::Done);
      if (!target_.json()) std::printf("%s is drained\n", node_.c_str());
      return Exit::Done;
    } else if (seen->open.empty() || late) {
      std::string why = seen->open + seen->failed;
      why.pop_back();
      return complain({Code::Conflict, "not all work of " + node_ + " is ready elsewhere:\n" + why},
                      Exit::Failed);
    } else if (std::exchange(told_, seen->open) != seen->open && !target_.json()) {
      std::fputs(told_.c_str(), stdout);
    }
    std::this_thread::sleep_for(kLookEvery);
  }
  return Exit::Failed;
}

void DrainWait::tell_of_removal() {
  const auto seen = look();
  if (!seen || target_.json()) return;
  const std::string open =
      seen->open.empty() ? "waiting until the agent of " + node_ + " has stopped\n" : seen->open;
  if (std::exchange(told_, open) != open) std::fputs(open.c_str(), stdout);
}

}  // namespace muster::agent
