// The probes that block, and therefore run on their own thread.
//
// Drivers; any thread. Each returns by its deadline, unless the resolver or a file system hangs.
#pragma once

#include <string>
#include <string_view>

#include "health/probes/posix_connection.h"

namespace muster::health {

[[nodiscard]] ProbeResult probe_tcp(const ProbeOrder& order, const Opener& open,
                                    const ProbeDeadline& deadline);  // also for ProbeKind::Tls
[[nodiscard]] ProbeResult probe_icmp(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_dns(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_unit(const ProbeOrder& order, const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_process(const ProbeOrder& order, const Opener& open,
                                        const ProbeDeadline& deadline);
[[nodiscard]] ProbeResult probe_file(const ProbeOrder& order, const Opener& open);

// Evaluates a DNS server's reply. `reply` may hold arbitrary bytes.
[[nodiscard]] ProbeResult judge_dns_reply(const ProbeOptions& options, std::string_view reply,
                                          bool for_check = true);

// Whether the unit is active or activating.
[[nodiscard]] Result<bool> unit_runs(const std::string& unit, const ProbeDeadline& deadline);

// Asks systemd to restart the unit, even if systemd has given up on it. Does not wait for the
// start. Conflict: the unit is still starting, and was left alone.
[[nodiscard]] Status restart_unit(const UnitRestart& order, const ProbeDeadline& deadline);

}  // namespace muster::health
