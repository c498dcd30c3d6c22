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
#include "workloads/spec/failover_check.h"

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

// muster.service has a /dev of its own, and the unit of the keeper has the machine's.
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

std::shared_ptr<Fencing> open_fencing(const Surroundings& around) {
  auto made = std::make_shared<Fencing>();
  Descriptor file = table_of_unit(around.lease_unit);
  if (file.good()) made->unit = around.lease_unit;
  made->keeper = workloads::call_lease_keeper(around.data_dir, workloads::kLeaseKeeperSocket);
  if (auto kept = workloads::receive_guard_table(made->keeper)) {
    if (!are_one_file(kept->descriptor(), file.get())) made->unit.clear();
    made->table = std::move(*kept);
  } else {
    made->keeper.reset();
    if (!file.good()) file = Descriptor(::memfd_create("muster-guards", MFD_CLOEXEC));
    made->table = workloads::GuardTable(std::move(file));
  }
  if (made->table.descriptor() < 0) {
    say(Level::Warning, "nothing stops leased instances when this agent cannot: memfd_create: " +
                            std::generic_category().message(errno));
    return made;
  }
  const bool named = made->table.write_watchdog(around.watchdog);
  if (around.watchdog.empty()) return made;
  made->watchdog = named && watchdog_is_there(around.watchdog, !made->unit.empty());
  if (!made->watchdog) {
    say(Level::Warning, "failover.watchdog " + around.watchdog +
                            " cannot be used: " + std::generic_category().message(errno));
  }
  return made;
}

void resume_guards(std::vector<RecoveredInstance>& recovered, const Surroundings& around) {
  if (!around.fencing) return;
  const workloads::GuardTable& table = around.fencing->table;
  for (auto& [slot, entry] : table.read().entries) {
    workloads::GuardedCopy& copy = entry.copy;
    const auto found = std::find_if(recovered.begin(), recovered.end(), [&copy](const auto& one) {
      return one.stored.assignment.instance == copy.instance;
    });
    if (copy.agent != around.agent_id) continue;
    if (found != recovered.end() && found->running) {
      found->guarded_until = copy.lease_ends();
      if (copy.pause != Duration{0} && (!entry.ended || copy.driver.empty()))
        found->pause_token = copy.token;
      continue;
    }
    if (entry.ended) continue;
    if (found != recovered.end() && copy.driver == "process") {
      copy.driver.clear();
      copy.group.clear();
    }
    // Registering ends the lease's extension, and no instance here would shorten this guard.
    const Instant soon = control_now() + failover::LeaseTimes{workloads::kLeaseMin}.guard();
    if (!copy.paused) copy.until = std::min(copy.until, soon);
    if (!table.write(slot, copy)) {
      say(Level::Warning, "cannot shorten the lease of " + workloads::guarded_text(copy) + ": " +
                              std::generic_category().message(errno));
    }
  }
}

}  // namespace muster::agent
