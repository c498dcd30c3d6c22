#include "agent/runtime/asio_left_behind.h"

#include <utility>

#include <asio/io_context.hpp>

#include "agent/core/instance/supervisor.h"
#include "agent/core/node/status_notice.h"
#include "agent/net/asio_deadline.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/host/sd_notify.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/asio_workloads.h"

namespace muster::agent {
namespace {

constexpr Duration kKillTimeout = std::chrono::seconds(10);  // after the last SIGKILL

class LeftBehind {
 public:
  LeftBehind(const Config& config, Prepared prepared)
      : wall_{control_now(), wall_now()},
        supervisor_(config.cluster, config.node.name, config.listen.address, wall_, rng_,
                    prepared.recovered.instances, control_now()),
        workloads_(
            io_, prepared.context, [this](const Event& event) { happened(event); }, ServeNames()),
        deadline_(
            io_, [this] { return supervisor_.deadline(); },
            [this](Duration /*late*/) {
              supervisor_.tick(control_now());
              carry_out();
            }) {}

  void stop_all() {
    const Duration longest = supervisor_.stop_all(control_now()) - control_now() + kKillTimeout;
    notify_systemd(extend_timeout_line(longest + kKillTimeout));
    carry_out();
    io_.run_for(longest);
  }

 private:
  void happened(const Event& event) {
    visit(
        [this](const auto& what) {
          if constexpr (requires { supervisor_.on(what, Instant{}); }) {
            supervisor_.on(what, control_now());
          }
        },
        event);
    carry_out();
  }

  void carry_out() {
    for (InstanceEffect& effect : supervisor_.take_effects()) {
      visit([this](auto& what) { act(what); }, effect);
    }
    deadline_.arm(control_now());
    if (supervisor_.idle()) io_.stop();
  }

  void act(StatusChanged& changed) {
    const Notice notice = notice_of(changed);
    say(notice.level, notice.text, notice.about);
  }
  // Effects that AsioWorkloads does not handle matter only to an agent that keeps running.
  template <class T>
  void act(T& effect) {
    if constexpr (requires { workloads_.act(effect); }) workloads_.act(effect);
  }

  asio::io_context io_{1};
  WallAnchor wall_;
  Rng rng_{0};
  Supervisor supervisor_;
  AsioWorkloads workloads_;
  AsioDeadline deadline_;
};

}  // namespace

Status end_left_behind(const Config& config) {
  auto prepared = prepare_workloads(config);
  if (!prepared) return tl::unexpected<Error>(prepared.error());
  const std::shared_ptr<void> lock = prepared->lock;
  LeftBehind(config, std::move(*prepared)).stop_all();
  return {};
}

}  // namespace muster::agent
