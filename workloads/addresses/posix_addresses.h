// Lists the addresses of a network interface, and adds and removes floating IPs.
//
// Driver (rtnetlink), without state, for any thread. A call waits only for the kernel, and never
// changes an address that is not a floating IP. PermissionDenied means that CAP_NET_ADMIN is
// missing.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/ip_address.h"
#include "base/model/workload.h"

namespace muster::workloads {

struct Interface {
  std::string name;
  int index = 0;
  std::array<std::uint8_t, 6> mac{};
  bool up = false;          // up and with a carrier
  bool neighbours = false;  // Ethernet with ARP; false for a tunnel, for example
};
[[nodiscard]] Result<Interface> find_interface(const std::string& name);  // or NotFound

struct PresentAddress {
  int interface = 0;
  IpPrefix prefix;
  // True if put_address() added the address, or if it is about to expire anyway. False for an
  // address from an operator, DHCP or a router advertisement.
  bool floats = false;
  bool secondary = false;  // IPv4: another address of the same network was added earlier
  std::chrono::seconds left{};
};
// `interface` 0 lists the addresses of all interfaces.
[[nodiscard]] Result<std::vector<PresentAddress>> read_addresses(bool six, int interface);

// Adds the address or renews its lifetime, after which the kernel removes it. The address becomes
// the source of the node's connections only if the node has no other. No route of another address
// depends on it. `present`: the interface's current addresses.
[[nodiscard]] Status put_address(const Interface& interface, const IpPrefix& address,
                                 std::chrono::seconds lifetime,
                                 const std::vector<PresentAddress>& present);

// Also succeeds if the address or its interface does not exist, or if the address is not a floating
// IP and therefore stays. If the address exists, `before_removal` is called when it can still send
// but no longer receive.
[[nodiscard]] Status remove_address(const FloatingAddress& address,
                                    const std::function<void()>& before_removal = {});

}  // namespace muster::workloads
