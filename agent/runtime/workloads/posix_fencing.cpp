#include "agent/runtime/workloads/posix_fencing.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "failover/leases/lease.h"
#include "workloads/fencing/posix_lease_keeper.h"
#include "workloads/spec/failover_validation.h"

namespace muster::agent {
namespace {

Descriptor table_of_unit(const std::string& directory) {
  const std::string socket = directory + "/" + workloads::kLeaseUnitSocket;
  if (directory.empty() || ::access(socket.c_str(), W_OK) != 0) return Descriptor();
  const std::string path = directory + "/" + workloads::kLeaseUnitTable;
  return Descriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
}

bool are_one_file(int one, int other) {
  struct stat first {};
  struct stat second {};
  return ::fstat(one, &first) == 0 && ::fstat(other, &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

// muster.service has a private /dev, but the keeper's unit sees the machine's /dev.
bool watchdog_is_there(const std::string& path, bool by_unit) {
  if (::access(path.c_str(), W_OK) == 0) return true;
  return by_unit && (::access(("/proc/1/root" + path).c_str(), F_OK) == 0 || errno != ENOENT);
}

}  // namespace

std::vector<std::string> Fencing::names(bool by_unit) const {
  if (table.descriptor() < 0) return {};
  std::vector<std::string> all{by_unit ? "systemd" : "keeper"};
  if (watchdog) all.emplace_back("watchdog");
  return all;
}

std::shared_ptr<Fencing> open_fencing(const WorkloadContext& context) {
  auto fencing = std::make_shared<Fencing>();
  Descriptor file = table_of_unit(context.lease_unit);
  if (file.good()) fencing->unit = context.lease_unit;
  fencing->keeper =
      workloads::connect_to_lease_keeper(context.data_dir, workloads::kLeaseKeeperSocket);
  if (auto kept = workloads::receive_guard_table(fencing->keeper)) {
    if (!are_one_file(kept->descriptor(), file.get())) fencing->unit.clear();
    fencing->table = std::move(*kept);
  } else {
    fencing->keeper.reset();
    if (!file.good()) file = Descriptor(::memfd_create("muster-guards", MFD_CLOEXEC));
    fencing->table = workloads::GuardTable(std::move(file));
  }
  if (fencing->table.descriptor() < 0) {
    say(Level::Warning, "nothing stops leased instances when this agent cannot: memfd_create: " +
                            std::generic_category().message(errno));
    return fencing;
  }
  const bool named = fencing->table.write_watchdog(context.watchdog);
  if (context.watchdog.empty()) return fencing;
  fencing->watchdog = named && watchdog_is_there(context.watchdog, !fencing->unit.empty());
  if (!fencing->watchdog) {
    say(Level::Warning, "failover.watchdog " + context.watchdog +
                            " cannot be used: " + std::generic_category().message(errno));
  }
  return fencing;
}

void resume_guards(std::vector<RecoveredInstance>& recovered, const WorkloadContext& context) {
  if (!context.fencing) return;
  const workloads::GuardTable& table = context.fencing->table;
  for (auto& [slot, entry] : table.read().entries) {
    workloads::GuardedInstance& guard = entry.guard;
    const auto found = std::find_if(recovered.begin(), recovered.end(), [&guard](const auto& one) {
      return one.stored.assignment.instance == guard.instance;
    });
    if (guard.agent != context.agent_id) continue;
    if (found != recovered.end() && found->running) {
      found->guarded_until = guard.lease_ends();
      if (guard.pause != Duration{0} && (!entry.ended || guard.driver.empty()))
        found->pause_token = guard.token;
      continue;
    }
    if (entry.ended) continue;
    if (found != recovered.end() && guard.driver == "process") {
      guard.driver.clear();
      guard.group.clear();
    }
    // A lease that was extended for the agent's restart loses the extension when this agent
    // registers with the coordinator. No running instance would then shorten this guard, so shorten
    // it now.
    const Instant soon = control_now() + failover::LeaseTimes{workloads::kLeaseMin}.guard();
    if (!guard.paused) guard.until = std::min(guard.until, soon);
    if (!table.write(slot, guard)) {
      say(Level::Warning, "cannot shorten the lease of " + workloads::guarded_text(guard) + ": " +
                              std::generic_category().message(errno));
    }
  }
}

}  // namespace muster::agent
