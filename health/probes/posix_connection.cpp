#include "health/probes/posix_connection.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <system_error>

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hosts.h"
#include "base/io/posix_lookup.h"

namespace muster::health {
namespace {

constexpr std::size_t kAddressesMax = 4;

tl::unexpected<Error> cannot_connect(int error) {
  const bool here = error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
  return fail(here ? Code::Exhausted : Code::Unavailable, "cannot connect: " + errno_text(error));
}

Result<Descriptor> connect_one(const IpAddress& address, std::uint16_t port, int type,
                               const ProbeDeadline& deadline, Duration most) {
  Descriptor socket(
      ::socket(address.six ? AF_INET6 : AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.good()) return cannot_connect(errno);
  if (begin_connect(socket.get(), address, port)) return socket;
  if (errno != EINPROGRESS) return cannot_connect(errno);
  if (!deadline.wait(socket.get(), Ready::ToWrite, most)) return deadline.timed_out("connecting");
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) return cannot_connect(error);
  return socket;
}

// A Unix socket may have been opened as another user. A server with SO_PASSCRED sees the sender's
// credentials, so send those of the socket's owner.
ssize_t send_as_owner(int socket, std::string_view bytes) {
  struct stat status {};
  if (::fstat(socket, &status) != 0) return -1;
  if (status.st_uid == ::geteuid()) return ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  const ucred owner{::getpid(), status.st_uid, status.st_gid};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof owner)> control{};
  std::string copy(bytes);  // iovec has no const pointer
  iovec data{copy.data(), copy.size()};
  msghdr message{};
  message.msg_iov = &data;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_CREDENTIALS;
  header->cmsg_len = CMSG_LEN(sizeof owner);
  std::memcpy(CMSG_DATA(header), &owner, sizeof owner);
  return ::sendmsg(socket, &message, MSG_NOSIGNAL);
}

}  // namespace

Status StopSignal::open() {
  if (read_end_.good()) return {};
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail(Code::Exhausted, "no descriptor is free");
  read_end_ = Descriptor(ends[0]);
  write_end_ = Descriptor(ends[1]);
  return {};
}

bool ProbeDeadline::wait(int socket, Ready ready, Duration most) const {
  const short events = ready == Ready::ToRead ? POLLIN : POLLOUT;
  const Clock::time_point until = Clock::now() + std::min(most, left());
  for (;;) {
    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now()).count();
    if (ms <= 0) return false;
    std::array<pollfd, 2> all{{{socket, events, 0}, {stop_, POLLIN, 0}}};
    if (::poll(all.data(), all.size(), static_cast<int>(ms)) < 0 && errno != EINTR) return false;
    if (all[1].revents != 0) return false;
    if (all[0].revents != 0) return true;
  }
}

bool ProbeDeadline::is_over() const {
  pollfd stop{stop_, POLLIN, 0};
  return left() <= Duration{0} || ::poll(&stop, 1, 0) > 0;
}

tl::unexpected<Error> ProbeDeadline::timed_out(std::string_view doing) const {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout_).count();
  return fail(Code::Timeout,
              "timed out after " + std::to_string(ms) + " ms, while " + std::string(doing));
}

Result<std::vector<IpAddress>> resolve_host(const std::string& host, const ProbeSpec& probe) {
  if (const auto numeric = parse_ip(normalized_host(host))) return std::vector{*numeric};
  const std::string& family = options_of(probe).ip_family;
  const auto found = look_up_host(host, family.empty() ? 0 : family == "ipv4" ? 4 : 6);
  if (!found) return tl::unexpected(found.error());
  std::vector<IpAddress> addresses;
  for (const auto& [address, zone] : *found) {
    // Keep some addresses of each family, because this node may have a route for only one.
    if (static_cast<std::size_t>(std::ranges::count(addresses, address.six, &IpAddress::six)) <
        kAddressesMax / 2)
      addresses.push_back(address);
  }
  return addresses;
}

bool begin_connect(int socket, const IpAddress& address, std::uint16_t port) {
  if (address.six) {
    sockaddr_in6 to{};
    to.sin6_family = AF_INET6;
    to.sin6_port = htons(port);
    std::memcpy(&to.sin6_addr, address.bytes.data(), address.size());
    return ::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
  }
  sockaddr_in to{};
  to.sin_family = AF_INET;
  to.sin_port = htons(port);
  std::memcpy(&to.sin_addr, address.bytes.data(), address.size());
  return ::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0;
}

Result<Descriptor> connect_to(const std::vector<IpAddress>& addresses, std::uint16_t port,
                              Transport transport, const ProbeDeadline& deadline) {
  CHECK(!addresses.empty());
  const int type = transport == Transport::Tcp ? SOCK_STREAM : SOCK_DGRAM;
  for (std::size_t i = 0;; ++i) {
    const auto rest = static_cast<Duration::rep>(addresses.size() - i);
    Result<Descriptor> socket =
        connect_one(addresses[i], port, type, deadline, deadline.left() / rest);
    if (socket || rest == 1) return socket;
  }
}

Result<Descriptor> connect_to_unix(const std::string& path, const Opener& open,
                                   const ProbeDeadline& deadline) {
  for (;;) {
    Result<Opened> socket = open(OpenFor::Connect, path);
    if (!socket) return tl::unexpected(socket.error());
    if (socket->error == 0) return std::move(socket->descriptor);
    if (socket->error == EACCES)  // this is not the server's fault
      return fail(Code::PermissionDenied, "cannot connect: " + errno_text(EACCES));
    if (socket->error != EAGAIN) return cannot_connect(socket->error);
    // The server's backlog is full, and poll(2) does not report when there is room again.
    deadline.pause(std::chrono::milliseconds(50));
    if (deadline.is_over()) return deadline.timed_out("connecting");
  }
}

Status PlainStream::write(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!deadline_.wait(socket_, Ready::ToWrite)) return deadline_.timed_out("sending");
    const ssize_t sent = send_as_owner(socket_, bytes);
    if (sent < 0 && errno != EAGAIN && errno != EINTR)
      return fail(Code::Unavailable, "cannot send: " + errno_text(errno));
    if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return {};
}

Status PlainStream::read(std::string& into) {
  std::array<char, 4096> buffer{};
  for (;;) {
    if (!deadline_.wait(socket_, Ready::ToRead))
      return deadline_.timed_out("waiting for the answer");
    const ssize_t got = ::recv(socket_, buffer.data(), buffer.size(), 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    if (got < 0) return fail(Code::Unavailable, "cannot receive: " + errno_text(errno));
    if (got == 0) return fail(Code::Unavailable, "the connection was closed");
    into.append(buffer.data(), static_cast<std::size_t>(got));
    return {};
  }
}

std::size_t descriptor_limit() { return static_cast<std::size_t>(::sysconf(_SC_OPEN_MAX)); }

std::string errno_text(int error) { return std::generic_category().message(error); }

ProbeResult result_of(const ProbeOrder& order, const Error& error) {
  if (error.code == Code::NotFound) return lookup_failed(order, error.text);
  const bool of_target = error.code == Code::Timeout || error.code == Code::Unavailable;
  return of_target ? failed(error.text) : not_run(error.text);
}

}  // namespace muster::health
