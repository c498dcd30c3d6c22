#include "agent/core/coordinator/command_batch.h"

#include <algorithm>

#include "agent/api/command_kinds.h"
#include "agent/core/common_version.h"
#include "failover/state/commands.h"

namespace muster::agent {

void CommandBatch::add(CommandBody body) {
  if (version_of(body) > written_for_ || is_too_early(body)) return;
  Command command{std::move(body), at_, {}};
  command.version = version_for(command.body, written_for_);
  if (failover::apply(scratch_, scratch_.index, command)) commands_.push_back(std::move(command));
}

void CommandBatch::add_all(std::vector<CommandBody> bodies) {
  for (CommandBody& body : bodies) add(std::move(body));
}

// An instance stays on record while it may have a lease: the next coordinator goes by that.
bool CommandBatch::is_too_early(const CommandBody& body) {
  const auto* forget = std::get_if<ForgetInstance>(&body);
  if (forget == nullptr) return false;
  const auto copy = scratch().placements.find(forget->instance);
  if (copy == scratch().placements.end()) return false;
  const Instant until = leases_.held_until(copy->second);
  if (until <= now_) return false;
  again_ = std::min(again_, until);
  // An agent's registration is said once: the plan forgets what has ended.
  InstanceStatus ended = copy->second.status;
  if (copy->second.wanted == Wanted::Run) add(StopInstance{forget->instance, forget->reason});
  if (ended.phase == Phase::Stopped || ended.phase == Phase::Done) return true;
  ended.phase = Phase::Stopped;
  ended.standing = Standing::Standby;
  ended.pid = 0;
  ended.at = at_;
  ended.why = forget->reason;
  add(ReportInstances{{std::move(ended)}});
  return true;
}

}  // namespace muster::agent
