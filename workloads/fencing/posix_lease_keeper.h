// Who pauses and ends leased instances when their agent is frozen, killed or starved?
//
// A driver (unix(7), timerfd): the whole of a small process, the lease keeper. All that it knows is
// in a GuardTable, so any keeper goes on where another was killed. It ends when nothing is guarded
// and no agent is connected. An agent sends it a byte when the table has more news than a renewal.
//
// `muster keep-leases` is begun by an agent. `muster keep-leases unit DIRECTORY` is
// muster-lease.service: it promises systemd to be heard of before the earliest guard is up. When it
// has ended, for that or any reason, systemd runs `muster keep-leases after DIRECTORY`, which stays
// until each guard that it finds is renewed, withdrawn or carried out.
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
// In the directory of muster-lease.socket; and the socket of any other keeper, in the agent's.
inline constexpr const char* kLeaseUnitSocket = "socket";
inline constexpr const char* kLeaseUnitTable = "guards";
inline constexpr const char* kLeaseKeeperSocket = "lease-keeper.socket";

// One packet from a keeper to its agents; the layout is for ever. The first comes with the table.
struct KeeperNews {
  enum class Kind : std::uint8_t { Watchdog, Ended, Paused };
  Kind kind = Kind::Watchdog;
  std::array<char, 255> text{};  // for people, before a zero. Watchdog: empty when it is in order
};

// With the words after the command.
int lease_keeper_main(int argc, char** argv);

// The rest is for the agent; any thread.

// Does not block, nor waits for more than the directory. None: nobody listens, and errno says why.
[[nodiscard]] Descriptor call_lease_keeper(const std::string& directory, const char* socket);
// Of the keeper that was just called. Blocks; nothing: it has ended, or is frozen.
[[nodiscard]] std::optional<GuardTable> receive_guard_table(const Descriptor& keeper);

struct BegunKeeper {
  pid_t pid = 0;  // a child of the caller, in a session of its own
  Descriptor connection;
};
// Blocks until the kernel has loaded it. The next agent finds it in `directory`.
[[nodiscard]] Result<BegunKeeper> begin_lease_keeper(const GuardTable& table,
                                                     const std::string& directory);

}  // namespace muster::workloads
