#include "discovery/containers/posix_dns_redirect.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "discovery/containers/posix_dns_table.h"

namespace muster::discovery {
namespace {

constexpr const char* kTableHelperName = "muster-dns-nft";
// An abstract socket, because its scope is the network namespace, like that of the table.
constexpr std::string_view kTableLockName = "muster-dns";
// Limits the load if a write keeps failing, or if another program keeps deleting the table.
constexpr int kTableWritePauseMs = 50;

tl::unexpected<Error> redirect_failure(const char* what) {
  const int error = errno;
  return fail(Code::Internal, std::string(what) + ": " + std::generic_category().message(error));
}

// Returns a listening socket. Any user can bind the name, so only a holder with the caller's user
// ID is a conflict. With another holder the result is an invalid descriptor.
Result<Descriptor> lock_table() {
  sockaddr_un name{AF_UNIX, {}};
  const auto size =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 +
                             kTableLockName.copy(name.sun_path + 1, sizeof name.sun_path - 1));
  const auto* at = reinterpret_cast<const sockaddr*>(&name);
  Descriptor lock(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (lock.good() && ::bind(lock.get(), at, size) == 0 && ::listen(lock.get(), SOMAXCONN) == 0)
    return lock;
  if (errno != EADDRINUSE) return redirect_failure("cannot lock the nftables table");
  ucred holder{};
  socklen_t holder_size = sizeof holder;
  if (::connect(lock.get(), at, size) == 0 &&
      ::getsockopt(lock.get(), SOL_SOCKET, SO_PEERCRED, &holder, &holder_size) == 0 &&
      holder.uid == ::geteuid()) {
    return fail(Code::Conflict,
                "another DNS relay redirects port 53: does another agent run on this machine?");
  }
  std::fputs("another program holds the socket @muster-dns; a second relay would go unnoticed\n",
             stderr);
  return Descriptor();
}

// Returns when the other end of the pipe `relay` is closed.
void maintain_table(PosixDnsTable& table, const Descriptor& lock, const Descriptor& relay) {
  std::array<pollfd, 3> all{
      {{relay.get(), 0, 0}, {lock.get(), POLLIN, 0}, {table.monitor(), POLLIN, 0}}};
  for (Status written; all[0].revents == 0;) {
    if (::poll(all.data(), all.size(), written ? -1 : 0) < 0) continue;
    if (all[1].revents != 0) Descriptor(::accept(lock.get(), nullptr, nullptr)).reset();
    if (!table.take_changes() && written) continue;
    const Status before = std::exchange(written, table.write());
    if (before && !written)
      std::fprintf(stderr, "%s; trying again\n", written.error().text.c_str());
    ::poll(all.data(), 1, kTableWritePauseMs);
  }
}

[[noreturn]] void become_table_helper(PosixDnsTable& table, const Descriptor& lock,
                                      const Descriptor& relay) {
  // systemd signals all processes of a scope, and the helper must outlive the relay.
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGPIPE}) ::signal(number, SIG_IGN);
  ::prctl(PR_SET_NAME, kTableHelperName, 0, 0, 0);
  if (::chdir("/") != 0) std::perror("cannot leave the data directory");
  maintain_table(table, lock, relay);
  const Status removed = table.remove();
  if (!removed) std::fprintf(stderr, "%s\n", removed.error().text.c_str());
  ::_exit(removed ? 0 : 1);
}

}  // namespace

Result<Descriptor> redirect_dns(const std::string& bridge, const IpAddress& gateway,
                                DnsPorts ports) {
  const auto lock = lock_table();
  if (!lock) return tl::unexpected(lock.error());
  auto table = PosixDnsTable::open(bridge, gateway, ports);
  if (!table) return tl::unexpected(table.error());
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return redirect_failure("cannot create a pipe");
  const Descriptor helper_end(ends[0]);
  Descriptor relay_end(ends[1]);
  if (Status written = table->write(); !written) return tl::unexpected(written.error());
  const pid_t helper = ::fork();
  if (helper > 0) return relay_end;
  if (helper == 0) {
    relay_end.reset();
    become_table_helper(*table, *lock, helper_end);
  }
  const auto failure = redirect_failure("cannot start the helper for nftables");
  if (Status removed = table->remove(); !removed) return tl::unexpected(removed.error());
  return failure;
}

bool has_lost_helper(const Descriptor& redirect) {
  pollfd end{redirect.get(), 0, 0};
  return ::poll(&end, 1, 0) > 0;
}

}  // namespace muster::discovery
