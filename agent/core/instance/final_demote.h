// Runs `demote` after the process of an active member has ended, however it ended.
//
// A core; owned by InstanceLease. What `promote` has set up, such as a mount, outlives the process.
// The hook runs under the lease if that is still held. Otherwise a successor may be active, so it
// runs as Hook::LateDemote, without network access. It is repeated while a successor waits for it.
// A hook that talks to the process fails at first, so the lease is kept for one more run when the
// next process is a ready standby.
#pragma once

#include <string>
#include <utility>

#include "agent/core/instance/address_hooks.h"
#include "agent/core/instance/instance_hooks.h"

namespace muster::agent {

class FinalDemote {
 public:
  // Pre: both references outlive this object.
  FinalDemote(InstanceContext& context, const rpc::Assignment& assignment,
              AddressHooks::Environment environment);

  void owe();     // the member is promoted, or may have been
  void settle();  // it was demoted, or another member on this node is being promoted
  // Call when the process has ended. A demote among `hooks` goes on: it may be what has ended it.
  void take_over(InstanceHooks& hooks);
  // `has_ended` is true if the promoted process executes no more code, and `is_ready` if the
  // next one is ready.
  void follow(bool has_ended, bool is_ready, bool may_use_network, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now);  // false for another hook
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] bool is_owed() const { return state_ != State::Settled; }
  // True until the first run has ended. The next process must not start meanwhile.
  [[nodiscard]] bool is_pending() const { return is_owed() && failure_.empty(); }
  [[nodiscard]] bool runs() const { return hooks_.any(); }
  [[nodiscard]] bool runs_under_lease() const { return runs() && !hooks_.is(Hook::LateDemote); }
  [[nodiscard]] bool keeps_lease() const { return runs_under_lease() || awaits_process_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }  // of the first run
  // Returns that failure once, for the log.
  [[nodiscard]] std::string take_new_failure() { return std::exchange(new_failure_, {}); }

 private:
  enum class State { Settled, Owed, Running, Failed };
  void on_ended(Hook hook, const std::string& failure, Instant now);

  const rpc::Assignment& assignment_;
  InstanceHooks hooks_;
  AddressHooks::Environment environment_;
  State state_ = State::Settled;
  bool awaits_process_ = false;  // for the run that may need it
  Instant retry_at_{};           // used in State::Failed
  std::string failure_;
  std::string new_failure_;
};

}  // namespace muster::agent
