// Runs the probes and the actions of checks.
//
// A driver (Asio around the probers). Called on the thread of `io`, which also receives its Events.
// It has its own probers, so that no check delays a workload's probe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_exec_prober.h"
#include "base/io/asio_worker.h"
#include "health/checks/posix_stored_checks.h"
#include "health/probes/asio_prober.h"

namespace muster::agent {

// How many probes CheckRunner may start at once on this machine.
[[nodiscard]] std::size_t check_probes_at_once();
[[nodiscard]] health::CheckFiles check_files(const WorkloadContext& context);

class AsioChecks {
 public:
  // Pre: `io` outlives this object.
  AsioChecks(asio::io_context& io, const WorkloadContext& context, Happened happened);

  void act(health::RunCheck& effect);
  void act(health::RunAction& effect);
  void act(health::SaveChecks& effect);

 private:
  [[nodiscard]] RunProbe program_of(const CheckSpec& spec, const std::vector<std::string>& command,
                                    Duration timeout) const;
  void run_plugin(const health::RunCheck& effect);
  void post(Event event);  // any thread
  void save_next();
  void run_waiting_actions();
  void run_action(const health::RunAction& effect);

  asio::io_context& io_;
  const Happened happened_;
  const std::string cluster_;
  const NodeName node_;
  const std::shared_ptr<const Gate> gate_;
  health::AsioProber prober_;
  PosixExecProber plugins_;
  PosixExecProber actions_;
  const health::CheckFiles files_;
  std::optional<health::SavedChecks> unsaved_;
  bool is_saving_ = false;
  bool save_failed_ = false;
  // An action may kill this agent or reboot the machine, so the attempt is stored before it runs.
  std::vector<health::RunAction> waiting_actions_;
  asio::steady_timer save_timeout_;
  AsioWorker saver_{io_};
};

// Runs each probe once on this machine, without an agent, and waits for all. No action is run.
[[nodiscard]] std::vector<health::ProbeResult> run_checks_once(
    const WorkloadContext& context, const std::vector<CheckSpec>& checks,
    const std::map<std::string, std::string>& secrets);

}  // namespace muster::agent
