// Runs onAcquire before an instance gets its floating IPs, and onRelease when it gives them up.
//
// A core; owned by InstanceLease. Both run under the lease. After the lease is lost, onRelease
// could take the address from the next holder, so it runs as Hook::LateRelease, without the
// network.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "agent/core/instance/instance_hooks.h"

namespace muster::agent {

class AddressHooks {
 public:
  using Environment = std::function<std::map<std::string, std::string>()>;
  // Pre: both outlive it.
  AddressHooks(InstanceContext& context, const rpc::Assignment& assignment,
               Environment environment);

  void adopt() { state_ = State::Acquired; }  // an earlier agent has run onAcquire
  // Another node may have run a hook since onAcquire began here. The address stays.
  void acquire_again() { is_stale_ = true; }
  void cancel_late_release();
  // `wanted`: the instance is to have the addresses now. `promoted`: its `promote` has begun, and
  // it has not stepped back. What that hook has set up is for onRelease to undo too.
  void follow(bool wanted, bool promoted, const failover::WorkloadLease& lease, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now);  // false: it is another hook
  [[nodiscard]] Instant deadline() const;

  // onAcquire has not begun since the addresses were given up.
  [[nodiscard]] bool is_idle() const { return state_ == State::Idle || is_late(); }
  [[nodiscard]] bool acquired() const { return state_ == State::Acquired; }
  [[nodiscard]] bool running() const { return hooks_.any() && !is_late(); }  // under the lease
  [[nodiscard]] bool releasing() const { return state_ == State::Releasing; }
  [[nodiscard]] bool is_late() const { return state_ == State::ReleasingLate; }
  [[nodiscard]] const std::string& acquire_failure() const { return acquire_failure_; }
  [[nodiscard]] std::string take_release_failure() { return std::exchange(release_failure_, {}); }
  // A late onRelease has succeeded since the last call.
  [[nodiscard]] bool take_late_release() { return std::exchange(released_late_, false); }

 private:
  enum class State { Idle, Acquiring, Failed, Acquired, Releasing, ReleasingLate };
  void run(Hook hook, Instant now);  // in place of the one that runs
  void on_ended(Hook hook, const std::string& failure, Instant now);

  const rpc::Assignment& assignment_;
  InstanceHooks hooks_;
  Environment environment_;
  State state_ = State::Idle;
  Instant retry_at_{};  // of State::Failed
  bool is_stale_ = false;
  bool was_promoted_ = false;
  bool owes_release_ = false;  // although onAcquire has not begun
  bool released_late_ = false;
  std::string acquire_failure_;
  std::string release_failure_;
};

}  // namespace muster::agent
