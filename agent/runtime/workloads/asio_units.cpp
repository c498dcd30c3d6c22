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
#include <asio/thread_pool.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_unit_variables.h"
#include "agent/runtime/workloads/sdbus_orders.h"
#include "agent/runtime/workloads/unit_instances.h"
#include "base/io/sdbus_systemd.h"
#include "workloads/process/posix_processes.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

// systemd is back within milliseconds when it executes itself again.
constexpr std::chrono::milliseconds kAgainFirst{20};
constexpr std::chrono::milliseconds kAgainMost{5000};
// A systemd that is slow, on a busy node or with many units, is not asked all over again.
constexpr std::chrono::hours kPatience{1};
// Then the control loop sees to its other work, however much systemd has to tell.
constexpr int kMessagesInTurn = 16;

// Of an instance without a main process there is nothing to be told apart.
std::uint64_t start_time_of(std::int64_t pid) {
  return pid == 0 ? 1 : workloads::start_time_of(pid).value_or(1);
}

// What only /proc knows.
Event complete(Event event) {
  if (auto* started = get_if<ProcessStarted>(&event)) {
    started->start_time = start_time_of(started->pid);
  } else if (auto* changed = get_if<ProcessChanged>(&event)) {
    changed->start_time = start_time_of(changed->pid);
  }
  return event;
}

UnitRules rules_of(const Surroundings& around) {
  return {around.cluster, static_cast<std::uint64_t>(::getpid()),
          [](std::int64_t pid) { return ::getpgid(static_cast<pid_t>(pid)) >= 0; }};
}

}  // namespace

class AsioUnits::Impl {
 public:
  Impl(asio::io_context& io, Surroundings around, Happened happened)
      : io_(io),
        around_(std::move(around)),
        happened_(std::move(happened)),
        copies_(rules_of(around_)),
        socket_(io),
        timer_(io) {
    if (::geteuid() == 0) warn_unless(remove_left_variables(around_));  // the loop does not run yet
  }
  ~Impl() {
    disk_.join();
    disconnect();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  // Not from within the call that orders something: an answer must not overtake the rest of what
  // was decided together with the question.
  template <class Order>
  void take(void (UnitInstances::*how)(const Order&), const Order& order) {
    (copies_.*how)(order);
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
          again_ = kAgainFirst;
          if (std::exchange(said_lost_, false))
            say(Level::Info, "systemd reports on its units again");
          hear_of_units(*systemd_, copies_);
        },
        kPatience);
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
    copies_.on_lost();
    lost_ = true;
    // Once: it may last, and a systemd that begins again is no news.
    if (again_ > 10 * kAgainFirst && !std::exchange(said_lost_, true)) {
      say(Level::Warning, "nothing is known of units and none is started: " + why);
    }
    timer_.expires_after(again_);
    again_ = std::min(2 * again_, kAgainMost);
    timer_.async_wait([this](const asio::error_code& error) {
      if (error) return;
      connect();
      pump();
    });
  }

  // Until nobody has anything left to say.
  void pump() {
    bool busy = true;
    for (int turn = 0; busy; ++turn) {
      if (turn == kMessagesInTurn) return pump_soon();
      busy = exchange_messages();
      for (const std::string& unit : copies_.take_ended_commands()) {
        asio::post(disk_,
                   [file = variables_file(around_, unit)] { warn_unless(remove_variables(file)); });
      }
      for (Event& event : copies_.take_events()) {
        busy = true;
        happened_(complete(std::move(event)));
      }
    }
    wait();
  }

  bool exchange_messages() {
    if (!systemd_) return false;
    for (const UnitOrder& order : copies_.take_orders()) {
      const auto* command = std::get_if<StartCommand>(&order);
      if (command != nullptr && !command->order.spec.env.empty()) {
        start_with_variables(*command);
      } else {
        carry_out(*systemd_, copies_, around_, order);
      }
    }
    const Result<bool> heard = systemd_->process();
    if (!heard) on_lost(heard.error().text);
    return heard && *heard;
  }

  void start_with_variables(const StartCommand& command) {
    asio::post(disk_, [this, command, connection = connection_] {
      const Status written =
          write_variables(variables_file(around_, command.unit, command.order), command.order);
      asio::post(io_, [this, command, connection, written] {
        if (connection != connection_) return;  // the next one orders it again
        if (written) {
          carry_out(*systemd_, copies_, around_, command);
        } else {
          copies_.on_queued(command.unit, tl::unexpected<Error>(written.error()));
        }
        pump();
      });
    });
  }

  void wait() {
    if (!systemd_) return;
    const auto go_on = [this](bool& waits) {
      return [this, &waits](const asio::error_code& error) {
        if (error) return;
        waits = false;
        pump();
      };
    };
    if (!std::exchange(reads_, true)) {
      socket_.async_wait(asio::posix::stream_descriptor::wait_read, go_on(reads_));
    }
    if ((systemd_->events() & POLLOUT) != 0 && !std::exchange(writes_, true)) {
      socket_.async_wait(asio::posix::stream_descriptor::wait_write, go_on(writes_));
    }
    const auto deadline = systemd_->deadline();
    if (!deadline) return;
    timer_.expires_at(*deadline);
    timer_.async_wait([this](const asio::error_code& error) {
      if (!error) pump();
    });
  }

  asio::io_context& io_;
  const Surroundings around_;
  const Happened happened_;
  UnitInstances copies_;
  std::unique_ptr<SdbusSystemd> systemd_;  // null: there is no connection
  asio::posix::stream_descriptor socket_;  // the library's
  asio::steady_timer timer_;               // the library's deadline, or the next connection
  std::chrono::milliseconds again_ = kAgainFirst;
  bool due_ = false;   // pump() is under way
  bool lost_ = false;  // the timer will connect
  bool said_lost_ = false;
  bool reads_ = false;  // somebody waits for the socket, as in the next
  bool writes_ = false;
  std::uint64_t connection_ = 0;  // how many have ended
  asio::thread_pool disk_{1};
};

AsioUnits::AsioUnits(asio::io_context& io, Surroundings around, AsioProcesses& outputs,
                     Happened happened)
    : outputs_(outputs),
      cluster_(around.cluster),
      impl_(std::make_unique<Impl>(io, std::move(around), std::move(happened))) {}
AsioUnits::~AsioUnits() = default;

void AsioUnits::start(const Permitted<StartProcess>& permitted) {
  const StartProcess& order = permitted.order();
  outputs_.refer_output(order, workloads::unit_of(order.spec, cluster_, order.instance));
  impl_->take(&UnitInstances::start, order);
}
void AsioUnits::watch(const WatchProcess& order) { impl_->take(&UnitInstances::watch, order); }
void AsioUnits::signal(const SignalProcess& order) { impl_->take(&UnitInstances::signal, order); }
void AsioUnits::kill(const SignalProcess& order) { impl_->take(&UnitInstances::kill, order); }

}  // namespace muster::agent
