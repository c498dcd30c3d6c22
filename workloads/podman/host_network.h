// What the node's own network settings mean for containers.
//
// Pure: parses what the kernel and the firewall tools print.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "workloads/podman/podman_api.h"

namespace muster::workloads {

// Of /proc/net/tcp: by listening port, how many connections nobody has accepted.
[[nodiscard]] std::map<std::uint16_t, std::uint32_t> accept_queues(std::string_view table);

// Whether the firewall drops forwarded packets by policy, with no rule that may accept a new
// connection to a container. Of the output of `iptables -S`, and of `nft list ruleset`.
[[nodiscard]] bool iptables_drops_forwarding(std::string_view rules,
                                             const ContainerNetwork& network);
[[nodiscard]] bool nftables_drops_forwarding(std::string_view ruleset,
                                             const ContainerNetwork& network);

// Whether the firewall drops or rejects whatever no rule accepts of the packets for this node. Of
// the same two outputs.
[[nodiscard]] bool filters_input(std::string_view iptables_rules,
                                 std::string_view nftables_ruleset);

}  // namespace muster::workloads
