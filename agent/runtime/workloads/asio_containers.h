// Who runs instances as containers?
//
// A driver (podman; Linux). Called on the control thread, on which its Events come too. A container
// costs no thread and no request that is held: the kernel says when its first process ends, also
// while nobody answers for podman, which is then asked how. It is known again by its name and its
// labels. What other agents and people made is left alone.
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
#include "agent/runtime/workloads/posix_surroundings.h"
#include "workloads/podman/podman_api.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {

class AsioContainers : public InstanceDriver {
 public:
  // `outputs` opens what containers write into; it and `io` outlive this object.
  AsioContainers(asio::io_context& io, const Surroundings& around, AsioProcesses& outputs,
                 Happened happened, ServeNames serve_names);

  void start(const Permitted<StartProcess>& permitted) override;
  void watch(const WatchProcess& order) override;
  // Terminate: the signal that the image names, else SIGTERM. Kill: SIGKILL. To the first process,
  // whose end is the end of all others.
  void signal(const SignalProcess& order) override;

  // `made` hears of the first process of each container before its program begins. It returns until
  // when that may, by the lease as it is then: an image may have taken longer than one lasts.
  // kNever: as the order said.
  using Made = std::function<Instant(InstanceId, const workloads::Process&)>;
  void before_each_start(Made made) { made_ = std::move(made); }

  // To be called every few seconds. `settled`: this agent knows what is wanted of it, so that its
  // containers of instances that are neither in `running` nor known here are left over, and go.
  void look_after(const std::set<InstanceId>& running, bool settled);

  [[nodiscard]] AsioPodman& podman() { return podman_; }
  [[nodiscard]] AsioImages& images() { return images_; }
  [[nodiscard]] std::string name_of(InstanceId instance, const std::string& workload) const {
    return workloads::container_name(agent_, workload, instance);
  }
  // The directory of the control group that its processes are in; empty: it is not known.
  [[nodiscard]] std::string group_of(InstanceId instance) const;

 private:
  struct Copy {
    InstanceId id = 0;
    std::uint64_t run = 0;      // never used again: a late answer is known for what it is
    std::uint64_t attempt = 0;  // of its start; 0: it was adopted
    WorkloadSpec spec;
    Instant not_after = kNever;
    std::map<std::string, std::string> env{};
    workloads::ContainerMark mark{};
    std::string name{};                    // that its container has
    std::string container{};               // its id or name; empty: there is none yet
    std::shared_ptr<Descriptor> output{};  // what it writes into, until the container has that
    bool cleared = false;                  // what had its name was removed
    bool unwanted = false;                 // it was told to end before it had started
    bool started = false;
    bool ended = false;
    workloads::Process process{};
    std::string stop_signal{};                            // as podman said at its start
    std::optional<asio::posix::stream_descriptor> end{};  // readable when the process has ended
    std::string memory_group{};   // where the kernel counts whom it killed for want of memory
    std::string out_of_memory{};  // that it did, for people
    int looks = 0;                // for how it ended
    workloads::ContainerHost host{};
    bool is_reconnecting = false;
    Instant reconnected_at = Instant::min();
    std::string doom{};    // why it was ended from here
    std::string remark{};  // that was last made of it
  };
  using Step = void (AsioContainers::*)(Copy&, const PodmanAnswer&);

  // `then`, with the instance before what it is given, if that is there still.
  template <class Then>
  auto still(const Copy& copy, Then then);
  void ask(const Copy& copy, PodmanQuestion question, Step step);
  void later(const Copy& copy, Duration wait, void (AsioContainers::*then)(Copy&));
  Copy& add(InstanceId id, const WorkloadSpec& spec);

  // A start, in order.
  void tell_of_pull(const std::string& image);
  void open_output(Copy& copy);
  void create(Copy& copy);
  void on_created(Copy& copy, const PodmanAnswer& answer);
  void on_rival(Copy& copy, const workloads::Container& rival);
  void on_made(Copy& copy, const PodmanAnswer& answer);
  void on_process(Copy& copy, const PodmanAnswer& answer);
  void on_started(Copy& copy, const PodmanAnswer& answer);
  void up(Copy& copy);
  // These and on_how() forget the instance.
  void not_started(Copy& copy, const PodmanAnswer& answer);
  void not_started(Copy& copy, const Error& why);
  void break_off(Copy& copy);

  void await_end(Copy& copy);
  void look_at_network();
  void repair(Copy& copy);
  void kill_now(Copy& copy) { kill(copy, "SIGKILL"); }
  void on_end(Copy& copy);
  void ask_how(Copy& copy);
  void on_how(Copy& copy, const PodmanAnswer& answer);
  void kill(Copy& copy, const std::string& signal);
  void remove(const std::string& container);

  asio::io_context& io_;
  const std::string agent_;
  const std::string cluster_;
  const std::string directory_;  // of output
  const std::string http_address_;
  AsioPodman podman_;
  AsioImages images_;
  AsioContainerNetwork network_;
  const std::string address_;  // of this node
  std::string forwarding_;     // as last reported
  AsioProcesses& outputs_;
  Happened happened_;
  Made made_;
  std::uint64_t last_run_ = 0;
  std::map<InstanceId, Copy> copies_;
  bool left_over_ = true;  // there may be something
};

}  // namespace muster::agent
