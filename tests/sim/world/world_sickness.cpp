// Simulates nodes that are alive but cannot do all their work.
#include "world.h"

namespace muster::sim {
namespace {

constexpr const char* kInterface = "eth0";  // the interface of all floating IPs
constexpr Duration kLinkNoticed = std::chrono::milliseconds(250);

agent::LinkChanged link_event(const Host& host) {
  using State = agent::LinkChanged::State;
  return {kInterface, host.link_up ? State::Up : State::Down};
}

}  // namespace

void World::set_link(const NodeName& name, bool up) {
  trace_.add(now(), name, up ? "** link up" : "** link down");
  Host& one = host(name);
  one.link_up = up;
  post(id_of(name), one.life, kLinkNoticed, link_event(one));
}

void World::withhold(const NodeName& name, const Answers& answers, std::optional<Duration> late) {
  trace_.add(now(), name, "** answers to " + std::string(answers.effect) + " are withheld");
  host(name).withheld = answers;
  host(name).late = late;
  assess(id_of(name));
}

void World::release_answers(const NodeName& name) {
  trace_.add(now(), name, "** answers are released");
  while (!host(name).held.empty()) release_oldest(id_of(name));
  host(name).withheld = {};
  assess(id_of(name));
}

void World::release_oldest(HostId id) {
  if (hosts_[id].held.empty()) return;
  auto [life, event] = std::move(hosts_[id].held.front());
  hosts_[id].held.pop_front();
  arrive_at_once(id, life, std::move(event));
}

bool World::answers(const NodeName& name, const Process& process) const {
  return process.paused_since == kNever && !process.never_ready && now() >= process.listens_at &&
         !(is_unready_on && is_unready_on(name, process.workload));
}

void World::check_state_directory(const NodeName& name) {
  happen(name, agent::StateDirectoryChecked{host(name).disk_full ? "its disk is full" : ""});
}

void World::act(HostId id, Host& host, agent::WatchLinks& effect) {
  if (!effect.interfaces.empty() && !host.link_up)
    post(id, host.life, options_.exec, link_event(host));
}

// A preflight cannot detect that the node is unable to fork.
void World::act(HostId id, Host& host, agent::RunPreflight& effect) {
  const WorkloadSpec& spec = effect.check.spec;
  const char* failure = host.disk_full                           ? "its disk is full"
                        : spec.floating_address && !host.link_up ? "its link is down"
                        : refuses && refuses(names_[id], spec)   ? "no such file"
                                                                 : "";
  post(id, host.life, options_.exec,
       agent::PreflightEnded{
           {spec.name, effect.check.revision, failure, false,
            !spec.unit.empty() && systemd_of(id).read(spec.unit).active == "active"}});
}

void World::act(HostId id, Host& host, agent::ReadOutput& effect) {
  post(id, host.life, options_.exec, agent::OutputRead{effect.instance, ""});
}

// The targets of checks are not simulated, and count as healthy.
void World::act(HostId id, Host& host, health::RunCheck& effect) {
  const CheckSpec& spec = effect.order->spec;
  health::ProbeResult result{host.link_up ? CheckState::Passing : CheckState::Failing};
  result.has_no_connection = misses && misses(names_[id], spec.probe.host);
  if (result.has_no_connection) result.took = spec.probe.timeout;
  post(id, host.life, options_.exec, health::CheckEnded{spec.name, effect.run, std::move(result)});
}

void World::act(HostId id, Host& host, health::RunAction& effect) {
  post(id, host.life, options_.exec, health::ActionEnded{effect.order->spec.name, effect.run, ""});
}

void World::act(HostId /*id*/, Host& host, health::SaveChecks& effect) {
  host.checks.clear();
  for (const auto& [name, kept] : effect.checks)
    host.checks.push_back({*kept.order, kept.attempts});
}

}  // namespace muster::sim
