// Examines the node's listening sockets and firewall rules for problems that affect containers.
//
// Pure: parses the output of the kernel and of the firewall tools.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "workloads/podman/podman_api.h"

namespace muster::workloads {

// Parses /proc/net/tcp. Returns the number of connections waiting for accept(), by listening port.
[[nodiscard]] std::map<std::uint16_t, std::uint32_t> accept_queues(std::string_view table);

// True if the firewall's policy drops forwarded packets, and no rule may accept a new connection to
// a container. The inputs are the output of `iptables -S` and of `nft list ruleset`.
[[nodiscard]] bool iptables_drops_forwarding(std::string_view rules,
                                             const ContainerNetwork& network);
[[nodiscard]] bool nftables_drops_forwarding(std::string_view ruleset,
                                             const ContainerNetwork& network);

// True if the firewall drops or rejects incoming packets that no rule accepts. Takes the same two
// outputs.
[[nodiscard]] bool filters_input(std::string_view iptables_rules,
                                 std::string_view nftables_ruleset);

}  // namespace muster::workloads
