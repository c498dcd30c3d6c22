// Runs the onAcquire hook before an instance gets its floating IPs, and the onRelease hook when it
// gives them up.
//
// A core; owned by InstanceLease. Both hooks run while the lease is held. After the lease is lost,
// onRelease could take the address from the next holder, so it then runs as Hook::LateRelease,
// without network access. An onRelease that has failed is repeated while a successor waits.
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
  // Pre: both references outlive this object.
  AddressHooks(InstanceContext& context, const rpc::Assignment& assignment,
               Environment environment);

  void adopt() { state_ = State::Acquired; }  // an earlier agent has run onAcquire
  // Runs onAcquire again, because another node may have run a hook since onAcquire began here. The
  // instance keeps the address meanwhile.
  void acquire_again() { is_stale_ = true; }
  void cancel_late_release();  // also its repeats
  // `wanted` is true if the instance should have the addresses. `promoted` is true from the start
  // of its `promote` hook until it is a standby again. onRelease must also undo what `promote` has
  // set up.
  void follow(bool wanted, bool promoted, const failover::WorkloadLease& lease, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now);  // false for another hook
  [[nodiscard]] Instant deadline() const;

  // True if onAcquire has not begun since the addresses were given up.
  [[nodiscard]] bool is_idle() const {
    return state_ == State::Idle || state_ == State::Unreleased || is_late();
  }
  [[nodiscard]] bool acquired() const { return state_ == State::Acquired; }
  // True while a hook runs under the lease.
  [[nodiscard]] bool running() const { return hooks_.any() && !is_late(); }
  [[nodiscard]] bool releasing() const { return state_ == State::Releasing; }
  [[nodiscard]] bool is_late() const { return state_ == State::ReleasingLate; }
  [[nodiscard]] const std::string& acquire_failure() const { return acquire_failure_; }
  // These two: as in InstanceStatus.
  [[nodiscard]] bool owes_release() const {
    return !assignment_.spec.on_release.empty() && (state_ != State::Idle || owes_release_);
  }
  [[nodiscard]] const std::string& release_failure() const { return release_failure_; }
  // Returns the failure of an onRelease that has just ended, for the log.
  [[nodiscard]] std::string take_new_failure() { return std::exchange(new_failure_, {}); }
  [[nodiscard]] bool any() const { return hooks_.any(); }
  // True if a late onRelease has succeeded since the last call.
  [[nodiscard]] bool take_late_release() { return std::exchange(released_late_, false); }

 private:
  enum class State { Idle, Acquiring, Failed, Acquired, Releasing, ReleasingLate, Unreleased };
  // Replaces the running hook. It may take `more` than the usual time.
  void run(Hook hook, Instant now, Duration more = {});
  void on_ended(Hook hook, const std::string& failure, Instant now);

  const rpc::Assignment& assignment_;
  InstanceHooks hooks_;
  Environment environment_;
  State state_ = State::Idle;
  Instant retry_at_{};  // used in State::Failed and State::Unreleased
  bool is_stale_ = false;
  bool was_promoted_ = false;
  bool owes_release_ = false;  // onRelease must run although onAcquire has not begun
  bool released_late_ = false;
  std::string acquire_failure_;
  std::string release_failure_;
  std::string new_failure_;
};

}  // namespace muster::agent
