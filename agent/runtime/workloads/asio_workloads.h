// Runs and probes the instances that are placed on this node.
//
// A driver (Asio around processes and probers). Called on the control thread, which also receives
// its Events.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/host/asio_volumes.h"
#include "agent/runtime/workloads/asio_addresses.h"
#include "agent/runtime/workloads/asio_artifacts.h"
#include "agent/runtime/workloads/asio_container_commands.h"
#include "agent/runtime/workloads/asio_containers.h"
#include "agent/runtime/workloads/asio_escapes.h"
#include "agent/runtime/workloads/asio_fencers.h"
#include "agent/runtime/workloads/asio_link_watch.h"
#include "agent/runtime/workloads/asio_preflights.h"
#include "agent/runtime/workloads/asio_processes.h"
#include "agent/runtime/workloads/asio_stand_ins.h"
#include "agent/runtime/workloads/asio_units.h"
#include "agent/runtime/workloads/instance_driver.h"
#include "agent/runtime/workloads/posix_exec_prober.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "api/view.h"
#include "health/probes/asio_prober.h"

namespace muster::agent {

class AsioWorkloads {
 public:
  // Pre: `io` outlives this object. The processes of instances keep running after its destruction.
  AsioWorkloads(asio::io_context& io, const WorkloadContext& context, Happened happened,
                ServeNames serve_names);

  void act(StartProcess& effect);
  void act(SignalProcess& effect);
  void act(WatchProcess& effect);
  void act(RunProbe& effect);
  void act(RunHook& effect);
  void act(EndHook& effect);
  void act(Guard& effect) { fencers_.guard(effect); }
  void act(Unguard& effect) { fencers_.unguard(effect); }
  void act(HoldAddress& effect) { addresses_.hold(effect); }
  void act(WatchLinks& effect) { links_.watch(effect); }
  void act(RunPreflight& effect) { preflights_.run(effect); }
  void act(SetDownloads& effect);
  void act(WatchUnits& effect);
  void act(DropAddress& effect) { addresses_.drop(effect); }
  void act(EndConnections& effect) { addresses_.end_connections(effect, containers_.processes()); }

  // AsioPreflights::validate_files(), with the secrets of the last SetDownloads.
  void validate_files(WriteFiles order, const std::map<std::string, std::string>& node,
                      AsioFileValidator::Done done) {
    preflights_.validate_files(std::move(order), node, downloads_.secrets, std::move(done));
  }

  // Processes that start from now on are marked with this cluster id.
  void set_cluster_id(const std::string& id) { processes_.set_cluster_id(id); }
  void set_output_limits(const LogsConfig& logs) { processes_.set_output_limits(logs); }
  void look_after(const View& view);  // call every few seconds
  void forget(InstanceId instance) { artifacts_.release(instance); }

  // A program of `muster exec`, prepared to run with an instance's variables `env`.
  struct ExecProgram {
    Permitted<RunProbe> order;
    std::function<void()> clean_up{};  // call when the program has exited; may be empty
  };
  [[nodiscard]] Result<ExecProgram> prepare_exec(InstanceId instance, WorkloadSpec spec,
                                                 std::map<std::string, std::string> env,
                                                 std::vector<std::string> command, bool terminal,
                                                 Duration timeout);

 private:
  void start(StartProcess& effect);
  void start_after_keeper(StartProcess effect);
  void start_with_artifacts(StartProcess effect);  // they are here
  void finish_downloads(const StartProcess& effect);
  void fetch_and_start(StartProcess effect);
  void refuse(InstanceId instance, std::uint64_t attempt, Error why);
  // Whether an earlier run of this exec probe hangs.
  [[nodiscard]] bool still_hangs(const RunProbe& order);
  void run_exec_probe(RunProbe effect);
  void end_check_and_run_hook(RunHook effect);
  void run_hook(RunHook effect);
  using EndProgram = std::function<void()>;
  // Runs a program for an instance, inside its container if it has one. Returns a function that
  // kills the program. If the gate has refused the program, `done` is called at once.
  EndProgram run_for_instance(const Result<Permitted<RunProbe>>& permitted, PosixExecProber& host,
                              AsioContainerCommands& inside, const PosixExecProber::Done& done,
                              const PosixExecProber::BeforeStart& before = {});
  void prefetch_artifacts();
  void detect_podman(const NodeInfo& self);
  // Null if the masters know a driver that this agent does not.
  [[nodiscard]] InstanceDriver* driver_of(const WorkloadSpec& spec) const;

  asio::io_context& io_;
  Happened happened_;
  AsioEscapes escapes_;
  const std::shared_ptr<const Gate> gate_;
  // A separate prober, so that no check and no alert receiver delays the probes of workloads.
  health::AsioProber prober_;
  PosixExecProber exec_prober_;
  struct RunningProbe {  // an exec probe that is not answered yet
    Instant due;
    // These two only for a group's check (see is_check()).
    EndProgram end{};
    std::shared_ptr<asio::steady_timer> gone{};  // cancelled when the program has exited
  };
  std::map<std::pair<InstanceId, health::ProbeRole>, RunningProbe> running_probes_;
  PosixExecProber hooks_;  // separate: a hook may take minutes, and many instances may stop at once
  std::map<std::pair<InstanceId, std::uint64_t>, EndProgram> running_hooks_;
  SetDownloads downloads_;
  AsioArtifacts artifacts_;
  // the attempt of each instance that waits for a download
  std::map<InstanceId, std::uint64_t> fetching_;
  AsioProcesses processes_;
  AsioUnits units_;
  AsioContainers containers_;
  AsioStandIns stand_ins_{io_, happened_};
  AsioFencers fencers_;
  AsioAddresses addresses_;
  AsioLinkWatch links_;
  AsioVolumes volumes_;
  AsioPreflights preflights_;
  AsioContainerCommands container_probes_{io_, containers_.podman()};
  AsioContainerCommands container_hooks_;  // separate, like hooks_
  int without_podman_ = 0;                 // polls in a row that did not find podman
  const std::map<std::string, InstanceDriver*> drivers_{{"process", &processes_},
                                                        {"systemd", &units_},
                                                        {"podman", &containers_},
                                                        {std::string(kNoDriver), &stand_ins_}};
};

}  // namespace muster::agent
