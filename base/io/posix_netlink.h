// Sends netlink requests, which query or change the kernel's network configuration.
//
// A driver (netlink(7)), without state. Any thread; the kernel answers immediately.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include <linux/netlink.h>

#include "base/error.h"
#include "base/ip_address.h"

namespace muster {

template <class T>
[[nodiscard]] std::string_view netlink_bytes(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}
[[nodiscard]] inline std::string_view netlink_bytes(const IpAddress& ip) {
  return {reinterpret_cast<const char*>(ip.bytes.data()), ip.size()};
}

// Reads a T from `bytes`. Missing bytes are zero.
template <class T>
[[nodiscard]] T netlink_value(std::string_view bytes) {
  T value{};
  if (!bytes.empty()) std::memcpy(&value, bytes.data(), std::min(sizeof value, bytes.size()));
  return value;
}

[[nodiscard]] std::string netlink_attribute(std::uint16_t type, std::string_view value);
// Returns the value of the attribute, or an empty view if there is no attribute of this type.
[[nodiscard]] std::string_view attribute_among(std::string_view attributes, std::uint16_t type);
// Like attribute_among(), for a message that starts with a `Head`.
template <class Head>
[[nodiscard]] std::string_view attribute_in(std::string_view message, std::uint16_t type) {
  message.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(sizeof(Head)), message.size()));
  return attribute_among(message, type);
}

// The next two functions return 0 or an errno. `each` is called with each message of the answer,
// without its nlmsghdr.
using EachMessage = std::function<void(std::string_view)>;
int ask_netlink(int family, std::uint16_t type, int flags, const std::string& body,
                const EachMessage& each = {});
inline int ask_rtnetlink(std::uint16_t type, int flags, const std::string& body,
                         const EachMessage& each = {}) {
  return ask_netlink(NETLINK_ROUTE, type, flags, body, each);
}

// Sends many requests at once, and reads no answer. Returns 0, or an errno if they were not sent.
int send_netlink_batch(int family, std::uint16_t type, std::span<const std::string> bodies);

// The error for the operation `what`, which failed with this errno.
[[nodiscard]] tl::unexpected<Error> netlink_failure(const std::string& what, int error);

}  // namespace muster
