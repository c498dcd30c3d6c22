// Queues alerting's commands for the replicated state, and holds each notification until its
// commands are written.
//
// A core; owned by Dispatcher. One write is in progress at a time, and a failed write is repeated.
// A flow is the series of notifications from one alert group to one integration, identified by
// DeliveryPath::flow. A flow is held until all commands that were queued with it are written. It is
// then ready to send.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/model/command.h"
#include "base/time.h"

namespace muster::alerting {

class AlertOutbox {
 public:
  static constexpr Duration kWriteAgain = std::chrono::milliseconds(100);
  // The maximum number of alerts in one RecordNotification. Applying the command reallocates each
  // of its alert records while readers of the previous state still hold the old records. With small
  // writes, the next write can reuse that memory, and the masters' event loops get time for other
  // work.
  static constexpr std::size_t kNotedAtOnceMax = 1'000;

  void add(CommandBody command) { queue_.push_back(std::move(command)); }
  void add_changes(std::vector<ChangeAlerts> changes);
  void add_in_parts(RecordNotification note);
  // empty() and size() include the commands of the write in progress.
  [[nodiscard]] bool empty() const { return queue_.empty(); }
  [[nodiscard]] std::size_t size() const { return queue_.size(); }
  // Whether a command is queued behind the write in progress.
  [[nodiscard]] bool has_unproposed() const { return size() > (write_ ? write_->commands : 0); }

  void hold(std::uint64_t flow) { held_.push_back(flow); }
  // Makes the held flows ready if there is nothing to write.
  void release_if_empty();
  // Makes all flows ready although their commands are not written, and delays the next write.
  void release_unwritten(Instant now);
  [[nodiscard]] bool has_ready() const { return !ready_.empty(); }
  [[nodiscard]] std::vector<std::uint64_t> take_ready() { return std::exchange(ready_, {}); }

  [[nodiscard]] bool may_write(Instant now) const { return !write_ && now >= write_at_; }
  [[nodiscard]] bool last_write_failed() const { return failed_; }
  [[nodiscard]] Instant deadline() const { return write_ || empty() ? kNever : write_at_; }
  // Returns the commands to propose, in order; none if the queue is empty. Pre: may_write(now).
  [[nodiscard]] std::vector<CommandBody> start_write(Instant now);
  // Returns the time at which the write started, if one was in progress and has succeeded.
  [[nodiscard]] std::optional<Instant> finish_write(bool written, Instant now);
  // Returns the ids of the alerts that writes have resolved since the last call.
  [[nodiscard]] std::vector<std::string> take_resolved() { return std::exchange(resolved_, {}); }

 private:
  struct Write {
    std::size_t commands = 0;  // how many commands at the front of queue_
    std::vector<std::uint64_t> flows{};
    Instant at{};
  };

  std::deque<CommandBody> queue_;
  std::optional<Write> write_;
  std::vector<std::uint64_t> held_;  // flows that wait for a later write than write_
  std::vector<std::uint64_t> ready_;
  std::vector<std::string> resolved_;
  bool failed_ = false;
  Instant write_at_{};  // the earliest time for the next write
};

}  // namespace muster::alerting
