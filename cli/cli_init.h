// How is the first master of a secured cluster made, and how does another node join it?
//
// Drivers (files, stdin, stdout; HTTPS to a master). Both succeed without a change on a machine
// that is already the node that they ask for, and neither overwrites a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "cli/cli_commands.h"
#include "cli/cli_target.h"

namespace muster::agent {

struct InitArguments {
  std::string name;
  std::string cluster = "muster";
  std::string advertise;
  std::string data_dir = "/var/lib/muster";
  std::string config = "/etc/muster/muster.yaml";
  std::vector<std::string> dns_names{};  // further ones for its certificate
};
Exit run_init(const Target& target, const InitArguments& arguments);

inline constexpr Duration kDiscoverFor = std::chrono::seconds(2);  // mDNS asks again after one

struct JoinArguments {
  std::string token;  // or - for standard input
  std::string token_file;
  std::string address;    // HTTP port of a master; empty: those that are announced are tried
  std::string name;       // empty: the host's
  std::string advertise;  // where this node listens and is reached
  std::string data_dir = "/var/lib/muster";
  std::string config = "/etc/muster/muster.yaml";
  std::vector<std::string> dns_names{};  // further ones for its certificate
};
Exit run_join(const Target& target, const JoinArguments& arguments);

// A line for whoever wrote an address that this machine does not have (yet); empty: it has it.
[[nodiscard]] std::string missing_address(const std::string& advertise);

// What an operator types next to run the agent with this configuration: systemctl where systemd
// runs and has the unit, which reads the default one.
[[nodiscard]] std::string start_command(const std::string& config);

}  // namespace muster::agent
