// The table of guards that an agent shares with lease keepers (posix_lease_keeper.h). A guard says
// when a leased instance must be paused or killed, unless the agent renews or withdraws it first.
//
// A driver. The table is an in-memory file (memfd_create(2), or below /run), so nothing here waits
// for a disk or another process. One agent writes it. Lease keepers read it and record what they
// have done. The contents stay valid if any of these processes is killed or frozen.
//
// A keeper outlives an upgrade of the agent, so the layout must never change. A slot has 1024 bytes
// and is updated by one write(2). It holds a checksum, lines of text, zero padding, and 8 bytes for
// the keeper. Further lines may be appended. Slot 0 holds the path of the watchdog device.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/io/posix_file.h"
#include "base/model/workload.h"
#include "base/time.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

struct GuardedInstance {
  InstanceId instance = 0;
  Instant until{};
  std::string driver{};  // WorkloadSpec::driver; empty: only remove the address
  Process leader{};      // the main process; pid 0 if unknown
  std::string group{};   // name of the control group; for a unit, the unit's name
  // The values of the environment variables that identify the instance, as in Lineage.
  std::string agent{};
  std::string cluster{};
  std::string node{};
  FloatingAddress address{};  // none if `ip` is empty
  bool promoting = false;     // a promote hook, marked by kPromotingVariable, is running
  std::string hook_group{};   // control group name of a hook that may be running, or empty
  Duration pause{};           // the instance is frozen at `until`, and killed this much later
  // True if the agent has frozen the instance. `until` then includes the pause, so that an older
  // keeper that does not know pauses does not kill the instance early.
  bool paused = false;
  std::uint64_t token = 0;           // the fencing token of the lease
  std::string address_hook_group{};  // like hook_group, for onAcquire or onRelease
  std::vector<FloatingAddress> more_addresses{};

  [[nodiscard]] Instant kill_at() const { return paused ? until : until + pause; }
  [[nodiscard]] Instant lease_ends() const { return kill_at() - pause; }
};

// Set in the environment of a promote hook. Its value is the instance id.
inline constexpr const char* kPromotingVariable = "MUSTER_PROMOTING";

class GuardTable {
 public:
  using Slot = std::size_t;  // starts at 1
  struct Entry {
    GuardedInstance guard;
    std::uint64_t sum = 0;  // checksum; changes whenever the guard changes
    bool ended = false;     // a keeper has fenced the instance
  };
  struct Contents {
    std::map<Slot, Entry> entries;
    std::string watchdog;  // device path; empty if none is used
    bool armed = false;    // a keeper, which may have exited since, armed the watchdog
    bool whole = true;     // false if a slot was skipped: half-written or damaged
  };

  explicit GuardTable(Descriptor file = Descriptor()) : file_(std::move(file)) {}
  [[nodiscard]] int descriptor() const { return file_.get(); }
  [[nodiscard]] Contents read() const;

  // Called by the agent. False if the write failed; errno has the reason.
  [[nodiscard]] bool write(Slot slot, const GuardedInstance& guard) const;
  [[nodiscard]] bool write_watchdog(const std::string& path) const;
  void clear(Slot slot) const;

  // Called by the keeper.
  void note_ended(Slot slot, std::uint64_t sum) const;
  void note_armed(bool armed) const { note_ended(0, armed ? 1 : 0); }

 private:
  [[nodiscard]] bool write_text(Slot slot, const std::string& text) const;

  Descriptor file_;
};

// A name for messages, such as "instance 7". Instance 0 stands for the coordinator's address.
[[nodiscard]] std::string guarded_text(const GuardedInstance& guard);

}  // namespace muster::workloads
