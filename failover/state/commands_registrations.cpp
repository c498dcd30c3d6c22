// Applies the commands for registered services and their checks.
#include <algorithm>
#include <map>
#include <utility>

#include "failover/state/applying.h"
#include "failover/state/commands_checks.h"
#include "failover/state/limits.h"

namespace muster::failover {
namespace {

tl::unexpected<Error> not_registered(const NodeName& node, const std::string& id) {
  return fail(Code::NotFound,
              "no service with the ID " + in_quotes(id) + " is registered at " + node);
}

tl::unexpected<Error> too_many(const char* owner, std::size_t limit, const char* what) {
  return fail(Code::Exhausted, std::string(owner) + " has at most " + std::to_string(limit) + " " +
                                   what + ": deregister one first; nothing was changed");
}

std::vector<std::string> service_ids_at(const ClusterState& state, const NodeName& node) {
  const std::string prefix = registration_key(node, "");
  std::vector<std::string> ids;
  for (auto at = state.registrations.lower_bound(prefix);
       at != state.registrations.end() && at->first.starts_with(prefix); ++at)
    ids.push_back(at->second.id);
  return ids;
}

// The names of the checks of one service, or of the node itself.
std::vector<std::string> checks_of_owner(const ClusterState& state, const NodeName& node,
                                         const std::string& service_id, bool with_maintenance) {
  std::vector<std::string> names;
  each_registered_check(state.checks, node, [&](const CheckRecord& record) {
    const CheckRegistration& registered = *record.spec.registered;
    if (registered.service_id == service_id && (with_maintenance || !registered.is_maintenance()))
      names.push_back(record.spec.name);
  });
  return names;
}

// Fails if storing `added` and deleting `erased` would exceed a limit. All of these checks have the
// same owner. A maintenance check is never refused because of the number of checks.
Status check_room_for_checks(const ClusterState& state, const NodeName& node,
                             const std::string& service_id, const std::vector<CheckSpec>& added,
                             const std::vector<std::string>& erased, std::int64_t more_bytes) {
  std::map<std::string_view, const CheckSpec*> all;
  each_registered_check(state.checks, node, [&](const CheckRecord& record) {
    all.emplace(record.spec.name, &record.spec);
    more_bytes -= static_cast<std::int64_t>(listed_bytes(record.spec));
  });
  const std::size_t before = all.size();
  for (const std::string& name : erased) all.erase(name);
  for (const CheckSpec& spec : added) all[spec.name] = &spec;
  std::size_t of_owner = 0;
  for (const auto& [name, spec] : all) {
    more_bytes += static_cast<std::int64_t>(listed_bytes(*spec));
    of_owner += spec->registered->service_id == service_id && !spec->registered->is_maintenance();
  }
  if (of_owner > kOwnerChecksMax)
    return too_many(service_id.empty() ? "a node itself" : "a service", kOwnerChecksMax, "checks");
  const bool grows =
      all.size() > before && !(added.size() == 1 && added.front().registered->is_maintenance());
  if (grows && all.size() > kNodeRegisteredChecksMax)
    return too_many("a node", kNodeRegisteredChecksMax, "registered checks");
  if (grows && state.checks.size() + (all.size() - before) > kClusterChecksMax)
    return too_many("a cluster", kClusterChecksMax, "checks");
  return more_bytes > 0 ? check_service_list_limit(state, static_cast<std::uint64_t>(more_bytes))
                        : Status();
}

// Also erases the checks of the service.
void erase_registration(ClusterState& state, const NodeName& node, const std::string& id) {
  for (const std::string& name : checks_of_owner(state, node, id, true)) erase_check(state, name);
  const std::string key = registration_key(node, id);
  state.registered_bytes -= listed_bytes(state.registrations.at(key));
  state.registrations.erase(key);
}

}  // namespace

Applying::Said Applying::operator()(const RegisterService& c) {
  const ClusterState& state = state_;
  const Registration& service = c.service;
  if (!state.nodes.contains(service.node)) return no_node(service.node);
  const auto is_foreign = [&](const CheckSpec& spec) {
    return !spec.registered || spec.registered->node != service.node ||
           spec.registered->service_id != service.id ||
           spec.name != registered_check_name(service.node, spec.registered->id);
  };
  if (service.id.empty() || !valid_name(listed_name(service.name)))
    return fail(Code::InvalidArgument, "a service needs an ID and a valid name");
  if (std::ranges::any_of(c.checks, is_foreign))
    return fail(Code::InvalidArgument, "each check of a service must name that service");
  const std::string key = registration_key(service.node, service.id);
  const auto known = state.registrations.find(key);
  const bool is_new = known == state.registrations.end();
  if (is_new && state.registrations.size() >= kClusterRegistrationsMax)
    return too_many("a cluster", kClusterRegistrationsMax, "registered services");
  if (is_new && service_ids_at(state, service.node).size() >= kNodeRegistrationsMax)
    return too_many("a node", kNodeRegistrationsMax, "registered services");
  std::vector<std::string> erased;
  if (c.replace_checks) erased = checks_of_owner(state, service.node, service.id, false);
  for (const CheckSpec& spec : c.checks) std::erase(erased, spec.name);
  const std::uint64_t more_bytes =
      listed_bytes(service) - (is_new ? 0 : listed_bytes(known->second));
  if (Status ok = check_room_for_checks(state, service.node, service.id, c.checks, erased,
                                        static_cast<std::int64_t>(more_bytes));
      !ok)
    return tl::unexpected(ok.error());

  bool changed = is_new || known->second != service || !erased.empty();
  for (const std::string& name : erased) erase_check(state_, name);
  for (const CheckSpec& spec : c.checks) {
    const auto check = state.checks.find(spec.name);
    if (check == state.checks.end() || check->second.spec != spec) {
      store_check(*this, spec);
      changed = true;
    } else if (deregistration_deadline(check->second)) {
      // A program that was restarted gets the full time to become healthy.
      state_.checks[spec.name].applied_at = at_;
    }
  }
  const std::string about = "service " + in_quotes(service.id) + " at " + service.node;
  if (!changed) return unchanged(about + " is unchanged");
  state_.registered_bytes += more_bytes;
  state_.registrations.put(key, service);
  if (is_new) {
    events_.add("service-registered", {"service", listed_name(service.name)},
                {{"node", service.node}, {"id", service.id}});
  }
  return about + (is_new ? " is registered" : " is updated");
}

Applying::Said Applying::operator()(const DeregisterService& c) {
  const ClusterState& state = state_;
  const auto known = state.registrations.find(registration_key(c.node, c.id));
  if (known == state.registrations.end()) return not_registered(c.node, c.id);
  std::string reason;
  if (!c.failed_check.empty()) {
    const auto check = state.checks.find(c.failed_check);
    const auto due =
        check == state.checks.end() ? std::nullopt : deregistration_deadline(check->second);
    if (!due || *due > at_) return fail(Code::Conflict, "check " + c.failed_check + " has changed");
    reason = "check " + c.failed_check + " has been failing for too long";
  }
  events_.add("service-deregistered", {"service", listed_name(known->second.name)},
              {{"node", c.node}, {"id", c.id}, {"reason", reason}});
  erase_registration(state_, c.node, c.id);
  return "service " + in_quotes(c.id) + " at " + c.node + " is deregistered";
}

Result<std::string> register_check(Applying& applying, const CheckSpec& spec) {
  const ClusterState& state = applying.state();
  const CheckRegistration& check = *spec.registered;
  if (!state.nodes.contains(check.node)) return no_node(check.node);
  if (spec.name != registered_check_name(check.node, check.id))
    return fail(Code::InvalidArgument, "a registered check is named after its node and its ID");
  if (!check.service_id.empty() &&
      !state.registrations.contains(registration_key(check.node, check.service_id)))
    return not_registered(check.node, check.service_id);
  if (Status ok = check_room_for_checks(state, check.node, check.service_id, {spec}, {}, 0); !ok)
    return tl::unexpected(ok.error());
  const bool is_new = !state.checks.contains(spec.name);
  store_check(applying, spec);
  applying.events().add(is_new ? "check-applied" : "check-applied.changed", {"check", spec.name});
  return "check " + spec.name + (is_new ? " is created" : " is updated");
}

void erase_registrations_of(ClusterState& state, const NodeName& node) {
  std::vector<std::string> checks;
  each_registered_check(state.checks, node,
                        [&](const CheckRecord& record) { checks.push_back(record.spec.name); });
  for (const std::string& name : checks) erase_check(state, name);
  for (const std::string& id : service_ids_at(state, node)) erase_registration(state, node, id);
}

}  // namespace muster::failover
