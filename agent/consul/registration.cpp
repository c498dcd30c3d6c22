#include "agent/consul/registration.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/consul/catalog.h"
#include "agent/consul/reads.h"
#include "api/services.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/serving/check_message.h"
#include "workloads/spec/consul_definition.h"

namespace muster::agent {
namespace {

// How long a write waits for a coordinator. Services often register right after boot, when their
// agent may have no coordinator yet.
constexpr Duration kAwaitCoordinator = std::chrono::seconds(5);
constexpr Duration kAwaitListing = std::chrono::seconds(4);

using ViewTest = std::function<bool(const View&)>;

ApiResponse empty_success() { return {200, std::string(kTextType), ""}; }

ApiResponse refusal_for(const workloads::ConsulProblems& problems) {
  std::string text;
  for (const Problem& problem : problems.all)
    text += (text.empty() ? "" : "; ") + to_error(problem).text;
  return consul_refusal(problems.unsupported ? 501 : 400, text);
}

// True if a coordinator keeps this agent's lists up to date and has admitted this node.
bool lists_are_current(const View& view) {
  return view.registered && view.services.known() && !view.services_stale_since &&
         view.services.nodes.contains(view.self.name);
}

const ListedRegistration* own_service(const View& view, const std::string& id) {
  const Endpoint* endpoint = view.services.find_registered(view.self.name, id);
  return endpoint != nullptr ? &*endpoint->registered : nullptr;
}

const ListedCheck* listed_check(const View& view, const std::string& service_id,
                                const std::string& id) {
  const ListedRegistration* service = own_service(view, service_id);
  if (service == nullptr && !service_id.empty()) return nullptr;
  const auto& checks =
      service != nullptr ? service->checks : registered_node_checks(view, view.self.name);
  const auto found = std::ranges::find(checks, id, &ListedCheck::id);
  return found != checks.end() ? &*found : nullptr;
}

// Returns the ID of the service that has this check, "" for a node check, or nullopt if the check
// is not listed.
std::optional<std::string> owner_of_check(const View& view, const std::string& id) {
  if (listed_check(view, "", id) != nullptr) return "";
  const auto& all = view.services.registered;
  const std::string prefix = registration_key(view.self.name, "");
  for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at) {
    std::string service_id = at->first.substr(prefix.size());
    if (listed_check(view, service_id, id) != nullptr) return service_id;
  }
  return std::nullopt;
}

const CheckSpec* running_check(const View& view, const std::string& name) {
  const auto kept = view.kept_checks.find(name);
  return kept != view.kept_checks.end() ? &kept->second.order->spec : nullptr;
}

bool has_check(const View& view, const CheckSpec& spec) {
  const CheckRegistration& own = *spec.registered;
  const ListedCheck* listed = listed_check(view, own.service_id, own.id);
  if (listed == nullptr || listed->notes != own.notes) return false;
  const CheckSpec* running = running_check(view, spec.name);
  return own.is_maintenance() || (running != nullptr && *running == spec);
}

bool has_service(const View& view, const RegisterService& command) {
  const ListedRegistration* listed = own_service(view, command.service.id);
  if (listed == nullptr || listed->service != command.service) return false;
  const bool in_maintenance =
      listed_check(view, command.service.id, maintenance_check_id(command.service.id)) != nullptr;
  if (command.replace_checks &&
      listed->checks.size() != command.checks.size() + (in_maintenance ? 1 : 0))
    return false;
  return std::ranges::all_of(command.checks,
                             [&](const CheckSpec& spec) { return has_check(view, spec); });
}

// True if a failing check will deregister the service. Registering again postpones that, so the
// request must reach the masters.
bool faces_deregistration(const View& view, const RegisterService& command) {
  return std::ranges::any_of(command.checks, [&](const CheckSpec& spec) {
    const auto run = view.checks.find(spec.name);
    return spec.registered->deregister_after != Duration{0} && run != view.checks.end() &&
           run->second.state == CheckState::Failing;
  });
}

// `not_found` is the HTTP status to return if the command names something that does not exist.
void make_change(const ConsulCallPtr& call, CommandBody command, ViewTest is_done, int not_found) {
  const auto on_outcome = [call, is_done, not_found](const Result<Outcome>& outcome) {
    const bool is_missing = !outcome && outcome.error().code == Code::NotFound;
    if (is_missing && not_found != 200)
      return call->answer(consul_refusal(not_found, outcome.error().text));
    if (!outcome && !is_missing) return call->answer(consul_error(outcome.error()));
    call->hold(kAwaitListing, is_done, [call] { call->answer(empty_success()); });
  };
  call->hold(kAwaitCoordinator, lists_are_current,
             [call, command = std::move(command), is_done = std::move(is_done), on_outcome] {
               const View& view = call->view();
               const auto* service = get_if<RegisterService>(&command);
               if (lists_are_current(view) && is_done(view) &&
                   (service == nullptr || !faces_deregistration(view, *service)))
                 return call->answer(empty_success());
               call->propose(command, on_outcome);
             });
}

void put_registered_check(const ConsulCallPtr& call, const CheckSpec& spec, int not_found) {
  make_change(
      call, PutCheck{spec}, [spec](const View& view) { return has_check(view, spec); }, not_found);
}

void delete_registered_check(const ConsulCallPtr& call, const std::string& id) {
  if (id.size() > kRegisteredIdBytesMax) return call->answer(empty_success());  // cannot exist
  make_change(
      call, DeleteCheck{registered_check_name(call->view().self.name, id)},
      [id](const View& view) { return !owner_of_check(view, id); }, 200);
}

// On false, an error response has already been sent.
bool names_registered_service(ConsulCall& call) {
  call.subject = "service " + in_quotes(call.name);
  bool is_workload = false;
  if (own_service(call.view(), call.name) == nullptr) {
    each_entry_at(call.view(), call.view().self.name, [&](const CatalogEntry& entry) {
      is_workload = is_workload || entry.id() == call.name;
    });
  }
  if (call.name.empty() || call.name.size() > kRegisteredIdBytesMax) {
    call.answer(consul_refusal(400, "the path must end with the ID of a service"));
    return false;
  }
  if (is_workload)
    call.answer(consul_unsupported("changes to " + in_quotes(call.name) +
                                   ", which is an instance of a workload: use `muster apply`"));
  return !is_workload;
}

// An empty `service_id` means the node.
void set_maintenance(const ConsulCallPtr& call, const std::string& service_id) {
  const std::optional<bool> enable = parse_consul_bool(call->query.text("enable"));
  if (!enable) return call->answer(consul_refusal(400, "enable must be true or false"));
  const View& view = call->view();
  const std::string id = maintenance_check_id(service_id);
  if (!service_id.empty() && lists_are_current(view) && own_service(view, service_id) == nullptr)
    return call->answer(consul_refusal(404, "unknown service ID: " + in_quotes(service_id)));
  if (!*enable) return delete_registered_check(call, id);
  const std::string reason = call->query.text("reason");
  if (reason.size() > kRegisteredNotesBytesMax || !one_line_text(reason))
    return call->answer(consul_refusal(400, "reason is not one line of at most 1 KiB"));
  ProbeSpec probe;
  probe.kind = ProbeKind::Heartbeat;
  put_registered_check(
      call,
      registered_check(
          {.node = view.self.name,
           .id = id,
           .name = service_id.empty() ? "Node Maintenance Mode" : "Service Maintenance Mode",
           .notes = reason.empty() ? "in maintenance, without a reason given" : reason,
           .service_id = service_id},
          std::move(probe)),
      404);
}

// Whether `view` reflects the TTL update. New output is visible on this agent immediately, but a
// new state must also have come back from the masters in the lists.
bool shows_update(const View& view, const health::TtlUpdated& update,
                  const CheckRegistration& own) {
  const auto run = view.checks.find(update.check);
  if (run == view.checks.end() || run->second.state != update.state ||
      run->second.result.message != update.output)
    return false;
  const ListedCheck* listed = listed_check(view, own.service_id, own.id);
  return !lists_are_current(view) || listed == nullptr || listed->health == health_of(update.state);
}

void apply_ttl_update(const ConsulCallPtr& call, const health::TtlUpdated& update) {
  const CheckSpec* spec = running_check(call->view(), update.check);
  if (spec == nullptr || !spec->registered || spec->probe.kind != ProbeKind::Heartbeat) {
    // Clients register again if the response ends with exactly these words.
    return call->answer({500, std::string(kTextType),
                         "CheckID " + in_quotes(call->name) + " does not have associated TTL"});
  }
  const auto run = call->view().checks.find(update.check);
  call->is_routine = run != call->view().checks.end() && run->second.state == update.state;
  call->update_ttl(update);
  call->hold(
      kAwaitListing,
      [update, own = *spec->registered](const View& view) {
        return shows_update(view, update, own);
      },
      [call] { call->answer(empty_success()); });
}

void set_ttl_state(const ConsulCallPtr& call, CheckState state, std::string output) {
  call->subject = "check " + in_quotes(call->name);
  std::ranges::replace(output, '\n', ' ');
  const health::TtlUpdated update{registered_check_name(call->view().self.name, call->name), state,
                                  check_message(output)};
  // If the check is listed but not running yet, wait for it. This happens when a node returns after
  // a failure and gets its checks again.
  const bool is_expected = running_check(call->view(), update.check) == nullptr &&
                           owner_of_check(call->view(), call->name);
  call->hold(
      kAwaitListing,
      [is_expected, name = update.check](const View& view) {
        return !is_expected || running_check(view, name) != nullptr;
      },
      [call, update] { apply_ttl_update(call, update); });
}

}  // namespace

void consul_register_service(const ConsulCallPtr& call) {
  workloads::ConsulProblems problems;
  RegisterService command =
      workloads::read_consul_service(call->body, call->view().self.name, problems);
  call->subject = "service " + in_quotes(command.service.id);
  if (!problems.all.empty()) return call->answer(refusal_for(problems));
  const char* const replace = "replace-existing-checks";
  command.replace_checks =
      call->query.has(replace) && parse_consul_bool(call->query.text(replace)).value_or(true);
  make_change(
      call, command, [command](const View& view) { return has_service(view, command); }, 500);
}

void consul_deregister_service(const ConsulCallPtr& call) {
  if (!names_registered_service(*call)) return;
  make_change(
      call, DeregisterService{call->view().self.name, call->name},
      [id = call->name](const View& view) { return own_service(view, id) == nullptr; }, 200);
}

void consul_register_check(const ConsulCallPtr& call) {
  workloads::ConsulProblems problems;
  const CheckSpec spec = workloads::read_consul_check(call->body, call->view().self.name, problems);
  if (spec.registered) call->subject = "check " + in_quotes(spec.registered->id);
  if (!problems.all.empty()) return call->answer(refusal_for(problems));
  put_registered_check(call, spec, 500);
}

void consul_deregister_check(const ConsulCallPtr& call) {
  call->subject = "check " + in_quotes(call->name);
  if (call->name.empty())
    return call->answer(consul_refusal(400, "the path must end with the ID of a check"));
  delete_registered_check(call, call->name);
}

void consul_pass_check(const ConsulCallPtr& call) {
  set_ttl_state(call, CheckState::Passing, call->query.text("note"));
}

void consul_warn_check(const ConsulCallPtr& call) {
  set_ttl_state(call, CheckState::Warning, call->query.text("note"));
}

void consul_fail_check(const ConsulCallPtr& call) {
  set_ttl_state(call, CheckState::Failing, call->query.text("note"));
}

void consul_update_check(const ConsulCallPtr& call) {
  const nlohmann::json body = read_json(call->body);
  workloads::ConsulProblems problems;
  workloads::ConsulObject from(body, "", problems);
  const std::string status = from.text("status");
  std::string output = from.text("output");
  for (const CheckState state : {CheckState::Passing, CheckState::Warning, CheckState::Failing}) {
    if (problems.all.empty() && status == to_text(health_of(state)))
      return set_ttl_state(call, state, std::move(output));
  }
  if (problems.all.empty())
    from.wrong("status", in_quotes(status) + " is not passing, warning or critical");
  call->answer(refusal_for(problems));
}

void consul_maintain_service(const ConsulCallPtr& call) {
  if (names_registered_service(*call)) set_maintenance(call, call->name);
}

void consul_maintain_node(const ConsulCallPtr& call) {
  call->subject = "node " + call->view().self.name;
  set_maintenance(call, "");
}

}  // namespace muster::agent
