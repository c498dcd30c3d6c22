// Starts or adopts the DNS relay of containers (posix_dns_relay.h), and keeps it running.
//
// A driver (processes, a unix socket). Blocks for up to some seconds; for one thread, which is not
// the control thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "discovery/names/posix_dns_server.h"
#include "workloads/process/posix_launcher.h"

namespace muster::discovery {

class PosixDnsRelayClient {
 public:
  // `directory` is for the relay's socket and log, and is created if necessary.
  PosixDnsRelayClient(std::string directory, std::string agent_id,
                      std::shared_ptr<workloads::Launcher> launcher);

  using Forwarded = std::map<std::string, std::uint64_t>;  // queries, by record type
  // Makes sure that a relay with these arguments runs, and that it knows the ports of the agent's
  // DNS server. Replaces a relay that hangs. Returns what the relay has forwarded since the last
  // call. Call this every few seconds.
  [[nodiscard]] Result<Forwarded> keep_running(const std::vector<std::string>& arguments,
                                               DnsPorts agent);

 private:
  [[nodiscard]] std::optional<Forwarded> exchange(const std::string& packet);
  [[nodiscard]] bool connect();
  [[nodiscard]] Status start(const std::vector<std::string>& arguments);

  const std::string directory_;
  const std::string agent_id_;
  const std::shared_ptr<workloads::Launcher> launcher_;
  std::optional<workloads::Process> process_;
  Descriptor connection_;
  Error failure_{Code::Internal, ""};  // of the last start; returned until retry_at_
  std::chrono::steady_clock::time_point retry_at_{};
};

// Kills this agent's relay, if it has one. Any thread.
void stop_dns_relay(const std::string& agent_id);

}  // namespace muster::discovery
