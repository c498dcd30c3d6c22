#include "workloads/addresses/posix_dead_connections.h"

#include <cerrno>
#include <cstdio>
#include <sstream>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sched.h>

#include "base/io/posix_file.h"
#include "base/text.h"
#include "workloads/addresses/posix_connections.h"

namespace muster::workloads {
namespace {

using SteadyClock = std::chrono::steady_clock;  // the same in all processes of a machine

constexpr Duration kEndConnectionsTimeout = std::chrono::seconds(10);

Status end_in_this_namespace(const DeadConnections& dead) {
  const auto is_dead = [&](const TcpConnection& one) {
    return one.remote_ip == dead.ip && !one.is_connecting &&
           one.silent_for >= SteadyClock::now() - dead.silent_since;
  };
  return end_tcp_connections(is_dead, kEndConnectionsTimeout).map([](std::size_t /*ended*/) {});
}

// Moves the calling thread into the container's network namespace, and leaves it there.
Status end_in_container(const DeadConnections& dead, const Process& process) {
  const std::string path = "/proc/" + std::to_string(process.pid) + "/ns/net";
  const Descriptor network(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const int error = network.good() && ::setns(network.get(), CLONE_NEWNET) == 0 ? 0 : errno;
  if (has_ended(process.pid, process.start_time)) return {};  // its ID may have been reused
  if (error == 0) return end_in_this_namespace(dead);
  return fail(Code::Internal,
              "cannot enter the network of a container: " + std::generic_category().message(error));
}

Status end_in_containers(const DeadConnections& dead, const ContainerProcesses& containers) {
  if (containers.processes.empty()) return {};
  Launch launch;
  launch.start.command = {"/proc/self/exe", kEndConnectionsCommand, dead.ip.text(),
                          std::to_string(dead.silent_since.time_since_epoch().count())};
  for (const Process& one : containers.processes) {
    launch.start.command.push_back(std::to_string(one.pid));
    launch.start.command.push_back(std::to_string(one.start_time));
  }
  launch.group = containers.group;
  launch.timeout = kEndConnectionsTimeout;
  const Result<Launched> launched = containers.launcher->launch(std::move(launch));
  if (!launched) return tl::unexpected(launched.error());
  const CommandEnd& end = launched->end;
  if (!end.in_time) return fail(Code::Timeout, "the connections of containers did not end in time");
  return end.exit == Exit{} ? Status() : fail(Code::Internal, end.last_line);
}

}  // namespace

Status end_dead_connections(const DeadConnections& dead, const ContainerProcesses& containers) {
  const Status on_node = end_in_this_namespace(dead);
  const Status in_containers = end_in_containers(dead, containers);
  return on_node ? in_containers : on_node;
}

int end_connections_main(int argc, char** argv) {
  std::istringstream words(join(std::vector<std::string>(argv, argv + argc), " "));
  std::string address;
  SteadyClock::rep since = 0;
  const auto ip = words >> address >> since ? parse_ip(address) : std::nullopt;
  if (!ip) {
    std::fputs("muster: end-connections is internal; an agent runs it for its containers\n",
               stderr);
    return 2;
  }
  const DeadConnections dead{*ip, SteadyClock::time_point(SteadyClock::duration(since))};
  int status = 0;
  for (Process one; words >> one.pid >> one.start_time;) {
    if (const Status ended = end_in_container(dead, one); !ended) {
      std::fprintf(stderr, "%s\n", ended.error().text.c_str());
      status = 1;
    }
  }
  return status;
}

}  // namespace muster::workloads
