#include "workloads/spec/check_rules.h"

#include <algorithm>
#include <array>

#include "base/model/alert_record.h"
#include "base/model/node_action.h"
#include "base/quantity.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/registration_rules.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kCheckLabelsMax = 16;
constexpr std::uint32_t kActionAttemptsMax = 100;
constexpr std::array<std::string_view, 6> kAlertsOwnLabels{"alertname", "check",    "cluster",
                                                           "node",      "severity", "zone"};

void check_nodes(const CheckSpec& spec, std::vector<Problem>& out) {
  const ProbeKind kind = spec.probe.kind;
  const bool has_from = spec.count != 0 || spec.quorum != 0;
  if (kind == ProbeKind::Heartbeat) {
    if (has_from || spec.on_every_node || !spec.constraints.empty())
      out.push_back({has_from             ? "from"
                     : spec.on_every_node ? "on"
                                          : "constraints",
                     "has no meaning: a heartbeat check runs on no node"});
    if (spec.probe.success_threshold != 1)
      out.push_back({"successThreshold", "must be 1: one ping is enough"});
    return;
  }
  const std::uint32_t count = spec.count != 0 ? spec.count : kDefaultCheckers;
  if (has_from && spec.on_every_node) {
    out.push_back({"on", "contradicts from: remove one of the two"});
  } else if (has_from && is_local(kind) && kind != ProbeKind::Exec) {
    out.push_back({"from", "has no meaning: " + std::string(key_of(kind)) +
                               " examines a node, so select the nodes with constraints"});
  } else if (count > kCheckersMax) {
    out.push_back(
        {"from.count", "is more than " + std::to_string(kCheckersMax) + ": write on: every node"});
  } else if (spec.quorum > count) {
    out.push_back({"from.quorum", std::to_string(spec.quorum) + " is more than the count, " +
                                      std::to_string(count)});
  }
  if (spec.constraints.size() > kConstraintsMax)
    return out.push_back({"constraints", "more than " + std::to_string(kConstraintsMax)});
  for (std::size_t i = 0; i < spec.constraints.size(); ++i) {
    const Constraint& one = spec.constraints[i];
    if (valid_label_key(one.label) && valid_label_value(one.value)) continue;
    out.push_back({"constraints[" + std::to_string(i) + "]",
                   in_quotes(to_text(one)) + " is not a label with a value"});
  }
}

void check_labels(const CheckSpec& spec, std::vector<Problem>& out) {
  if (spec.severity.size() > 63 || !valid_label_key(spec.severity))
    out.push_back({"severity",
                   in_quotes(spec.severity) + " is not a word such as critical, warning or info"});
  if (spec.labels.size() > kCheckLabelsMax)
    return out.push_back({"labels", "more than " + std::to_string(kCheckLabelsMax)});
  for (const auto& [name, value] : spec.labels) {
    if (!valid_label_name(name)) {
      out.push_back({"labels." + name,
                     in_quotes(name) + " is not a label of an alert: write letters, digits and _"});
    } else if (std::ranges::count(kAlertsOwnLabels, name) != 0) {
      out.push_back({"labels." + name, name == "severity" ? "write severity beside labels"
                                                          : "muster sets this label itself"});
    } else if (!valid_label_value(value)) {
      out.push_back({"labels." + name, in_quotes(value) + " is not a label's value"});
    }
  }
}

void check_repetition(const CheckSpec& spec, std::vector<Problem>& out) {
  const bool has_retry = spec.retry != Duration{0};
  if (spec.probe.kind == ProbeKind::Heartbeat && (has_retry || spec.failed_runs)) {
    return out.push_back({has_retry ? "retrySeconds" : "failedRuns",
                          "has no meaning: a heartbeat check has no runs"});
  }
  if (has_retry && (spec.retry < std::chrono::milliseconds(50) || spec.retry > spec.probe.period))
    out.push_back(
        {"retrySeconds", duration_text(spec.retry) + " is not between 50ms and periodSeconds"});
  if (!spec.failed_runs) return;
  const auto [window, warning, failing] = *spec.failed_runs;
  if (window < FailedRuns::kWindowMin || window > FailedRuns::kWindowMax)
    out.push_back({"failedRuns.window", "is not between 10 and 64"});
  if (warning == 0 || warning > failing || failing > 100)
    out.push_back({"failedRuns.warning", "is not between 1% and failing"});
}

void check_dependencies(const CheckSpec& spec, std::vector<Problem>& out) {
  if (spec.depends_on.size() > kDependenciesMax)
    return out.push_back({"dependsOn", "more than " + std::to_string(kDependenciesMax)});
  for (std::size_t i = 0; i < spec.depends_on.size(); ++i) {
    const std::string& name = spec.depends_on[i];
    if (valid_name(name) && name != spec.name) continue;
    out.push_back({"dependsOn[" + std::to_string(i) + "]",
                   in_quotes(name) + " is not the name of another check or of a workload"});
  }
}

void check_action(const CheckSpec& spec, const CheckAction& action, std::vector<Problem>& out) {
  if (!is_per_node(spec)) {
    out.push_back({"onFailure",
                   "acts on the node whose check fails, so it needs a state for each node: write "
                   "on: every node, with constraints"});
  }
  const std::string& unit = action.restart_unit;
  if (action.run.empty() == unit.empty()) {
    out.push_back({"onFailure", "needs either run or restartUnit"});
  } else if (unit.empty()) {
    for (Problem& problem : command_problems("onFailure.run", action.run))
      out.push_back(std::move(problem));
  } else if (!valid_service(unit) || is_template(unit)) {
    out.push_back(
        {"onFailure.restartUnit", in_quotes(unit) + " is not a service, such as nginx.service"});
  } else if (unit == "muster.service") {
    out.push_back({"onFailure.restartUnit", "is the agent, which would forget its attempts"});
  } else if (const std::string why = why_not_restartable(unit); !why.empty()) {
    out.push_back({"onFailure.restartUnit", unit + " " + why + ": no check may restart it"});
  }
  if (action.attempts < 1 || action.attempts > kActionAttemptsMax)
    out.push_back(
        {"onFailure.attempts", "is not between 1 and " + std::to_string(kActionAttemptsMax)});
  if (action.interval < std::chrono::seconds(1) || action.interval > std::chrono::hours(24 * 366))
    out.push_back(
        {"onFailure.interval", duration_text(action.interval) + " is not between 1s and 366d"});
}

}  // namespace

std::string public_name_problem(const std::string& name) {
  const bool is_blank = !name.empty() && name.find_first_not_of(' ') == name.npos;
  if (name.size() <= kPublicNameBytesMax && one_line_text(name) && !is_blank) return "";
  return "is not one line of at most " + std::to_string(kPublicNameBytesMax) + " bytes";
}

std::vector<Problem> problems(const CheckSpec& spec) {
  if (spec.registered) return registered_check_problems(spec);
  std::vector<Problem> out = probe_problems("", spec.probe, ProbeOwner::Check);
  if (!valid_name(spec.name) || !spec.workload.empty()) {
    out.push_back({"name", in_quotes(spec.name) + " is not a name: write 1 to 63 of a-z, 0-9, - "
                                                  "and ., with a letter or digit at both ends"});
  }
  check_nodes(spec, out);
  check_labels(spec, out);
  check_repetition(spec, out);
  check_dependencies(spec, out);
  if (std::string why = public_name_problem(spec.public_name); !why.empty())
    out.push_back({"publicName", std::move(why)});
  if (spec.on_failure) check_action(spec, *spec.on_failure, out);
  const bool has_user = action_of(spec.probe, "").kind != NodeAction::Kind::Observe ||
                        (spec.on_failure && !spec.on_failure->run.empty());
  if (!valid_user(spec.user)) {
    out.push_back({"user", in_quotes(spec.user) + " is not a user's name or number"});
  } else if (!spec.user.empty() && !has_user) {
    out.push_back({"user", "has no effect without exec, onFailure.run, a file or a Unix socket"});
  }
  return out;
}

}  // namespace muster::workloads
