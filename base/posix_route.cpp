#include "base/posix_route.h"

#include <cstring>

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/posix_file.h"

namespace muster {

bool has_route_to(const IpAddress& to) {
  sockaddr_in6 at{};
  at.sin6_family = AF_INET6;
  at.sin6_port = htons(9);  // any
  std::memcpy(&at.sin6_addr, to.bytes.data(), to.bytes.size());
  const Descriptor asking(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::connect(asking.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
}

}  // namespace muster
