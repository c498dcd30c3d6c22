// The lease keeper: a small process that pauses and kills leased instances when their agent is
// frozen, killed or starved of CPU.
//
// A driver (unix(7), timerfd). All its state is in a GuardTable, so a new keeper continues where a
// killed one stopped. It exits when there are no guards and no agent is connected. An agent sends
// it a byte after any change to the table other than a renewal.
//
// An agent starts `muster keep-leases`. muster-lease.service runs `muster keep-leases unit
// DIRECTORY`, which sets systemd's watchdog to fire before the earliest guard expires. When that
// process exits for any reason, systemd runs `muster keep-leases after DIRECTORY`, which stays
// until every guard that it finds is renewed, withdrawn or enforced.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include <sys/types.h>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "workloads/fencing/posix_guard_table.h"

namespace muster::workloads {

inline constexpr const char* kLeaseKeeperCommand = "keep-leases";
// File names. The first two are in the directory of muster-lease.socket. The third is the socket of
// a keeper that an agent started, in the agent's directory.
inline constexpr const char* kLeaseUnitSocket = "socket";
inline constexpr const char* kLeaseUnitTable = "guards";
inline constexpr const char* kLeaseKeeperSocket = "lease-keeper.socket";

// A packet from a keeper to its agents. The layout must never change. The first packet carries the
// table's descriptor.
struct KeeperMessage {
  enum class Kind : std::uint8_t { Watchdog, Ended, Paused };
  Kind kind = Kind::Watchdog;
  std::array<char, 255> text{};  // zero-terminated log text; Watchdog: empty if all is well
};

// `argv` holds the arguments after the subcommand.
int lease_keeper_main(int argc, char** argv);

// The agent calls the remaining functions, from any thread.

// Connects without blocking, except to open the directory. Returns an invalid descriptor and sets
// errno if no keeper is listening.
[[nodiscard]] Descriptor connect_to_lease_keeper(const std::string& directory, const char* socket);
// Receives the table over a new connection. Blocks. Returns nothing if the keeper has exited or is
// frozen.
[[nodiscard]] std::optional<GuardTable> receive_guard_table(const Descriptor& keeper);

struct StartedKeeper {
  pid_t pid = 0;  // a child of the caller, in a session of its own
  Descriptor connection;
};
// Blocks until the kernel has loaded the program. The next agent finds the keeper's socket in
// `directory`.
[[nodiscard]] Result<StartedKeeper> start_lease_keeper(const GuardTable& table,
                                                       const std::string& directory);

}  // namespace muster::workloads
