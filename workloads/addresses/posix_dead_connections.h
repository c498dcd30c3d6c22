// Aborts the connections to a floating IP's former holder, on the node and in its containers.
//
// A driver (sock_diag(7), setns(2)), without state. Blocks; any thread. Each container has its own
// network namespace, which the sandboxed agent may not enter. A short-lived process does that.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/ip_address.h"
#include "workloads/process/posix_launcher.h"

namespace muster::workloads {

// The established connections to `ip` that have received nothing since `silent_since`.
struct DeadConnections {
  IpAddress ip;
  std::chrono::steady_clock::time_point silent_since;
};

struct ContainerProcesses {
  std::vector<Process> processes;  // one of each container
  std::shared_ptr<Launcher> launcher;
  std::string group;  // the name of the control group for the short-lived process
};

// Fails like end_tcp_connections(), or if that process cannot be started.
[[nodiscard]] Status end_dead_connections(const DeadConnections& dead,
                                          const ContainerProcesses& containers);

// The `muster` subcommand of that process. Its arguments are IP SILENT_SINCE [PID START_TIME]...
inline constexpr const char* kEndConnectionsCommand = "end-connections";
// Takes the arguments after kEndConnectionsCommand. Errors go to stderr.
int end_connections_main(int argc, char** argv);

}  // namespace muster::workloads
