#include "base/io/posix_lookup.h"

#include <cerrno>
#include <cstring>
#include <memory>
#include <system_error>

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace muster {

Result<std::vector<IpAddress>> look_up_host(const std::string& host, int ip_version) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_family = ip_version == 0 ? AF_UNSPEC : ip_version == 4 ? AF_INET : AF_INET6;
  addrinfo* found = nullptr;
  const int status = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (status == EAI_SYSTEM || status == EAI_MEMORY)
    return fail(Code::Exhausted,
                "cannot look " + host + " up: " + std::generic_category().message(errno));
  if (status != 0)
    return fail(Code::NotFound, "cannot resolve " + host + ": " + ::gai_strerror(status));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  std::vector<IpAddress> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    IpAddress address{one->ai_family == AF_INET6};
    const void* bytes = &reinterpret_cast<const sockaddr_in*>(one->ai_addr)->sin_addr;
    if (address.six) bytes = &reinterpret_cast<const sockaddr_in6*>(one->ai_addr)->sin6_addr;
    std::memcpy(address.bytes.data(), bytes, address.size());
    addresses.push_back(address);
  }
  return addresses;
}

}  // namespace muster
