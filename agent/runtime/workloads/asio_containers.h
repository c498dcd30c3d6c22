// Runs instances as podman containers.
//
// A driver (podman; Linux). Called on the control thread, which also receives its Events. A
// container needs no thread and no open request: the kernel reports when its first process exits,
// even while podman is down, and podman is then asked for the exit status. A container is
// recognised by its name and labels. Containers of other agents and of users are left alone.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <asio/posix/stream_descriptor.hpp>

#include "agent/core/events.h"
#include "agent/core/instance/instance.h"
#include "agent/runtime/workloads/asio_container_network.h"
#include "agent/runtime/workloads/asio_images.h"
#include "agent/runtime/workloads/asio_podman.h"
#include "agent/runtime/workloads/asio_processes.h"
#include "agent/runtime/workloads/instance_driver.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "workloads/addresses/posix_dead_connections.h"
#include "workloads/podman/podman_api.h"
#include "workloads/podman/posix_volume_claims.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {

class AsioContainers : public InstanceDriver {
 public:
  // `outputs` opens the pipes that containers write to. It and `io` outlive this object.
  AsioContainers(asio::io_context& io, const WorkloadContext& context, AsioProcesses& outputs,
                 Happened happened, ServeNames serve_names);

  void start(const Permitted<StartProcess>& permitted) override;
  void watch(const WatchProcess& order) override;
  // Terminate sends the signal that the image names, or else SIGTERM. Kill sends SIGKILL. The
  // signal goes to the first process, whose exit kills all others.
  void signal(const SignalProcess& order) override;

  // `callback` gets the first process of each container before its program starts. It returns the
  // latest allowed start time under the current lease, because pulling the image may have taken
  // longer than a lease lasts. kNever means that StartProcess::not_after applies.
  using BeforeStart = std::function<Instant(InstanceId, const workloads::Process&)>;
  void before_each_start(BeforeStart callback) { before_start_ = std::move(callback); }

  // Call this every few seconds. `settled` means that this agent knows its assignments. Its
  // containers are then removed if their instances are neither in `running` nor tracked
  // here.
  void look_after(const std::set<InstanceId>& running, bool settled);

  [[nodiscard]] AsioPodman& podman() { return podman_; }
  [[nodiscard]] AsioImages& images() { return images_; }
  [[nodiscard]] std::string name_of(InstanceId instance, const std::string& workload) const {
    return workloads::container_name(agent_, workload, instance);
  }
  // The directory of the instance's control group, or empty if unknown.
  [[nodiscard]] std::string group_of(InstanceId instance) const;
  [[nodiscard]] workloads::ContainerProcesses processes() const;  // of the running containers

 private:
  struct Entry {
    InstanceId id = 0;
    std::uint64_t run = 0;      // never reused, so that a stale answer is recognised
    std::uint64_t attempt = 0;  // of its start; 0 if it was adopted
    WorkloadSpec spec;
    Instant not_after = kNever;
    std::map<std::string, std::string> env{};
    workloads::ContainerMark mark{};
    std::string name{};                    // the container's name
    std::string container{};               // id or name; empty until the container exists
    std::shared_ptr<Descriptor> output{};  // held until the container has opened it
    bool cleared = false;                  // an older container with this name was removed
    bool unwanted = false;                 // asked to stop before it had started
    bool started = false;
    bool ended = false;
    workloads::Process process{};
    std::string stop_signal{};                            // as podman reported at the start
    std::optional<asio::posix::stream_descriptor> end{};  // readable when the process exits
    std::string memory_group{};   // the control group that counts its OOM kills
    std::string out_of_memory{};  // describes an OOM kill; empty if there was none
    int exit_queries = 0;         // so far, for its exit status
    workloads::ContainerHost host{};
    std::uint32_t index = 0;
    ProcessDescribed traits{};
    bool is_reconnecting = false;
    Instant reconnected_at = Instant::min();
    std::string kill_reason{};  // why this driver stopped the container
    std::string remark{};       // the last reported remark
  };
  using Step = void (AsioContainers::*)(Entry&, const PodmanAnswer&);

  // Wraps `then` in a callback that passes the entry as the first argument, and that does nothing
  // if the entry has been removed or replaced.
  template <class Then>
  auto if_current(const Entry& entry, Then then);
  void ask(const Entry& entry, PodmanQuestion question, Step step);
  void later(const Entry& entry, Duration wait, void (AsioContainers::*then)(Entry&));
  Entry& add(InstanceId id, const WorkloadSpec& spec);

  // The steps of a start, in order.
  void report_pull(const std::string& image);
  void on_image(Entry& entry, const workloads::Image& image);
  void open_output(Entry& entry);
  void create(Entry& entry);
  void on_created(Entry& entry, const PodmanAnswer& answer);
  void on_name_conflict(Entry& entry, const workloads::Container& existing);
  void on_initialized(Entry& entry, const PodmanAnswer& answer);
  void on_process(Entry& entry, const PodmanAnswer& answer);
  void on_started(Entry& entry, const PodmanAnswer& answer);
  void report_started(Entry& entry);
  // These and on_exit_status() remove the entry.
  void not_started(Entry& entry, const PodmanAnswer& answer);
  void not_started(Entry& entry, const Error& why);
  void abort_start(Entry& entry);

  void inspect_adopted(Entry& entry);
  void await_end(Entry& entry);
  void inspect_network();
  void repair(Entry& entry);
  void kill_now(Entry& entry) { kill(entry, "SIGKILL"); }
  void on_end(Entry& entry);
  void ask_exit_status(Entry& entry);
  void on_exit_status(Entry& entry, const PodmanAnswer& answer);
  void kill(Entry& entry, const std::string& signal);
  void remove(const std::string& container);
  void report_remark(Entry& entry, const std::string& remark);

  asio::io_context& io_;
  const std::string agent_;
  const std::string cluster_;
  const std::string directory_;  // of the output files
  const std::string http_address_;
  AsioPodman podman_;
  AsioImages images_;
  const std::shared_ptr<workloads::Launcher> launcher_;
  AsioContainerNetwork network_;
  const std::string address_;  // of this node
  std::string forwarding_;     // as last reported
  workloads::PosixVolumeClaims claims_;
  AsioProcesses& outputs_;
  Happened happened_;
  BeforeStart before_start_;
  std::uint64_t last_run_ = 0;
  std::map<InstanceId, Entry> entries_;
  bool has_leftovers_ = true;  // there may be containers to remove
};

template <class Then>
auto AsioContainers::if_current(const Entry& entry, Then then) {
  return [this, id = entry.id, run = entry.run, then = std::move(then)](const auto&... given) {
    const auto found = entries_.find(id);
    if (found != entries_.end() && found->second.run == run) then(found->second, given...);
  };
}

}  // namespace muster::agent
