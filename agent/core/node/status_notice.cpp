#include "agent/core/node/status_notice.h"

#include <string>
#include <utility>

#include "base/model/legacy_texts.h"
#include "base/model/restart_escalation.h"

namespace muster::agent {
namespace {

Level level_of(const InstanceStatus& status) {
  const bool down = status.phase == Phase::Backoff || status.phase == Phase::Refused;
  // An instance that is starting or healthy has no `why`.
  const bool up = status.phase == Phase::Running || status.phase == Phase::Ready;
  const bool worse = up && !status.why.empty() && status.why != kAdopted;
  return down || worse || status.failed ? Level::Warning : Level::Info;
}

}  // namespace

Notice notice_of(const StatusChanged& changed) {
  const InstanceStatus& status = changed.status;
  Subject about{changed.workload, status.instance, {}};
  std::string text = instance_label(about) + " is " + std::string(to_text(status.phase));
  if (status.standing != Standing::Standby) text += " and " + std::string(to_text(status.standing));
  if (status.pid != 0) text += ", pid " + std::to_string(status.pid);
  if (!status.why.empty()) text += ": " + status.why;
  if (status.why.find(status.probe) == std::string::npos) text += ", not ready: " + status.probe;
  text += next_start_text(status);
  return {level_of(status), std::move(text), std::move(about)};
}

}  // namespace muster::agent
