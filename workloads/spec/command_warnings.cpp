#include "workloads/spec/command_warnings.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/problem.h"

namespace muster::workloads {
namespace {

bool is_shell_operator(const std::string& argument) {
  constexpr std::array kOperators{">", ">>", "<", "2>", "2>>", "&>", "|", "||", "&&", "&"};
  constexpr std::array kRedirections{">/", ">>/", "2>/", "2>>/", "&>/", "2>&", "1>&", ">&"};
  return std::ranges::count(kOperators, argument) != 0 ||
         std::ranges::any_of(kRedirections,
                             [&](const char* start) { return argument.starts_with(start); });
}

// Whether `program` looks like a whole command line. An absolute path may contain spaces.
bool is_command_line(const std::string& program) {
  return program.find(' ') != program.npos &&
         (!program.starts_with('/') || program.find_first_of("&|<>;") != program.npos ||
          program.find(" -") != program.npos || program.find(" /") != program.npos);
}

// Returns the argument that has shell syntax, or "" if there is none.
std::string shell_syntax_in(const std::vector<std::string>& command) {
  if (command.empty()) return "";
  if (is_command_line(command.front())) return command.front();
  constexpr std::array kTakeOperators{"ssh", "test", "[", "expr", "watch"};
  const std::string program = command.front().substr(command.front().rfind('/') + 1);
  if (std::ranges::count(kTakeOperators, program) != 0) return "";
  const auto found = std::ranges::find_if(command, is_shell_operator);
  return found == command.end() ? "" : *found;
}

// A gRPC probe of the main port makes HTTP/2 the default of all routes. Returns a route to another
// port that gets HTTP/2 only through this default, or null.
const HttpRoute* route_that_may_not_speak_grpc(const WorkloadSpec& spec) {
  const auto is_grpc = [](const auto& probe) { return probe && probe->kind == ProbeKind::Grpc; };
  if (!spec.service || spec.service->protocol != HttpVersion::Http2 || spec.named_ports.empty() ||
      !(is_grpc(spec.startup) || is_grpc(spec.liveness) || is_grpc(spec.readiness)))
    return nullptr;
  for (const HttpRoute& route : spec.service->routes) {
    const std::string& port = route.options.port;
    const bool is_other_port = !port.empty() && port != spec.named_ports.front().name;
    if (is_other_port && route.options.protocol == RouteProtocol::OfService) return &route;
  }
  return nullptr;
}

}  // namespace

std::vector<std::string> command_warnings(const WorkloadSpec& spec) {
  std::vector<std::string> warnings;
  const auto check = [&](const std::string& key, const std::vector<std::string>& command) {
    const std::string syntax = shell_syntax_in(command);
    if (syntax.empty()) return;
    warnings.push_back(key + " of " + spec.name + " is run without a shell, so " +
                       in_quotes(syntax) + " is passed as it is: write [/bin/sh, -c, \"...\"]");
  };
  // Such a workload could be placed on any node, so its command was probably forgotten.
  if (spec.driver == kNoDriver && !spec.on_every_node && spec.constraints.empty()) {
    warnings.push_back(spec.name +
                       " has no command, so muster starts nothing and only probes it: add command, "
                       "or select the nodes of the program with constraints");
  }
  if (const std::uint64_t bytes = spec.resources.memory_bytes; bytes != 0 && bytes < (1U << 17)) {
    warnings.push_back("resources.memory of " + spec.name + " is only " + std::to_string(bytes) +
                       " bytes: write a unit, such as " + std::to_string(bytes) + "MiB");
  }
  check("command", spec.command);
  check("postStart", spec.post_start);
  check("preStop", spec.pre_stop);
  check("onAcquire", spec.on_acquire);
  check("onRelease", spec.on_release);
  if (spec.startup) check("startup.exec.command", spec.startup->command);
  if (spec.liveness) check("liveness.exec.command", spec.liveness->command);
  if (spec.readiness) check("readiness.exec.command", spec.readiness->command);
  if (spec.group) {
    check("group.promote", spec.group->promote);
    check("group.demote", spec.group->demote);
    check("group.check", spec.group->check);
  }
  if (const HttpRoute* route = route_that_may_not_speak_grpc(spec)) {
    warnings.push_back("route " + route->text() + " of " + spec.name +
                       " uses HTTP/2 like the gRPC port, also for port " + route->options.port +
                       ": write protocol: http1 or http2 on the route");
  }
  return warnings;
}

}  // namespace muster::workloads
