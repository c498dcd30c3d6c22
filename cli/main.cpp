// Where does the process begin? With the command line; what escapes it ends here, in one line.
#include <cstdio>
#include <exception>
#include <string_view>

#include "base/io/posix_lookup.h"
#include "cli/cli_commands.h"
#include "discovery/containers/posix_dns_relay.h"
#include "workloads/addresses/posix_dead_connections.h"
#include "workloads/fencing/posix_lease_keeper.h"
#include "workloads/logs/posix_output_relay.h"
#include "workloads/process/posix_keeper.h"

int main(int argc, char** argv) {
  // What is begun for an agent, and for nobody else: no commands of the command line.
  if (argc > 1 && std::string_view(argv[1]) == muster::workloads::kRelayCommand) {
    return muster::workloads::relay_main(argc - 2, argv + 2);
  }
  if (argc == 2 && std::string_view(argv[1]) == muster::workloads::kLauncherCommand) {
    return muster::workloads::launcher_main();
  }
  if (argc > 1 && std::string_view(argv[1]) == muster::workloads::kLeaseKeeperCommand) {
    return muster::workloads::lease_keeper_main(argc - 2, argv + 2);
  }
  if (argc > 1 && std::string_view(argv[1]) == muster::discovery::kDnsRelayCommand) {
    return muster::discovery::dns_relay_main(argc - 2, argv + 2);
  }
  if (argc > 1 && std::string_view(argv[1]) == muster::workloads::kEndConnectionsCommand) {
    return muster::workloads::end_connections_main(argc - 2, argv + 2);
  }
  muster::hurry_lookups();
  try {
    return muster::agent::run_cli(argc, argv);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "muster: cannot go on: %s\n", error.what());
    return static_cast<int>(muster::agent::Exit::BadConfiguration);
  }
}
