#include "workloads/spec/unit_validation.h"

#include <array>
#include <string>
#include <utility>

#include "base/model/node_action.h"
#include "workloads/spec/unit_name.h"

namespace muster::workloads {
namespace {

// Returns the keys that the spec sets although they apply only to a command, and not to a unit.
std::vector<std::string> command_only_keys(const WorkloadSpec& spec) {
  const std::array given{std::pair{"env", !spec.env.empty() || has_secret_variables(spec)},
                         std::pair{"stopSignal", !spec.stop_signal.empty()},
                         std::pair{"killMode", spec.kill_mode != KillMode{}},
                         std::pair{"files", !spec.files.empty()},
                         std::pair{"user", !spec.user.empty()},
                         std::pair{"dynamicUser", spec.dynamic_user},
                         std::pair{"delegate", spec.delegate},
                         std::pair{"workingDir", !spec.working_dir.empty()},
                         std::pair{"limits", spec.limits != Limits{}}};
  std::vector<std::string> keys;
  for (const auto& [key, there] : given) {
    if (there) keys.emplace_back(key);
  }
  return keys;
}

std::vector<Problem> problems_of_unit(const WorkloadSpec& spec) {
  if (!valid_service(spec.unit)) {
    return {{"unit", in_quotes(spec.unit) + " is not the name of a service: write one as " +
                         "`systemctl` shows it, such as postgresql.service, or a template such as "
                         "web@.service"}};
  }
  if (const std::string reserved = why_reserved(spec.unit); !reserved.empty()) {
    return {{"unit", spec.unit + " " + reserved + ": no workload may start, stop or move it"}};
  }
  std::vector<Problem> found;
  if (!spec.command.empty()) {
    found.push_back({"command", "is there beside unit: what " + spec.unit +
                                    " runs, its own file says. Leave out one of the two"});
  }
  for (const std::string& key : command_only_keys(spec)) {
    found.push_back({key, "is for a command: " + spec.unit + " has it in its own file"});
  }
  return found;
}

}  // namespace

std::vector<Problem> unit_problems(const WorkloadSpec& spec) {
  if (spec.driver == "systemd") {
    if (!spec.unit.empty()) return problems_of_unit(spec);
    if (!spec.dynamic_user || spec.user.empty()) return {};
    return {{"user", "is there beside dynamicUser, which makes one up. Leave out one of the two"}};
  }
  std::vector<Problem> found;
  for (const auto& [key, there] :
       {std::pair{"unit", !spec.unit.empty()}, std::pair{"dynamicUser", spec.dynamic_user},
        std::pair{"delegate", spec.delegate}}) {
    if (there) found.push_back({key, "takes driver: systemd"});
  }
  return found;
}

}  // namespace muster::workloads
