#include "tests/property/state_readers.h"

#include <iterator>
#include <map>
#include <utility>

#include "alerting/rules.h"
#include "api/request.h"
#include "base/wire/protobuf_codec.h"
#include "failover/placement/assignment_list.h"
#include "failover/placement/prefetch.h"
#include "failover/removal.h"
#include "failover/what_if.h"

namespace muster::property {
namespace {

template <class Map>
std::string any_key(const Map& map, Rng& rng) {
  if (map.empty() || rng.chance(5)) return "w0";
  return std::next(map.begin(), static_cast<long>(rng.below(map.size())))->first;
}

// Returns a value for the placeholder in braces in this path.
std::string name_for(std::string_view path, const ClusterState& state, Rng& rng) {
  const auto has = [&](std::string_view word) { return path.find(word) != path.npos; };
  if (!has("{")) return "";
  if (has("{instance}")) return std::to_string(1 + rng.below(state.next_instance));
  if (has("/node")) return any_key(state.nodes, rng);
  if (has("/config/")) return any_key(state.sets, rng);
  if (has("/secrets/")) return any_key(state.secrets, rng);
  if (has("/silence")) return any_key(state.silences, rng);
  if (has("/leases/")) return any_key(state.leases, rng);
  if (has("/kv/")) return any_key(state.kv, rng);
  if (has("/why/alert/")) return rng.chance(50) ? "Disk" : "NodeFailed";
  return has("/alerts/") ? any_key(state.alerts, rng) : any_key(state.workloads, rng);
}

}  // namespace

std::vector<CommandBody> StateReaders::plan(const ClusterState& state, WallTime now, Rng& rng) {
  std::vector<CommandBody> commands;
  const auto add = [&](std::vector<CommandBody>& more) {
    std::move(more.begin(), more.end(), std::back_inserter(commands));
  };
  sampling_.on_change();
  if (auto evaluation = sampling_.evaluate(state, Instant(now.time_since_epoch())))
    add(evaluation->commands);
  failover::Plan timed = cron_scheduler_.plan(state, now);
  add(timed.commands);
  failover::Removals removals = failover::removals(state, now);
  add(removals.commands);
  failover::PlanContext context;
  context.version = version_;
  if (rng.chance(50)) context.readings = &sampling_.readings();
  if (rng.chance(10)) context.silent = context.unheard = {any_key(state.nodes, rng)};
  if (rng.chance(10)) context.suspected = {any_key(state.nodes, rng)};
  failover::Plan plan = planner_.plan(state, now, context);
  add(plan.commands);
  agent::Waits waits;
  for (const auto& [name, why] : plan.waits) waits.put(name, why);
  waits_ = std::make_shared<const agent::Waits>(waits);
  if (rng.chance(1)) {  // `muster plan`
    failover::WhatIfScenario scenario;
    (rng.chance(50) ? scenario.drain : scenario.zone) = rng.chance(50) ? "a" : "n1";
    static_cast<void>(
        failover::what_if(state, now, scenario, {.context = context, .rounds_max = 30}));
  }
  return commands;
}

// Each node's agent must decode from its frame exactly the assignments that the coordinator
// intends.
Status StateReaders::check_assignments(const ClusterState& state) {
  prefetcher_.follow(state);
  for (const NodeName& node : prefetcher_.advance(SIZE_MAX))
    static_cast<void>(prefetcher_.of(node));
  const auto changed = assignment_tracker_.follow(state);
  for (const auto& [node, record] : state.nodes) {
    const auto instances = changed.find(node);
    const auto [entry, first] = assigned_.try_emplace(node);
    const failover::AssignmentChanges changes =
        first                        ? failover::AssignmentChanges{assignment_tracker_.of(node), {}}
        : instances != changed.end() ? assignment_tracker_.changes_of(instances->second)
                                     : failover::AssignmentChanges();
    for (const auto& removed : changes.removed) entry->second.erase(removed.instance);
    for (const rpc::Assignment& item : changes.items) entry->second[item.instance] = item;
    const std::vector<rpc::Assignment> items = assignment_tracker_.of(node);
    if (!std::ranges::equal(entry->second, items,
                            [](const auto& has, const auto& is) { return has.second == is; }))
      return fail(Code::Internal, "the changes of the assignments of " + node + " are incomplete");
    if (changes.empty()) continue;
    const auto frame =
        decode_frame(encode(rpc::Frame(rpc::Assignments{1, failover::pack_assignments(items)})));
    if (!frame) return tl::unexpected(frame.error());
    const auto got = failover::unpack_assignments(get<rpc::Assignments>(*frame));
    if (!got) return tl::unexpected(got.error());
    if (got->items != items) return fail(Code::Internal, "the assignments of " + node + " differ");
  }
  std::erase_if(assigned_, [&](const auto& one) { return !state.nodes.contains(one.first); });
  return {};
}

Status StateReaders::check_service_ips(const ClusterState& state) {
  std::map<std::uint32_t, std::string> owners;
  const auto claim = [&](std::uint32_t number, const std::string& service) {
    return number == 0 || owners.emplace(number, service).second;
  };
  for (const auto& [name, service] : listing_.services()) {
    if (!claim(service.terms.address_number, name))
      return fail(Code::Internal, "service " + name + " has the IP of another service");
  }
  for (const auto& [name, freed] : state.freed_service_ips) {
    if (!claim(freed.number, name))
      return fail(Code::Internal, "the IP that is kept for " + name + " is in use");
  }
  return {};
}

Status StateReaders::check_views(const ClusterState& state, WallTime now, Rng& rng) {
  const auto master = std::make_shared<agent::MasterView>();
  master->state = std::make_shared<const ClusterState>(state);
  master->waits = waits_;
  master->scalings = sampling_.scalings();
  master->whole_match = [](std::string_view text, const std::string& pattern) -> Result<bool> {
    return text == pattern;  // in place of RE2
  };
  master->coordinating = master->has_leader = true;
  agent::View view;
  view.now = now;
  view.master = master;
  view.services.services = listing_.services();
  live_.follow(view);
  const agent::Query query;
  // Events are only ever appended, and rendering all of them would take most of the time.
  static const agent::Query newest = agent::Query::parse("limit=3").value();
  for (const agent::Route& route : agent::routes()) {
    const auto* reader = std::get_if<agent::FromView>(&route.answer);
    if (reader == nullptr || route.source == agent::Source::Stream) continue;
    const std::string name = name_for(route.path, state, rng);
    const agent::ApiResponse answer =
        reader->answer({view, name, route.path == "/v1/events" ? newest : query});
    if (answer.status == 500)
      return fail(Code::Internal, std::string(route.path) + ": " + answer.body);
  }
  return {};
}

Status StateReaders::read(const ClusterState& state, WallTime now) {
  static_cast<void>(alerting::evaluate(state, now, {}, &rule_candidates_));
  listing_.follow(state);
  if (!state.events.empty()) {
    const EventRecord& event = state.events.back();
    if (event.stored_text.empty() &&
        message_for(event_messages(), event.kind, event.stored_fields) == nullptr)
      return fail(Code::Internal, "an event has no message: " + event.text());
  }
  return check_service_ips(state).and_then([&] { return check_assignments(state); });
}

}  // namespace muster::property
