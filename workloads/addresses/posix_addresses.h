// Which addresses has an interface, and how does a floating one get there and away?
//
// Driver (rtnetlink), without state, for any thread. A call waits for the kernel alone. It never
// changes an address that does not float. PermissionDenied: CAP_NET_ADMIN is missing.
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
  bool up = false;          // and it has a carrier
  bool neighbours = false;  // Ethernet with ARP: not a tunnel, say
};
[[nodiscard]] Result<Interface> find_interface(const std::string& name);  // or NotFound

struct PresentAddress {
  int interface = 0;
  IpPrefix prefix;
  // From put_address(), or about to end anyway: not one of an operator, of DHCP or of a router.
  bool floats = false;
  bool secondary = false;  // IPv4: another of the same network was there before it
  std::chrono::seconds left{};
};
// `interface` 0: of all.
[[nodiscard]] Result<std::vector<PresentAddress>> read_addresses(bool six, int interface);

// Adds it, or gives it this lifetime again; then the kernel removes it. It is the source of the
// node's connections only where the node has no other address, and no route of others depends on
// it. `present`: what the interface has.
[[nodiscard]] Status put_address(const Interface& interface, const IpPrefix& address,
                                 std::chrono::seconds lifetime,
                                 const std::vector<PresentAddress>& present);

// Success also where the address or its interface is not there, or it does not float and so stays.
// `before_removal` is called if the address is there, once it can send but no longer receive.
[[nodiscard]] Status remove_address(const FloatingAddress& address,
                                    const std::function<void()>& before_removal = {});

}  // namespace muster::workloads
