#include "workloads/fencing/posix_paused.h"

#include "workloads/addresses/posix_addresses.h"
#include "workloads/fencing/posix_freezer.h"
#include "workloads/process/posix_proc.h"

namespace muster::workloads {

PausedInstances::Outcome PausedInstances::hold(const GuardTable::Entry& entry) {
  const GuardedCopy& copy = entry.copy;
  // systemd would start the next process of a unit in a group that is not frozen.
  if (has_ended(copy.leader.pid, copy.leader.start_time)) return Outcome::Failed;
  const auto known = groups_.find(entry.sum);
  const Result<std::string> group = known != groups_.end() ? known->second : freezer_of(copy);
  if (!group) return Outcome::Failed;
  const bool was_frozen = is_frozen(*group);
  if (!was_frozen && !freeze_whole(*group)) return Outcome::Failed;
  if (known == groups_.end() && !copy.paused) remove_addresses(copy);
  held_.emplace(entry.sum, *group);
  return was_frozen ? Outcome::Unchanged : Outcome::Frozen;
}

// What cannot be removed here, the kernel removes a little later.
void remove_addresses(const GuardedCopy& copy) {
  if (!copy.address.ip.empty()) (void)remove_address(copy.address);
  for (const FloatingAddress& address : copy.more_addresses) (void)remove_address(address);
}

}  // namespace muster::workloads
