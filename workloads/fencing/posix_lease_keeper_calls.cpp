// The agent's side of posix_lease_keeper.h.
#include <cerrno>
#include <cstdlib>
#include <span>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "base/io/posix_passing.h"
#include "workloads/fencing/posix_lease_keeper.h"

namespace muster::workloads {
namespace {

constexpr int kGreetingTimeoutMs = 1000;
constexpr int kKeeperSocketType = SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK;

// Calls bind(2) or connect(2) through /proc/self/fd, because a socket path is limited to 107 bytes
// and the path of a data directory may be longer.
template <class Call>
bool at_socket_in(const std::string& directory, const char* name, int socket, Call call) {
  const Descriptor place(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!place.good()) return false;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = "/proc/self/fd/" + std::to_string(place.get()) + "/" + name;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  return call(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

// On a full disk the socket cannot be bound. The next agent then cannot reach this keeper, and
// kills the leased instances that it finds.
Descriptor open_keeper_listener(const std::string& directory) {
  Descriptor listener(::socket(AF_UNIX, kKeeperSocketType, 0));
  ::unlink((directory + "/" + kLeaseKeeperSocket).c_str());
  if (listener.good() && ::fchmod(listener.get(), 0600) == 0 &&
      at_socket_in(directory, kLeaseKeeperSocket, listener.get(), ::bind)) {
    ::listen(listener.get(), SOMAXCONN);
  }
  return listener;
}

// The keeper gets `standard` as descriptors 0 to 2, and no others. Returns 0 or an errno.
int spawn_lease_keeper(pid_t& pid, const std::array<int, 3>& standard) {
  std::array<std::string, 3> words{"muster", kLeaseKeeperCommand, ""};
  const std::array<char*, 3> arguments{words[0].data(), words[1].data(), nullptr};
  std::array<char*, 2> variables{};
  if (const char* const bus = ::secure_getenv("DBUS_SYSTEM_BUS_ADDRESS")) {
    words[2] = std::string("DBUS_SYSTEM_BUS_ADDRESS=") + bus;
    variables[0] = words[2].data();
  }
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawnattr_init(&attributes);
  int number = 0;
  for (const int one : standard) ::posix_spawn_file_actions_adddup2(&files, one, number++);
  ::posix_spawn_file_actions_addclosefrom_np(&files, number);
  sigset_t none;
  ::sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  const int error = ::posix_spawn(&pid, "/proc/self/exe", &files, &attributes, arguments.data(),
                                  variables.data());
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  return error;
}

}  // namespace

Descriptor connect_to_lease_keeper(const std::string& directory, const char* socket) {
  Descriptor keeper(::socket(AF_UNIX, kKeeperSocketType, 0));
  if (keeper.good() && at_socket_in(directory, socket, keeper.get(), ::connect)) return keeper;
  return Descriptor();
}

std::optional<GuardTable> receive_guard_table(const Descriptor& keeper) {
  pollfd greeting{keeper.get(), POLLIN, 0};
  if (!keeper.good() || ::poll(&greeting, 1, kGreetingTimeoutMs) != 1) return std::nullopt;
  KeeperMessage message;
  auto file = receive_with(keeper.get(), std::as_writable_bytes(std::span(&message, 1)));
  if (!file || !file->good()) return std::nullopt;
  return GuardTable(std::move(*file));
}

Result<StartedKeeper> start_lease_keeper(const GuardTable& table, const std::string& directory) {
  const auto refuse = [](int error) {
    return fail(Code::Exhausted,
                "cannot begin the lease keeper: " + std::generic_category().message(error));
  };
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, kKeeperSocketType, 0, ends.data()) != 0) return refuse(errno);
  StartedKeeper started{0, Descriptor(ends[0])};
  const Descriptor theirs(ends[1]);
  const Descriptor listener = open_keeper_listener(directory);
  const int error =
      spawn_lease_keeper(started.pid, {theirs.get(), listener.get(), table.descriptor()});
  if (error != 0) return refuse(error);
  return started;
}

}  // namespace muster::workloads
