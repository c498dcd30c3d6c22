// Runs onAcquire before an instance gets its floating IPs, and onRelease when it gives them up.
//
// A core; owned by InstanceLease. Both run only under the lease: without it, onRelease could take
// the address from the next holder.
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
  void acquire_again(Instant now);  // another node has run onAcquire since; the address stays
  // `wanted`: the instance is to have the addresses now.
  void follow(bool wanted, const failover::WorkloadLease& lease, Instant now);
  [[nodiscard]] bool on(const HookEnded& event, Instant now);  // false: it is another hook
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] bool acquired() const { return state_ == State::Acquired; }
  [[nodiscard]] bool running() const { return hooks_.any(); }
  [[nodiscard]] bool releasing() const { return state_ == State::Releasing; }
  [[nodiscard]] const std::string& acquire_failure() const { return acquire_failure_; }
  [[nodiscard]] std::string take_release_failure() { return std::exchange(release_failure_, {}); }

 private:
  enum class State { Idle, Acquiring, Failed, Acquired, Releasing };
  void run(Hook hook, Instant now);
  void on_ended(Hook hook, const std::string& failure, Instant now);

  const rpc::Assignment& assignment_;
  InstanceHooks hooks_;
  Environment environment_;
  State state_ = State::Idle;
  Instant retry_at_{};  // of State::Failed
  std::string acquire_failure_;
  std::string release_failure_;
};

}  // namespace muster::agent
