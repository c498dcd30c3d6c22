#include "service_checker.h"

#include <algorithm>

#include "discovery/listing.h"

namespace muster::sim {
namespace {

constexpr Duration kJustHeard = std::chrono::milliseconds(200);  // shorter than any suspicion
constexpr Duration kClocksDiffer = std::chrono::milliseconds(1);
constexpr Duration kSteadyFor = std::chrono::seconds(5);

std::size_t ready_on(const discovery::ServiceList& list, const NodeName& node, bool as_published) {
  std::size_t count = 0;
  for (const auto& [name, service] : list.services) {
    for (const auto& [id, one] : service.endpoints) {
      const EndpointState state = as_published ? one.state : list.state_of(one);
      count +=
          one.node == node && one.return_within_ms == 0 && state == EndpointState::Ready ? 1U : 0U;
    }
  }
  return count;
}

}  // namespace

void ServiceChecker::add(HostId id, const char* rule, const std::string& text, Instant now) {
  violations_.add({now, rule, names_[id] + " " + text, {names_[id]}});
}

void ServiceChecker::arrived(HostId id, const agent::Event& event, Instant now) {
  const auto* sync = get_if<agent::SyncEnded>(&event);
  const auto* ping = get_if<agent::StreamPingEnded>(&event);
  if (holds_alternative<agent::ProcessStarted>(event)) agents_[id].launched = now;
  if (holds_alternative<agent::PacketArrived>(event)) agents_[id].pinged = now;
  if (agents_[id].pinged == now || (sync != nullptr && sync->sync) ||
      (ping != nullptr && ping->answer) || holds_alternative<agent::SyncArrived>(event) ||
      holds_alternative<agent::StreamPingArrived>(event)) {
    agents_[id].heard = now;
  }
}

void ServiceChecker::observe(HostId id, const agent::Node& node, Instant now) {
  Agent& agent = agents_[id];
  const bool leads = node.master() != nullptr && node.master()->active();
  agent.leads_since = leads ? std::min(agent.leads_since, now) : kNever;
  if (!leads) agent.listed.clear();
}

void ServiceChecker::on_update_sent(HostId id, const ServiceUpdate& update, Instant now) {
  std::map<InstanceId, Listed>& listed = agents_[id].listed;
  const auto unlist = [&](const std::string& service, InstanceId instance) {
    const auto found = listed.find(instance);
    if (found == listed.end() || found->second.service != service) return;
    found->second.until = std::min(found->second.until, now);
  };
  for (const std::string& service : update.ended) {
    for (const auto& [instance, one] : listed) unlist(service, instance);
  }
  for (const auto& [service, instance] : update.gone) unlist(service, instance);
  for (const auto& [name, service] : update.changed) {
    for (const auto& [instance, one] : service.endpoints) {
      if (one.state == EndpointState::Ready) listed[instance] = {name, kNever};
      if (one.state != EndpointState::Ready) unlist(name, instance);
    }
  }
}

void ServiceChecker::on_belief(HostId id, const agent::Node& node, HostId member,
                               const Belief& belief, Instant now) {
  Agent& agent = agents_[id];
  if (belief.state == gossip::MemberState::Suspect) agent.suspected.try_emplace(member, now);
  if (belief.state == gossip::MemberState::Suspect) return;
  const auto suspected = agent.suspected.extract(member);
  if (belief.state != gossip::MemberState::Failed) return;
  const health::MemberTable& table = node.swim().members();
  std::size_t live = 0;
  // Counts only the members that were live before this moment. The same datagram may have revived
  // some members after it reported the failure.
  std::size_t before = 0;
  for (const health::Member& one : table) {
    live += is_live(one) ? 1U : 0U;
    before += is_live(one) && one.since < now ? 1U : 0U;
  }
  const std::size_t listed = ready_on(node.services(), names_[member], false);
  if (listed != 0 && 2 * before >= table.size() && agent.pinged >= now - kJustHeard &&
      agent.pinged != Instant::min()) {
    add(id, "no failed node is listed once gossip knows", "lists " + names_[member], now);
  }
  const bool cut_off = suspected && agent.heard < suspected.mapped() && live > 1;
  if (cut_off && listed != ready_on(node.services(), names_[member], true)) {
    add(id, "an agent that is cut off empties nothing", "hears nobody and drops " + names_[member],
        now);
  }
}

void ServiceChecker::terminated(HostId id, const agent::SignalProcess& order, HostId coordinator,
                                Instant steady, Instant now) {
  const Agent& publisher = agents_[coordinator];
  const auto ready = publisher.listed.find(order.instance);
  if (!order.spec.service || ready == publisher.listed.end()) return;
  // This process was never ready. The list refers to the previous process.
  if (agents_[id].launched == now) return;
  if (std::max(steady, publisher.leads_since) > now - kSteadyFor) return;
  if (ready->second.until <= now - order.spec.service->drain + kClocksDiffer) return;
  add(id, "no SIGTERM before the drain is over",
      "ends instance " + std::to_string(order.instance) + ", which " + names_[coordinator] +
          (ready->second.until == kNever
               ? " lists"
               : " listed " + std::to_string(seconds(now - ready->second.until)) + " s ago"),
      now);
}

std::string list_disagreement(const agent::Node& node, const ClusterState& state) {
  discovery::Listing truth;
  truth.follow(state);
  const discovery::ServiceList& list = node.services();
  if (!list.known() || !(list.services == truth.services())) return "has another list of services";
  for (const auto& [name, how] : list.down) {
    const health::Member* member = node.swim().members().find(name);
    if (member != nullptr && is_live(*member)) return "leaves out the endpoints of " + name;
  }
  return "";
}

}  // namespace muster::sim
