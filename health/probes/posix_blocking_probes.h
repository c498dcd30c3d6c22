// The probes that wait on a thread of their own.
//
// Drivers; any thread. Each returns by its deadline, unless the resolver or a file system holds it.
#pragma once

#include <string>
#include <string_view>

#include "health/probes/posix_connection.h"

namespace muster::health {

[[nodiscard]] ProbeResult probe_tcp(const ProbeOrder& order, const Opener& open,
                                    const ProbeDeadline& deadline);  // and Tls
[[nodiscard]] ProbeResult probe_icmp(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_dns(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_unit(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_process(const ProbeOrder& order, const Opener& open,
                                        const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_file(const ProbeOrder& order, const Opener& open);

// The verdict on a DNS server's reply. Any bytes are taken.
[[nodiscard]] ProbeResult judge_dns_reply(const ProbeOptions& options, std::string_view reply,
                                          bool for_check = true);

// Has systemd restart it, also after it has given the unit up. It does not wait for the start.
[[nodiscard]] Status restart_unit(const std::string& unit, const ProbeDeadline& deadline);

}  // namespace muster::health
