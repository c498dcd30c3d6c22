#include "agent/core/instance/instance_hooks.h"

#include <utility>

namespace muster::agent {

namespace {

// Extra time for the driver's answer. The driver enforces the timeout, and knows the program's last
// output.
constexpr Duration kDriverAnswerSlack = std::chrono::milliseconds(500);

}  // namespace

std::string failure_of(const HookEnded& event) {
  return event.passed ? "" : event.text.empty() ? "no reason given" : event.text;
}

std::string failure_text(Hook hook, const std::string& failure) {
  const bool is_late = hook == Hook::LateRelease || hook == Hook::LateDemote;
  return std::string(to_text(hook)) +
         (is_late ? " failed without the network, after the lease was lost: " : " failed: ") +
         failure;
}

bool repeats_release(const rpc::Assignment& assignment) {
  return awaits_release(assignment.spec, kRelease0_13) && !assignment.is_release_waived;
}

void InstanceHooks::begin(Hook hook, std::map<std::string, std::string> env, Instant by,
                          Instant now) {
  if (hook == Hook::Promote) env["MUSTER_ROLE"] = "standby";
  if (hook == Hook::LateRelease) env["MUSTER_ADDRESS_LOST"] = "1";
  if (hook == Hook::FinalDemote || hook == Hook::LateDemote) {
    env["MUSTER_ROLE"] = "active";  // as for any demote
    env["MUSTER_PROCESS_ENDED"] = "1";
  }
  running_ = Running{hook, ++last_, by + kDriverAnswerSlack};
  context_.effects.emplace_back(
      RunHook{assignment_.instance, last_, hook, by - now, assignment_.spec, std::move(env)});
}

void InstanceHooks::drop() {
  const std::optional<Running> dropped = std::exchange(running_, std::nullopt);
  if (dropped && dropped->started)
    context_.effects.emplace_back(EndHook{assignment_.instance, dropped->id});
}

std::optional<Hook> InstanceHooks::on(const HookEnded& event) {
  if (!running_ || running_->id != event.id) return std::nullopt;
  return std::exchange(running_, std::nullopt)->hook;
}

Hook InstanceHooks::kill_overdue() {
  const Hook hook = running_->hook;
  drop();
  return hook;
}

}  // namespace muster::agent
