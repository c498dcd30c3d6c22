#include "outage_checker.h"

#include <algorithm>

#include "base/serving/serving.h"

namespace muster::sim {
namespace {

std::string outages_text(const std::vector<Outage>& outages) {
  std::string text;
  for (const Outage& one : outages) {
    text += " [" + std::to_string(one.from.time_since_epoch().count() % 1'000'000) + ", " +
            std::to_string(one.until.time_since_epoch().count() % 1'000'000) + "] " + one.cause;
  }
  return text;
}

bool is_near(WallTime one, WallTime other) {
  return std::chrono::abs(one - other) <= OutageChecker::kTolerance;
}

// Merges outages that are only a moment apart, because neither the simulated client nor muster can
// reliably detect such a short period of service.
std::vector<Outage> joined(const std::vector<Outage>& outages) {
  std::vector<Outage> all;
  for (const Outage& one : outages) {
    if (all.empty() || !is_near(all.back().until, one.from)) all.push_back(one);
    all.back().until = one.until;
  }
  return all;
}

}  // namespace

bool is_served(const World& world, const WorkloadSpec& spec) {
  const std::vector<NodeName> nodes =
      spec.floating_address ? world.holders_of(spec.floating_address->ip) : world.names();
  return std::ranges::any_of(nodes, [&](const NodeName& node) {
    return (!spec.floating_address || world.has_link(node)) &&
           std::ranges::any_of(world.processes_on(node), [&](const auto& entry) {
             const Process& process = entry.second;
             return process.workload == spec.name && world.answers(node, process) &&
                    (!spec.group || process.promoted);
           });
  });
}

void OutageChecker::observe() {
  const NodeName leader = world_.coordinator();
  const ClusterState* state = leader.empty() ? nullptr : &world_.node(leader).master()->state();
  if (state != nullptr) {
    for (const auto& [name, record] : state->workloads) clients_[name].spec = record.spec;
  }
  const WallTime wall = world_.wall_of(world_.names().front());
  for (auto& [name, client] : clients_) {
    const bool was_down = !client.outages.empty() && client.outages.back().is_open();
    if (is_served(world_, client.spec)) {
      if (was_down) client.outages.back().until = wall;
      if (client.last_served == kNever) client.first_served = wall;
      client.last_served = world_.now();
    } else if (!was_down && client.last_served != kNever) {
      client.outages.push_back({wall});
    }
  }
  for (const NodeName& node : world_.names()) {
    if (world_.alive(node)) last_alive_[node] = world_.now();
  }
  if (state != nullptr && state->index > index_) check_alerts(*state);
}

// True if the alert was allowed to resolve. A workload may have been served shortly before its
// alert fired, because an alert may fire a moment after the problem has ended.
bool OutageChecker::has_recovered(const ClusterState& state, const Firing& firing) const {
  const std::string_view name = text_in(firing.alert.labels, "alertname");
  if (name == "NodeFailed") {
    const NodeName node(text_in(firing.alert.labels, "node"));
    // While the mass-failure brake is engaged, BrakeEngaged replaces the NodeFailed alerts that
    // were not notified yet.
    const bool is_replaced = state.brake && firing.alert.notifications.empty();
    return is_replaced || !state.nodes.contains(node) || last_alive_.at(node) >= firing.since;
  }
  if (name != "WorkloadDown" && name != "WorkloadFailing" && name != "NoActiveCopy") return true;
  const std::string workload(text_in(firing.alert.labels, "workload"));
  const auto record = state.workloads.find(workload);
  if (record == state.workloads.end() || !is_wanted(state, record->second)) return true;
  // Deleting a workload ends its incident, even if the same name is applied again a moment later.
  if (std::ranges::any_of(state.events, [&](const EventRecord& event) {
        return event.sequence > firing.after_event && event.kind == "workload-stopped" &&
               event.workload() == workload;
      }))
    return true;
  const Instant served = clients_.at(workload).last_served;
  return served != kNever && served >= firing.since - kTolerance;
}

void OutageChecker::check_alerts(const ClusterState& state) {
  index_ = state.index;
  std::erase_if(firing_, [&](const auto& entry) {
    const auto record = state.alerts.find(entry.first);
    if (record != state.alerts.end() && !record->second.over) return false;
    ++resolved_;
    if (has_recovered(state, entry.second)) return true;
    const auto& alert = entry.second.alert;
    world_.report({world_.now(),
                   "no alert resolves while its subject is down",
                   std::string(text_in(alert.labels, "alertname"))
                       .append(": ")
                       .append(text_in(alert.annotations, "summary")),
                   {world_.coordinator()}});
    return true;
  });
  for (const auto& [id, record] : state.alerts) {
    if (record.over) continue;
    const Firing fresh{record, world_.now(), state.events.back().sequence};
    firing_.try_emplace(id, fresh).first->second.alert.notifications = record.notifications;
  }
}

void OutageChecker::compare_records() {
  const auto state = world_.state();
  for (const auto& [name, client] : clients_) {
    const auto log = state->outages.find(name);
    const std::vector<Outage> recorded =
        joined(log == state->outages.end() ? std::vector<Outage>() : log->second.outages);
    const std::vector<Outage> seen = joined(client.outages);
    const auto fits = [&](const Outage& record, const Outage& outage) {
      return is_near(record.from, outage.from) &&
             is_near(outage.from + (record.until - record.from), outage.until);
    };
    const auto is_on_record = [&](const Outage& outage) {
      return is_near(outage.from, outage.until) ||
             std::ranges::any_of(recorded, [&](const Outage& one) { return fits(one, outage); });
    };
    const auto is_true = [&, first_served = client.first_served](const Outage& record) {
      return !record.cause.empty() &&
             (is_near(record.from, record.until) || is_near(record.until, first_served) ||
              std::ranges::any_of(seen, [&](const Outage& one) { return fits(record, one); }));
    };
    if (std::ranges::all_of(seen, is_on_record) && std::ranges::all_of(recorded, is_true)) continue;
    world_.report({world_.now(),
                   "every outage of a client is on record",
                   name + " was down" + outages_text(seen) + "; on record" + outages_text(recorded),
                   {world_.coordinator()}});
  }
}

std::size_t OutageChecker::outages_seen() const {
  std::size_t count = 0;
  for (const auto& [name, client] : clients_) count += client.outages.size();
  return count;
}

}  // namespace muster::sim
