// Finds the health of a workload.
#include <algorithm>
#include <map>
#include <utility>

#include "base/health/health.h"
#include "base/model/fitness.h"
#include "base/model/instance_index.h"
#include "base/model/legacy_texts.h"
#include "base/model/restart_escalation.h"
#include "base/policy/data_location.h"
#include "base/policy/policy.h"
#include "base/serving/serving.h"
#include "base/text.h"

namespace muster {
namespace {

using Kind = HealthCause;

constexpr std::size_t kReasonsShown = 3;
// Within this time after a node's failure, missing instances are attributed to that failure.
constexpr std::chrono::minutes kMovesWithin{5};
// How long a planned step may leave a workload with too few instances, or with none.
constexpr std::chrono::seconds kPlannedShortageMax{30};
constexpr std::chrono::seconds kPlannedOutageMax{15};

// Ordered from the least to the most informative.
enum class Trouble { None, Starting, Unreachable, ProbeFails, Crashes, CannotStart, GivenUp };

Trouble trouble_of(const ClusterState& state, const WorkloadSpec& spec, const Placement& instance,
                   WallTime now) {
  const InstanceStatus& status = instance.status;
  if (instance.wanted != Wanted::Run) return Trouble::None;
  if (status.phase == Phase::Done) return status.failed ? Trouble::GivenUp : Trouble::None;
  if (instance.lost) return Trouble::None;
  if (cannot_start(status)) return Trouble::CannotStart;
  if (status.paused || is_due_to_node(serving_of(state, spec, instance)))
    return Trouble::Unreachable;
  const bool has_crashed = status.failures && !status.failures->last_exit.empty();

  const bool loops = has_crashed && instance.setbacks() >= kLoopRestartsMin &&
                     std::chrono::abs(now - status.at) < kLoopSettledAfter;
  if (status.why.starts_with(kUnitWasStopped)) return Trouble::Starting;
  if (status.phase == Phase::Backoff || loops) return Trouble::Crashes;
  if (status.standing == Standing::Unfit) return Trouble::ProbeFails;
  if (status.phase == Phase::Ready) return Trouble::None;
  return status.probe.empty() ? Trouble::Starting : Trouble::ProbeFails;
}

std::string text_of(const ClusterState& state, const WorkloadSpec& spec, const Placement& instance,
                    Trouble trouble) {
  const InstanceStatus& status = instance.status;
  const std::string which =
      "instance " + std::to_string(instance.instance) + " on " + instance.node;
  const auto with = [](std::string text, const std::string& why) {
    return why.empty() ? text : text.append(": ").append(why);
  };
  switch (trouble) {
    case Trouble::CannotStart: return with(instance.node, status.why);
    case Trouble::GivenUp: return with(which + " failed", status.why);
    case Trouble::Crashes:
      return with(which + " failed", status.failures ? status.failures->last_exit : status.why);
    case Trouble::ProbeFails:
      return status.standing == Standing::Unfit ? with(which + " cannot become active", status.why)
                                                : with(which + " is not ready", status.probe);
    case Trouble::Unreachable: break;
    case Trouble::None:
    case Trouble::Starting:
      return with(which + " is " + std::string(to_text(status.phase)), status.why);
  }
  if (status.paused) return which + " is paused: its lease has run out";
  const auto node = state.nodes.find(instance.node);
  const NodeCondition* link =
      node == state.nodes.end() ? nullptr : link_condition(node->second, spec);
  return link != nullptr ? with(which, link->text) : which + " is cut off from the coordinator";
}

bool meets_constraints(const NodeInfo& node, const WorkloadSpec& spec) {
  return std::ranges::all_of(spec.constraints, [&](const Constraint& one) {
    return meets(node.name, node.zone, node.labels, one);
  });
}

// Nodes with the same reason are listed together. Nodes that the constraints exclude are mentioned
// only if all nodes are excluded. `reasons` comes from ClusterState::unplaceable.
std::string why_unplaceable(const ClusterState& state, const WorkloadSpec& spec,
                            const std::vector<std::string>& reasons) {
  std::map<std::string, std::vector<std::string>> nodes;  // by reason
  std::vector<std::string> general;
  std::vector<std::string> ruled_out;
  for (const std::string& entry : reasons) {
    const std::size_t colon = entry.find(": ");
    const auto node = state.nodes.find(entry.substr(0, colon));
    if (node == state.nodes.end()) {
      general.push_back(entry);
    } else if (!meets_constraints(node->second.info, spec)) {
      ruled_out.push_back(entry);
    } else {
      nodes[entry.substr(colon + 2)].push_back(node->first);
    }
  }
  std::vector<std::string> lines;
  lines.reserve(nodes.size() + general.size() + 1);
  for (const auto& [reason, names] : nodes)
    lines.push_back(first_of(names, kReasonsShown, ", ").append(": ").append(reason));
  if (nodes.empty() && !ruled_out.empty()) lines.push_back(first_of(ruled_out, 1));
  lines.insert(lines.begin(), general.begin(), general.end());
  return first_of(lines, kReasonsShown);
}

class Diagnosis {
 public:
  Diagnosis(const ClusterState& state, const WorkloadRecord& record,
            const CowMap<std::string, std::string>* waits, WallTime now)
      : state_(state), record_(record), now_(now) {
    const std::string& name = record.spec.name;
    if (const auto found = state.unplaceable.find(name); found != state.unplaceable.end()) {
      is_unplaceable_ = true;
      health_.obstacle = why_unplaceable(state, record.spec, found->second);
      obstacle_ = "no node can run it: " + health_.obstacle;
    } else if (waits != nullptr && waits->contains(name)) {
      obstacle_ = waits->at(name);
    }
  }

  WorkloadHealth of_job() &&;
  WorkloadHealth of_service() &&;

 private:
  void count(const Placement& instance);
  void quote_worst();
  WorkloadHealth as(Kind kind, const std::string& text);
  [[nodiscard]] bool has_own_fault() const;
  [[nodiscard]] bool is_explained_by_loss() const;
  [[nodiscard]] bool lacks_only_maintained() const;

  const ClusterState& state_;
  const WorkloadRecord& record_;
  WallTime now_;
  bool is_unplaceable_ = false;
  std::string obstacle_;  // what the planner waits for
  WorkloadHealth health_;
  const Placement* worst_ = nullptr;
  Trouble trouble_ = Trouble::None;        // the trouble of worst_
  const NodeRecord* lost_with_ = nullptr;  // the most recently failed node that had an instance
  std::size_t present_ = 0;
  std::size_t done_ = 0;
  bool serves_ = false;
  WallTime changed_at_{};
};

WorkloadHealth Diagnosis::as(Kind kind, const std::string& text) {
  health_.cause = kind;
  if (!health_.is_down()) health_.state = HealthState::Degraded;
  health_.text = shortened(text, 2 * kCauseBytesMax);
  return std::move(health_);
}

WorkloadHealth Diagnosis::of_job() && {
  const auto job = state_.jobs.find(record_.spec.name);
  const JobRun* run = job == state_.jobs.end() ? nullptr : job->second.failing_run();
  health_.since = record_.applied_at;
  health_.is_expected = is_unplaceable_ && lacks_only_maintained();
  if (is_unplaceable_) return as(Kind::Unplaceable, obstacle_);
  if (run == nullptr) return {};
  health_.since = std::max(run->began, run->ended);
  health_.instance = run->instance;
  return as(Kind::JobFailed, run->failure_text());
}

void Diagnosis::count(const Placement& instance) {
  const InstanceStatus& status = instance.status;
  const WorkloadSpec& spec = record_.spec;
  const Serving serving = serving_of(state_, spec, instance);
  serves_ = serves_ || serving == Serving::Yes;
  const auto node = state_.nodes.find(instance.node);
  if (instance.lost && node != state_.nodes.end()) {
    changed_at_ = std::max(changed_at_, node->second.since);
    const bool is_later = lost_with_ == nullptr || node->second.since > lost_with_->since;
    if (node->second.state == NodeState::Failed && is_later) lost_with_ = &node->second;
  }
  if (!instance.lost) changed_at_ = std::max(changed_at_, std::min(status.at, now_));
  if (instance.wanted == Wanted::Run) {
    present_ += instance.lost ? 0 : 1;
    done_ += status.phase == Phase::Done && !status.failed ? 1 : 0;
    health_.ready += can_serve(serving) ? 1 : 0;
  }
  const Trouble trouble = trouble_of(state_, spec, instance, now_);
  if (trouble <= trouble_) return;
  trouble_ = trouble;
  worst_ = &instance;
}

void Diagnosis::quote_worst() {
  const InstanceStatus& status = worst_->status;
  health_.instance = worst_->instance;
  health_.node = worst_->node;
  if (trouble_ == Trouble::Unreachable) health_.parent = {"node", worst_->node};
  if (worst_->was_ready && record_.replicas() == 1 && !record_.spec.on_every_node &&
      !may_end(action_for(record_.spec, Cause::Unready)))
    health_.remedy = why_left_alone(record_.spec);
  health_.since = std::max(worst_->placed_at, worst_->unready_since);
  if (!status.failures || trouble_ < Trouble::ProbeFails || trouble_ == Trouble::CannotStart)
    return;
  const RecentFailures& failures = *status.failures;
  health_.output = failures.output;
  if (!failures.answer.empty())
    health_.output.append(health_.output.empty() ? "" : "\n").append(failures.answer);
}

// A probe that fails while a new instance is starting is not a fault yet.
bool Diagnosis::has_own_fault() const {
  return worst_ != nullptr && trouble_ == Trouble::ProbeFails &&
         (worst_->status.was_ready || worst_->status.standing == Standing::Unfit ||
          now_ - health_.since >= kDownFor);
}

bool Diagnosis::is_explained_by_loss() const {
  if (lost_with_ == nullptr || has_own_fault() || trouble_ == Trouble::Unreachable) return false;
  return now_ - lost_with_->since < kMovesWithin ||
         (present_ < health_.wanted && !obstacle_.empty()) || present_ == 0;
}

bool Diagnosis::lacks_only_maintained() const {
  const std::size_t maintained = health_.is_down() ? 0 : nodes_in_maintenance(state_, now_);
  return maintained != 0 && health_.ready + maintained >= health_.wanted;
}

WorkloadHealth Diagnosis::of_service() && {
  const WorkloadSpec& spec = record_.spec;
  changed_at_ = record_.applied_at;
  for (const Placement* instance : placements_of(state_, spec.name)) count(*instance);
  health_.wanted = !has_instances(spec) ? 0 : spec.on_every_node ? present_ : record_.replicas();
  if (is_down(state_, record_)) health_.state = HealthState::Down;
  health_.since = changed_at_;
  if (worst_ != nullptr) quote_worst();
  const Outage* outage = health_.is_down() ? open_outage(state_, spec.name) : nullptr;
  if (outage != nullptr) health_.since = outage->from;
  const std::string instance = worst_ == nullptr ? "" : text_of(state_, spec, *worst_, trouble_);
  if (const WorkloadRollout& roll = record_.roll; roll.pause > Pause::Asked) {
    health_.since = roll.progress_at;
    const bool came_later = outage != nullptr && outage->from > roll.progress_at;
    return as(Kind::RolloutFailed, (came_later ? outage->cause + "; before that, " : "") +
                                       "revision " + std::to_string(record_.revision) + ": " +
                                       roll.why);
  }
  if (record_.unmanaged) return {};
  if (outage != nullptr && serves_) return as(Kind::FailsClients, outage->cause);
  if (worst_ != nullptr && trouble_ == Trouble::GivenUp)
    return as(given_up(state_, *worst_) == GivenUp::There ? Kind::Crashing : Kind::GivenUp,
              instance);
  if (trouble_ == Trouble::CannotStart) return as(Kind::CannotStart, instance);
  if (trouble_ == Trouble::Crashes)  // a member is also restarted if its promotion fails
    return as(spec.group && health_.is_down() ? Kind::NoActive : Kind::Crashing, instance);
  if (health_.ready + done_ >= health_.wanted && !health_.is_down() && !is_unplaceable_) return {};
  if (is_explained_by_loss()) {
    const std::string next = obstacle_.empty() ? instance : obstacle_;
    health_.node = lost_with_->info.name;
    health_.parent = {"node", health_.node};
    health_.instance = 0;
    health_.output.clear();
    health_.obstacle = class_of(spec) == WorkloadClass::Local ? waits_for_data_text(*lost_with_)
                       : is_unplaceable_                      ? "no other node can run it"
                                                              : next;
    return as(Kind::NodeLost,
              "node " + health_.node + " failed" + (next.empty() ? "" : "; " + next));
  }
  if (is_unplaceable_ && !has_own_fault()) {
    health_.remedy = class_of(spec) == WorkloadClass::Local && !homes_of(state_, record_).empty()
                         ? "let the node that has its data run it again"
                         : "";
    health_.is_expected = lacks_only_maintained();
    health_.planned = waits_by_plan(state_, record_, now_);
    return as(Kind::Unplaceable, obstacle_);
  }
  health_.is_expected =
      !has_own_fault() && trouble_ != Trouble::Unreachable &&
      ((health_.instance == 0 && lacks_only_maintained()) ||
       now_ - health_.since < (health_.is_down() ? kPlannedOutageMax : kPlannedShortageMax));
  std::string text = !instance.empty()    ? instance
                     : !obstacle_.empty() ? obstacle_
                                          : "its instances are being replaced";
  if (outage != nullptr && trouble_ <= Trouble::Starting)  // "starting" alone explains nothing
    text.append("; before that, ").append(outage->cause);
  return as(health_.is_down() && has_active(spec) &&
                    (health_.ready != 0 || worst_ == nullptr ||
                     worst_->status.standing == Standing::Unfit)
                ? Kind::NoActive
                : Kind::NotReady,
            text);
}

}  // namespace

WorkloadHealth health_of(const ClusterState& state, const WorkloadRecord& record,
                         const CowMap<std::string, std::string>* waits, WallTime now) {
  Diagnosis diagnosis(state, record, waits, now);
  WorkloadHealth health =
      record.spec.job ? std::move(diagnosis).of_job() : std::move(diagnosis).of_service();
  const auto log = state.outages.find(record.spec.name);
  const bool has_log = log != state.outages.end();
  health.planned = health.planned || (has_log && is_within(log->second.planned, now));
  if (!health.is_down() && !record.spec.job && !is_wanted(state, record))
    health.state = HealthState::Unknown;
  if (health.state == HealthState::Up && !has_log) health.state = HealthState::Unknown;
  return health;
}

}  // namespace muster
