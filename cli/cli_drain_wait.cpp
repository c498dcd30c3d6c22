#include "cli/cli_drain_wait.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_wait.h"
#include "cli/cli_workloads.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kDrainPollInterval = std::chrono::milliseconds(250);
// How long to wait beyond the drain's deadline, for the instances that are stopped only then.
constexpr auto kDrainOverrun = std::chrono::minutes(5);

// Whether `node` is the coordinator and another master could take over.
bool must_hand_over(const json& nodes, const std::string& node, const std::string& coordinator) {
  const std::vector<json> all = objects(nodes, "nodes");
  return coordinator == node && std::any_of(all.begin(), all.end(), [&](const json& one) {
           return yes(one, "master") && yes(one, "registered") &&
                  text(one, "maintenance") != "draining" && field(one, "parting").is_null();
         });
}

}  // namespace

void DrainWait::examine_workload(const json& workload, Progress& progress) {
  const std::string name = text(workload, "name");
  const bool job = yes(workload, "job");
  // The instance of an every-node workload stays on the node, but its active role must move.
  const bool stays = yes(workload, "on_every_node") && !job;
  bool is_on_node = false;
  bool lost = false;
  for (const json& instance : objects(workload, "instances")) {
    if (text(instance, "node") != node_) continue;
    const std::string phase = phase_of(instance);
    const bool has_ended = phase == "lost" || phase == "done" || phase == "failed";
    is_on_node = is_on_node || (!has_ended && (!stays || text(instance, "standing") != "standby"));
    lost = lost || phase == "lost";
  }
  if ((is_on_node || lost) && !stays && !job) {
    // A lost instance does not count as ready, but it still needs a replacement.
    moved_.try_emplace(name, Baseline{number(workload, "ready") + (lost ? 1 : 0),
                                      yes(workload, "has_active") &&
                                          (lost || !text(workload, "active_node").empty())});
  }
  if (is_on_node && yes(workload, "unmanaged")) {
    progress.failed += name + " is not managed, and stays on " + node_ + "\n";
  } else if (is_on_node) {
    progress.pending += name + " is still on " + node_ + "\n" +
                        (field(workload, "unplaceable").empty() ? "" : reasons_of(workload));
  } else if (moved_.contains(name) && !is_workload_settled(workload)) {
    examine_moved(workload, moved_.at(name), progress);
  }
}

void DrainWait::examine_moved(const json& workload, const Baseline& before,
                              Progress& progress) const {
  const bool has_active = !text(workload, "active_node").empty();
  const bool lost_active = before.had_active && yes(workload, "has_active") && !has_active;
  const bool lost_ready =
      number(workload, "ready") < std::min(before.ready, number(workload, "wanted"));
  const bool has_no_node = !field(workload, "unplaceable").empty();
  if ((!lost_active && !lost_ready) || (has_no_node && has_active && can_spare_standby(workload))) {
    progress.notes += "note: " + workload_status_line(workload) + "\n" + reasons_of(workload);
  } else if (has_no_node) {
    progress.failed += reasons_of(workload);
  } else if (const std::string failure = failure_of(workload); !failure.empty()) {
    progress.failed += failure + "\n";
  } else {
    progress.pending += workload_status_line(workload) + "\n" + reasons_of(workload);
  }
}

// Whether the workload still works with a standby missing. The active member of a group may need a
// ready standby to accept writes.
bool DrainWait::can_spare_standby(const json& workload) const {
  if (number(workload, "ready") > 1) return true;
  const auto whole = AgentClient(target_).get("/v1/workloads/" + text(workload, "name"));
  return whole && field(field(field(read_json(*whole), "spec"), "group"), "promote").empty();
}

Result<DrainWait::Progress> DrainWait::read_progress() {
  std::map<std::string, json> answers;
  for (const std::string what : {"nodes", "workloads", "masters"}) {
    const auto answer = AgentClient(target_).get_agreed("/v1/" + what);
    if (!answer) return tl::unexpected<Error>(answer.error());
    answers[what] = read_json(*answer);
  }
  Progress progress;
  for (const json& one : objects(answers["nodes"], "nodes")) {
    if (text(one, "name") == node_) progress.draining = text(one, "maintenance") == "draining";
  }
  for (const json& one : objects(answers["workloads"], "workloads"))
    examine_workload(one, progress);
  if (must_hand_over(answers["nodes"], node_, text(answers["masters"], "coordinator"))) {
    progress.pending += node_ + " is still the coordinator\n";
  }
  return progress;
}

void DrainWait::record_workloads() {
  [[maybe_unused]] const auto progress = read_progress();  // if this fails, the drain fails too
}

Exit DrainWait::until_drained(Duration deadline) {
  const auto end = Clock::now() + deadline + kDrainOverrun;
  while (std::fflush(stdout) == 0) {  // fails once the reader of stdout is gone
    const auto progress = read_progress();
    const bool late = Clock::now() >= end;
    if (!progress) {  // Unavailable is temporary during an election
      const Exit exit = exit_of(progress.error().code);
      if (exit != Exit::Unavailable || late) return complain(progress.error(), exit);
    } else if (!progress->draining) {
      return complain({Code::Conflict, "the drain of " + node_ + " was cancelled"}, Exit::Failed);
    } else if (progress->pending.empty() && progress->failed.empty()) {
      if (!progress->notes.empty()) complain({Code::Conflict, progress->notes}, Exit::Done);
      if (!target_.json()) std::printf("%s is drained\n", node_.c_str());
      return Exit::Done;
    } else if (progress->pending.empty() || late) {
      std::string why = progress->pending + progress->failed;
      why.pop_back();
      return complain({Code::Conflict, "not all work of " + node_ + " is ready elsewhere:\n" + why},
                      Exit::Failed);
    } else if (std::exchange(printed_, progress->pending) != progress->pending && !target_.json()) {
      std::fputs(printed_.c_str(), stdout);
    }
    std::this_thread::sleep_for(kDrainPollInterval);
  }
  return Exit::Failed;
}

void DrainWait::report_removal_progress() {
  const auto progress = read_progress();
  if (!progress || target_.json()) return;
  const std::string pending = progress->pending.empty()
                                  ? "waiting until the agent of " + node_ + " has stopped\n"
                                  : progress->pending;
  if (std::exchange(printed_, pending) != pending) std::fputs(pending.c_str(), stdout);
}

}  // namespace muster::agent
