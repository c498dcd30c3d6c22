// Keeps the role of a leased instance: whether it is a standby, active or between the two, and
// whether it is unfit for a promotion.
//
// A core; owned by Instance, which runs the hooks that change the role. The role is reported in
// InstanceStatus::standing.
#pragma once

#include <string>

#include "agent/core/instance_effects.h"

namespace muster::agent {

class InstanceRole {
 public:
  // Pre: the references outlive this object.
  InstanceRole(InstanceContext& context, const rpc::Assignment& assignment, InstanceStatus& status)
      : context_(context), assignment_(assignment), status_(status) {}

  // True if the instance was promoted, or may have been. It is not a standby again until it has
  // been demoted or its process has ended.
  [[nodiscard]] bool promoted() const { return promoted_; }

  void stand(Standing standing, const std::string& why);  // reports a change
  void promote(Standing standing, const std::string& why);
  void cancel_promotion() { promoted_ = false; }
  void become_standby(const std::string& why);
  // Call when the process has ended or was demoted. The caller reports the change.
  void step_back();

  // The instance becomes a standby again after a while, but not while it is promoted().
  void mark_unfit(const std::string& why, Instant now);
  void tick(Instant now);
  [[nodiscard]] Instant deadline() const { return promoted_ ? kNever : fit_at_; }

  // Reports why a standby that is chosen to be active has no lease yet.
  void await_lease(const std::string& why);
  [[nodiscard]] bool reports_lease_wait() const;  // the status still has that reason

 private:
  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  InstanceStatus& status_;
  bool promoted_ = false;
  Instant fit_at_ = kNever;   // set while the instance is unfit
  std::string lease_remark_;  // from the last await_lease()
};

}  // namespace muster::agent
