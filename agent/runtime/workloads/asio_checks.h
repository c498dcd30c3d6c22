// Runs the probes and the actions of checks.
//
// A driver (Asio around the probers). Called on the thread of `io`, where its Events come too. It
// has probers of its own, so that no check delays a workload's probe.
#pragma once

#include <string>

#include <asio/io_context.hpp>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_exec_prober.h"
#include "health/probes/asio_prober.h"

namespace muster::agent {

class AsioChecks {
 public:
  // Pre: `io` outlives this object.
  AsioChecks(asio::io_context& io, const Surroundings& around, Happened happened);

  void act(health::RunProbe& effect);
  void act(health::RunAction& effect);

 private:
  [[nodiscard]] RunCheck program_of(const CheckSpec& spec, const std::vector<std::string>& command,
                                    Duration timeout) const;
  void run_plugin(const health::RunProbe& effect);
  void post(Event event);  // any thread

  asio::io_context& io_;
  const Happened happened_;
  const std::string cluster_;
  const NodeName node_;
  health::AsioProber prober_;
  PosixExecProber plugins_;
  PosixExecProber actions_;
};

// Runs each probe once on this machine, without an agent, and waits for all. No action is run.
[[nodiscard]] std::vector<health::ProbeResult> run_checks_once(
    const std::vector<CheckSpec>& checks, const std::map<std::string, std::string>& secrets);

}  // namespace muster::agent
