#include "agent/runtime/workloads/asio_units.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/units/unit_instances.h"
#include "agent/runtime/workloads/posix_unit_variables.h"
#include "agent/runtime/workloads/sdbus_orders.h"
#include "base/io/asio_worker.h"
#include "base/io/sdbus_systemd.h"
#include "workloads/process/posix_processes.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// systemd is back within milliseconds after it re-executes itself.
constexpr std::chrono::milliseconds kReconnectDelayMin{20};
constexpr std::chrono::milliseconds kReconnectDelayMax{5000};
// Very long, so that requests are not repeated when a busy node or many units make systemd slow.
constexpr std::chrono::hours kSystemdCallTimeout{1};
// After this many messages the control loop does other work, even if systemd has sent more.
constexpr int kMessagesInTurn = 16;

// An instance without a main process needs no start time to identify it, and gets 1.
std::uint64_t start_time_of(std::int64_t pid) {
  return pid == 0 ? 1 : workloads::start_time_of(pid).value_or(1);
}

// Adds the start time of the process, which only /proc has.
Event complete(Event event) {
  if (auto* started = get_if<ProcessStarted>(&event)) {
    started->start_time = start_time_of(started->pid);
  } else if (auto* changed = get_if<ProcessChanged>(&event)) {
    changed->start_time = start_time_of(changed->pid);
  }
  return event;
}

UnitRules rules_of(const WorkloadContext& context) {
  return {context.cluster, static_cast<std::uint64_t>(::getpid()),
          [](std::int64_t pid) { return ::getpgid(static_cast<pid_t>(pid)) >= 0; }};
}

}  // namespace

class AsioUnits::Impl {
 public:
  Impl(asio::io_context& io, WorkloadContext context, Happened happened)
      : io_(io),
        context_(std::move(context)),
        happened_(std::move(happened)),
        instances_(rules_of(context_)),
        socket_(io),
        timer_(io) {
    if (::geteuid() == 0)
      warn_unless(remove_left_variables(context_));  // the loop does not run yet
  }
  ~Impl() {
    disk_.join();
    disconnect();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  // The order is sent later, not within this call: its answer must not overtake the other effects
  // that were decided together with it.
  template <class Order>
  void take(void (UnitInstances::*how)(const Order&), const Order& order) {
    (instances_.*how)(order);
    pump_soon();
  }

 private:
  static void warn_unless(const Status& done) {
    if (!done) say(Level::Warning, done.error().text);
  }

  void pump_soon() {
    if (std::exchange(due_, true)) return;
    asio::post(io_, [this] {
      due_ = false;
      if (!systemd_ && !lost_) connect();
      pump();
    });
  }

  void connect() {
    lost_ = false;
    auto opened = SdbusSystemd::open(
        [this] {
          reconnect_delay_ = kReconnectDelayMin;
          if (std::exchange(warned_lost_, false))
            say(Level::Info, "systemd reports on its units again");
          subscribe_to_units(*systemd_, instances_);
        },
        kSystemdCallTimeout);
    if (!opened) return on_lost(opened.error().text);
    systemd_ = std::move(*opened);
    socket_.assign(systemd_->descriptor());
  }

  void disconnect() {
    if (socket_.is_open()) socket_.release();  // the library closes it
    systemd_.reset();
    ++connection_;
    reads_ = writes_ = false;
  }

  void on_lost(const std::string& why) {
    disconnect();
    instances_.on_lost();
    lost_ = true;
    // Warn once, because the outage may last, and not at first, because systemd may just be
    // restarting.
    if (reconnect_delay_ > 10 * kReconnectDelayMin && !std::exchange(warned_lost_, true)) {
      say(Level::Warning, "cannot watch or start systemd units: " + why);
    }
    timer_.expires_after(reconnect_delay_);
    reconnect_delay_ = std::min(2 * reconnect_delay_, kReconnectDelayMax);
    timer_.async_wait([this](const asio::error_code& error) {
      if (error) return;
      connect();
      pump();
    });
  }

  // Exchanges messages and Events until none are left.
  void pump() {
    bool busy = true;
    for (int turn = 0; busy; ++turn) {
      if (turn == kMessagesInTurn) return pump_soon();
      busy = exchange_messages();
      for (const std::string& unit : instances_.take_ended_commands()) {
        disk_.run([file = variables_file(context_, unit)] { warn_unless(remove_variables(file)); });
      }
      for (const std::string& warning : instances_.take_warnings()) say(Level::Warning, warning);
      for (Event& event : instances_.take_events()) {
        busy = true;
        happened_(complete(std::move(event)));
      }
    }
    wait();
  }

  bool exchange_messages() {
    if (!systemd_) return false;
    for (const UnitOrder& order : instances_.take_orders()) {
      const auto* command = std::get_if<StartCommand>(&order);
      if (command != nullptr && !command->order.spec.env.empty()) {
        start_with_variables(*command);
      } else {
        carry_out(*systemd_, instances_, context_, order);
      }
    }
    const Result<bool> received = systemd_->process();
    if (!received) on_lost(received.error().text);
    return received && *received;
  }

  void start_with_variables(const StartCommand& command) {
    disk_.run(
        [this, command] {
          return write_variables(variables_file(context_, command.unit, command.order),
                                 command.order);
        },
        [this, command, connection = connection_](const Status& written) {
          if (connection != connection_) return;  // the next connection repeats the order
          if (written) {
            carry_out(*systemd_, instances_, context_, command);
          } else {
            instances_.on_queued(command.unit, tl::unexpected<Error>(written.error()));
          }
          pump();
        });
  }

  void wait() {
    if (!systemd_) return;
    const auto resume = [this](bool& waits) {
      return [this, &waits](const asio::error_code& error) {
        if (error) return;
        waits = false;
        pump();
      };
    };
    if (!std::exchange(reads_, true)) {
      socket_.async_wait(asio::posix::stream_descriptor::wait_read, resume(reads_));
    }
    if ((systemd_->events() & POLLOUT) != 0 && !std::exchange(writes_, true)) {
      socket_.async_wait(asio::posix::stream_descriptor::wait_write, resume(writes_));
    }
    const auto deadline = systemd_->deadline();
    if (!deadline) return;
    timer_.expires_at(*deadline);
    timer_.async_wait([this](const asio::error_code& error) {
      if (!error) pump();
    });
  }

  asio::io_context& io_;
  const WorkloadContext context_;
  const Happened happened_;
  UnitInstances instances_;
  std::unique_ptr<SdbusSystemd> systemd_;  // null without a connection
  asio::posix::stream_descriptor socket_;  // owned by the library
  asio::steady_timer timer_;               // the library's deadline, or the next reconnect
  std::chrono::milliseconds reconnect_delay_ = kReconnectDelayMin;
  bool due_ = false;   // pump() has been posted
  bool lost_ = false;  // the timer will reconnect
  bool warned_lost_ = false;
  bool reads_ = false;  // this and the next: a wait on the socket is pending
  bool writes_ = false;
  std::uint64_t connection_ = 0;  // the number of closed connections
  AsioWorker disk_{io_};
};

AsioUnits::AsioUnits(asio::io_context& io, WorkloadContext context, AsioProcesses& outputs,
                     Happened happened)
    : outputs_(outputs),
      cluster_(context.cluster),
      impl_(std::make_unique<Impl>(io, std::move(context), std::move(happened))) {}
AsioUnits::~AsioUnits() = default;

void AsioUnits::start(const Permitted<StartProcess>& permitted) {
  const StartProcess& order = permitted.order();
  outputs_.refer_output(order, workloads::unit_of(order.spec, cluster_, order.instance));
  impl_->take(&UnitInstances::start, order);
}
void AsioUnits::watch(const WatchProcess& order) { impl_->take(&UnitInstances::watch, order); }
void AsioUnits::signal(const SignalProcess& order) { impl_->take(&UnitInstances::signal, order); }
void AsioUnits::watch_others(const WatchUnits& order) {
  impl_->take(&UnitInstances::watch_others, order);
}
void AsioUnits::kill(const SignalProcess& order) { impl_->take(&UnitInstances::kill, order); }

}  // namespace muster::agent
