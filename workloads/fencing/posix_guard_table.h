// What must be paused or ended when, unless its agent says otherwise before?
//
// A driver (a file in memory: memfd_create(2), or below /run), so that nothing here waits for a
// disk or for another process. One agent writes it, lease keepers read it and note what they have
// done (posix_lease_keeper.h). Whoever of them is killed or frozen, what was written holds.
//
// A keeper outlives the agent's upgrade, so the layout is for ever. Slots of 1024 bytes, each of
// which one write(2) changes: a checksum, lines of text, zeros, and the keeper's 8 bytes. Further
// lines may be added. The first slot has the path of the watchdog device.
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

struct GuardedCopy {
  InstanceId instance = 0;
  Instant until{};
  std::string driver{};  // WorkloadSpec::driver; empty: only the address goes
  Process leader{};      // pid 0: it is not known
  std::string group{};   // the name of its control group: of a unit, the unit's
  // Its variables, as in Lineage.
  std::string agent{};
  std::string cluster{};
  std::string node{};
  FloatingAddress address{};  // without ip: none
  bool promoting = false;     // a program that has kPromotingVariable runs beside it
  std::string hook_group{};   // the name of the control group of a hook that may run; empty: none
  Duration pause{};           // it is frozen at `until`, and killed so much later
  // Its agent has frozen it, and `until` includes the pause: a keeper that is older than pauses
  // does not kill it early.
  bool paused = false;
  std::uint64_t token = 0;           // Guard::token
  std::string address_hook_group{};  // as hook_group, of onAcquire or onRelease
  std::vector<FloatingAddress> more_addresses{};

  [[nodiscard]] Instant kill_at() const { return paused ? until : until + pause; }
  [[nodiscard]] Instant lease_ends() const { return kill_at() - pause; }
};

// Of a promote hook: the number of its instance.
inline constexpr const char* kPromotingVariable = "MUSTER_PROMOTING";

class GuardTable {
 public:
  using Slot = std::size_t;  // from 1 on
  struct Entry {
    GuardedCopy copy;
    std::uint64_t sum = 0;  // another one whenever the instance is
    bool ended = false;     // a keeper has seen to it
  };
  struct Contents {
    std::map<Slot, Entry> entries;
    std::string watchdog;  // empty: none is used
    bool armed = false;    // by a keeper, which may be gone
    bool whole = true;     // false: something is being written, or damaged, and missing here
  };

  explicit GuardTable(Descriptor file = Descriptor()) : file_(std::move(file)) {}
  [[nodiscard]] int descriptor() const { return file_.get(); }
  [[nodiscard]] Contents read() const;

  // The agent's. False: it is not written, and errno says why.
  [[nodiscard]] bool write(Slot slot, const GuardedCopy& copy) const;
  [[nodiscard]] bool write_watchdog(const std::string& path) const;
  void clear(Slot slot) const;

  // The keeper's.
  void note_ended(Slot slot, std::uint64_t sum) const;
  void note_armed(bool armed) const { note_ended(0, armed ? 1 : 0); }

 private:
  [[nodiscard]] bool write_text(Slot slot, const std::string& text) const;

  Descriptor file_;
};

// "instance 7", or what instance 0 stands for.
[[nodiscard]] std::string guarded_text(const GuardedCopy& copy);

}  // namespace muster::workloads
