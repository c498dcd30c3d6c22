#include "agent/runtime/host/service_status.h"

#include <algorithm>

#include "agent/runtime/host/journal_fields.h"

namespace muster::agent {
namespace {

constexpr std::size_t kRefusalMax = 500;  // bytes; systemd rejects messages longer than 4096

std::string role_text(const View& view) {
  const bool leaderless = view.master && !view.master->has_leader;
  if (leaderless) return "master, no quorum of masters";
  if (view.master && view.master->coordinating) return "coordinator";
  const std::string role = view.master ? "master" : "agent";
  if (view.registered) return role + ", coordinator " + view.coordinator;
  return role + ", no coordinator";
}

std::string instances_text(const View& view) {
  const auto has_phase = [](auto... phases) {
    return [=](const auto& entry) { return ((entry.second.status.phase == phases) || ...); };
  };
  const auto all = view.instances.size();
  const auto finished = std::count_if(view.instances.begin(), view.instances.end(),
                                      has_phase(Phase::Done, Phase::Stopped));
  const auto ready =
      std::count_if(view.instances.begin(), view.instances.end(), has_phase(Phase::Ready));
  const std::size_t here = all - static_cast<std::size_t>(finished);
  if (here == 0) return "no instances";
  return std::to_string(ready) + " of " + std::to_string(here) +
         (here == 1 ? " instance ready" : " instances ready");
}

}  // namespace

std::string service_status(const View& view) {
  std::string text = role_text(view) + "; " + instances_text(view);
  if (!view.refusal.empty()) text += "; " + view.refusal.substr(0, kRefusalMax);
  return plain_line(text);
}

bool has_settled(const View& view) {
  // An agent gets a lease only if the coordinator has accepted it and its name is not in conflict.
  if (!view.joined || !view.registered || view.lease_remaining_ms <= 0) return false;
  if (!view.master) return true;
  return view.master->has_leader && view.master->applied >= view.master->commit;
}

}  // namespace muster::agent
