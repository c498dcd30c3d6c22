#include "agent/core/instance/instance_role.h"

#include <utility>

namespace muster::agent {
namespace {

// How long an instance stays unfit for promotion. The coordinator has tried the other members by
// then.
constexpr Duration kUnfitFor = std::chrono::seconds(5);

}  // namespace

void InstanceRole::stand(Standing standing, const std::string& why) {
  fit_at_ = kNever;
  // If the instance is not ready, keep the reason for that, which matters more.
  const bool updates_why = status_.phase == Phase::Ready && status_.why != why;
  if (standing == status_.standing && !updates_why) return;
  status_.standing = standing;
  if (updates_why) status_.why = why;
  context_.effects.emplace_back(StatusChanged{status_, assignment_.spec.name});
}

void InstanceRole::promote(Standing standing, const std::string& why) {
  promoted_ = true;
  stand(standing, why);
}

void InstanceRole::become_standby(const std::string& why) {
  promoted_ = false;
  stand(Standing::Standby, why);
}

void InstanceRole::step_back() {
  if (!std::exchange(promoted_, false)) return;
  status_.newest_peer = 0;
  if (status_.standing != Standing::Unfit) status_.standing = Standing::Standby;
}

void InstanceRole::mark_unfit(const std::string& why, Instant now) {
  stand(Standing::Unfit, why);
  fit_at_ = now + kUnfitFor;
}

void InstanceRole::tick(Instant now) {
  if (now >= deadline()) stand(Standing::Standby, "");
}

void InstanceRole::await_lease(const std::string& why) {
  lease_remark_ = why;
  stand(Standing::Standby, why);
}

bool InstanceRole::reports_lease_wait() const {
  return status_.standing == Standing::Standby && !lease_remark_.empty() &&
         status_.why == lease_remark_;
}

}  // namespace muster::agent
