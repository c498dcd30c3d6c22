#include "workloads/fencing/posix_paused.h"

#include "workloads/addresses/posix_addresses.h"
#include "workloads/fencing/posix_freezer.h"
#include "workloads/process/posix_proc.h"

namespace muster::workloads {

PausedInstances::Outcome PausedInstances::hold(const GuardTable::Entry& entry) {
  const GuardedInstance& guard = entry.guard;
  // If a unit's main process has exited, systemd starts the next in a group that is not frozen.
  if (has_ended(guard.leader.pid, guard.leader.start_time)) return Outcome::Failed;
  const auto known = groups_.find(entry.sum);
  const Result<std::string> group = known != groups_.end() ? known->second : freezer_of(guard);
  if (!group) return Outcome::Failed;
  const bool was_frozen = is_frozen(*group);
  if (!was_frozen && !freeze_whole(*group)) return Outcome::Failed;
  if (known == groups_.end() && !guard.paused) remove_addresses(guard);
  held_.emplace(entry.sum, *group);
  return was_frozen ? Outcome::Unchanged : Outcome::Frozen;
}

// If removal fails, the kernel removes the address when its lifetime expires.
void remove_addresses(const GuardedInstance& guard) {
  if (!guard.address.ip.empty()) (void)remove_address(guard.address);
  for (const FloatingAddress& address : guard.more_addresses) (void)remove_address(address);
}

}  // namespace muster::workloads
