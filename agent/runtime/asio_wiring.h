// Which parts does a running agent have, and who owns them?
//
// The inside of agent/runtime/asio_runtime.h. Each group of drivers carries out its own effects and
// makes its own events; what is here wires them to the Node. Everything belongs to the control
// thread but for what says otherwise.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/config/yaml_layers.h"
#include "agent/core/node/node.h"
#include "agent/net/asio_deadline.h"
#include "agent/runtime/asio_configuration.h"
#include "agent/runtime/asio_http.h"
#include "agent/runtime/asio_identity.h"
#include "agent/runtime/asio_metrics.h"
#include "agent/runtime/asio_network.h"
#include "agent/runtime/asio_notifications.h"
#include "agent/runtime/asio_reloader.h"
#include "agent/runtime/asio_runtime.h"
#include "agent/runtime/asio_services.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/asio_storage.h"
#include "agent/runtime/asio_strain.h"
#include "agent/runtime/host/asio_lifecycle.h"
#include "agent/runtime/host/asio_view_publisher.h"
#include "agent/runtime/posix_samples.h"
#include "agent/runtime/workloads/asio_checks.h"
#include "agent/runtime/workloads/asio_exec.h"
#include "agent/runtime/workloads/asio_workloads.h"

namespace muster::agent {

class Runtime {
 public:
  // `first`: what `own` and the last good version of the set `agents` come to.
  Runtime(Config own, const LayeredConfig& first, Prepared prepared,
          std::shared_ptr<health::OpensslSealer> sealer, ConfigSource source);
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  // Binds every port. The Node's first effects wait until run().
  Status open();
  int run();

 private:
  void happened(const Event& event) { happened({&event, 1}); }
  void happened(std::span<const Event> events);
  void carry_out(Instant decided_at);
  void tick(Duration late);
  void publish();
  void publish_applied();
  [[nodiscard]] AsioViewPublisher::Progress progress() const;
  void chores();
  void start_self_check();
  [[nodiscard]] AsioReloader::Targets reload_targets(std::shared_ptr<Gate> gate);
  void apply_settings(const ReloadedConfig& renewed, collector::CollectorOptions collectors);

  // What concerns the loop itself, or several groups.
  void act(SaveClusterId& effect);
  void act(ForgetStored& effect);
  void act(WriteDone& effect);
  void act(AnswerRead& effect);
  void act(Notice& effect);
  void act(Measured& effect);
  void act(Halt& effect) { lifecycle_.act(effect); }
  void act(BeginLeaving& effect) { lifecycle_.act(effect); }
  void act(configuration::UseAgentsConfig& effect) { reloader_.act(effect); }
  void act(TakeSamples& effect) { samples_.act(effect); }
  // Any other is carried out by the group that knows it; one that nobody knows does not compile.
  template <class T>
  void act(T& effect) {
    if constexpr (requires { network_.act(effect); }) {
      network_.act(effect);
    } else if constexpr (requires { storage_.act(effect); }) {
      storage_.act(effect);
    } else if constexpr (requires { workloads_.act(effect); }) {
      workloads_.act(effect);
    } else if constexpr (requires { checks_.act(effect); }) {
      checks_.act(effect);
    } else if constexpr (requires { identity_.act(effect); }) {
      identity_.act(effect);
    } else if constexpr (requires { metrics_.act(effect); }) {
      metrics_.act(effect);
    } else if constexpr (requires { notifications_.act(effect); }) {
      notifications_.act(effect);
    } else if constexpr (requires { services_.act(effect); }) {
      services_.act(effect);
    } else if constexpr (requires { configuration_.act(effect); }) {
      configuration_.act(effect);
    } else {
      http_.act(effect);
    }
  }

  const Config config_;  // with which it began: any thread may read it
  asio::io_context io_{1};
  AsioLifecycle lifecycle_;
  AsioDeadline deadline_;
  asio::steady_timer chores_;
  collector::Instruments instruments_;
  collector::Instruments::Histogram loop_lag_ = instruments_.histogram("muster_loop_lag_seconds");
  AsioViewPublisher publisher_;  // has a view after the constructor
  AsioStorage storage_;
  AsioIdentity identity_;
  AsioNetwork network_;
  AsioMetrics metrics_;
  AsioStrain strain_;
  AsioServices services_;
  AsioConfiguration configuration_;
  AsioChecks checks_;
  AsioWorkloads workloads_;
  AsioExec exec_;
  AsioNotifications notifications_;
  PosixSamples samples_;
  AsioReloader reloader_;
  Node node_;
  AsioHttp http_;
  std::optional<PosixFollower> self_check_;
  WallAnchor wall_read_;  // when the wall clock last leapt
};

}  // namespace muster::agent
