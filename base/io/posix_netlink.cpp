#include "base/io/posix_netlink.h"

#include <cerrno>
#include <system_error>
#include <vector>

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include "base/io/posix_file.h"

namespace muster {

std::string netlink_attribute(std::uint16_t type, std::string_view value) {
  std::string out(
      netlink_bytes(rtattr{static_cast<std::uint16_t>(RTA_LENGTH(value.size())), type}));
  out += value;
  out.resize(RTA_ALIGN(out.size()));
  return out;
}

std::string_view attribute_among(std::string_view attributes, std::uint16_t type) {
  while (attributes.size() >= sizeof(rtattr)) {
    const auto head = netlink_value<rtattr>(attributes);
    if (head.rta_len < sizeof head || head.rta_len > attributes.size()) break;
    if (head.rta_type == type) return attributes.substr(sizeof head, head.rta_len - sizeof head);
    attributes.remove_prefix(std::min<std::size_t>(RTA_ALIGN(head.rta_len), attributes.size()));
  }
  return {};
}

// No call blocks: the kernel has answered when send() returns, and continues a dump inside recv().
int ask_netlink(int family, std::uint16_t type, int flags, const std::string& body,
                const EachMessage& each) {
  const Descriptor kernel(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, family));
  if (!kernel.good()) return errno;
  // Strict checking makes the kernel apply the request's filter, such as one interface, to a dump.
  // If the option is not supported, the caller filters the dump.
  const int on = 1;
  ::setsockopt(kernel.get(), SOL_NETLINK, NETLINK_GET_STRICT_CHK, &on, sizeof on);
  const nlmsghdr ask{static_cast<std::uint32_t>(NLMSG_LENGTH(body.size())), type,
                     static_cast<std::uint16_t>(NLM_F_REQUEST | NLM_F_ACK | flags), 1, 0};
  const std::string request = std::string(netlink_bytes(ask)) + body;
  if (::send(kernel.get(), request.data(), request.size(), 0) < 0) return errno;
  std::vector<char> buffer(32768);  // the most that a dump sends at once
  for (;;) {
    const ssize_t got = ::recv(kernel.get(), buffer.data(), buffer.size(), 0);
    if (got <= 0) return got < 0 ? errno : EPROTO;
    std::string_view rest(buffer.data(), static_cast<std::size_t>(got));
    while (!rest.empty()) {
      const auto head = netlink_value<nlmsghdr>(rest);
      if (head.nlmsg_len < sizeof head || head.nlmsg_len > rest.size()) return EPROTO;
      const std::string_view message = rest.substr(sizeof head, head.nlmsg_len - sizeof head);
      if (head.nlmsg_type == NLMSG_ERROR || head.nlmsg_type == NLMSG_DONE) {
        return -netlink_value<int>(message);
      }
      if (each) each(message);
      rest.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), rest.size()));
    }
  }
}

int send_netlink_batch(int family, std::uint16_t type, std::span<const std::string> bodies) {
  const Descriptor kernel(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, family));
  if (!kernel.good()) return errno;
  std::string requests;
  for (const std::string& body : bodies) {
    const auto size = static_cast<std::uint32_t>(NLMSG_LENGTH(body.size()));
    requests += netlink_bytes(nlmsghdr{size, type, NLM_F_REQUEST, 1, 0});
    requests += body;
    requests.resize(NLMSG_ALIGN(requests.size()));
  }
  return ::send(kernel.get(), requests.data(), requests.size(), 0) < 0 ? errno : 0;
}

tl::unexpected<Error> netlink_failure(const std::string& what, int error) {
  if (error == EPERM) return fail(Code::PermissionDenied, what + ": that takes CAP_NET_ADMIN");
  return fail(Code::Internal, what + ": " + std::generic_category().message(error));
}

}  // namespace muster
