#include "agent/consul/agent_reads.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/consul/catalog.h"
#include "agent/consul/reads.h"
#include "api/json.h"
#include "api/services.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

using nlohmann::json;

// On false, an error response has already been sent.
bool can_read_agent(ConsulCall& call) {
  if (call.view().services.known()) return true;
  call.answer(consul_refusal(503, "this agent has not received a service list yet"));
  return false;
}

std::vector<ListedCheck> with_newest_results(const View& view, std::vector<ListedCheck> checks) {
  for (ListedCheck& check : checks) {
    const auto run = view.checks.find(registered_check_name(view.self.name, check.id));
    if (run == view.checks.end()) continue;
    if (const auto& state = run->second.state) check.health = health_of(*state);
    check.output = run->second.result.message;
  }
  return checks;
}

// Null if this node has no such service.
json service_with_id(const View& view, const std::string& id) {
  json found;
  each_entry_at(view, view.self.name, [&](const CatalogEntry& entry) {
    if (entry.id() == id) found = consul_service_json(entry);
  });
  return found;
}

std::string content_hash(const json& service) {
  return std::to_string(fnv1a64(write_json(service)));
}

// An aggregated health state and its HTTP status. kAggregates is ordered from best to worst.
struct Aggregate {
  std::string_view word;
  int status;
};
constexpr std::array<Aggregate, 4> kAggregates{
    {{"passing", 200}, {"warning", 429}, {"critical", 503}, {"maintenance", 503}}};

void answer_agent_health(ConsulCall& call, bool by_id) {
  if (!can_read_agent(call)) return;
  const View& view = call.view();
  const NodeName& self = view.self.name;
  json all = json::array();
  std::size_t worst = 0;
  each_entry_at(view, self, [&](const CatalogEntry& entry) {
    if ((by_id ? entry.id() : entry.name()) != call.name) return;
    json checks = json::array();
    std::size_t level = 0;
    const auto add = [&](std::vector<ListedCheck> listed, const CatalogEntry* owner) {
      for (const ListedCheck& check : with_newest_results(view, std::move(listed))) {
        const bool is_maintenance = check.id == maintenance_check_id(owner ? owner->id() : "");
        level = std::max(level, is_maintenance ? kAggregates.size() - 1
                                               : static_cast<std::size_t>(check.health));
        checks.push_back(consul_check_json(self, check, owner));
      }
    };
    add(own_checks(view, entry), &entry);
    add(registered_node_checks(view, self), nullptr);
    worst = std::max(worst, level);
    all.push_back({{"AggregatedStatus", kAggregates.at(level).word},
                   {"Service", consul_service_json(entry)},
                   {"Checks", std::move(checks)}});
  });
  const int status = all.empty() ? 404 : kAggregates.at(worst).status;
  if (call.query.text("format") == "text") {
    return call.answer({status, std::string(kTextType),
                        all.empty() ? "this agent has no service " + in_quotes(call.name)
                                    : std::string(kAggregates.at(worst).word)});
  }
  const json none{{"AggregatedStatus", "critical"}, {"Service", nullptr}, {"Checks", nullptr}};
  ApiResponse response = ok_json(!by_id ? all : all.empty() ? none : all.front());
  response.status = status;
  call.answer(std::move(response));
}

}  // namespace

void consul_agent_services(const ConsulCallPtr& call) {
  if (!can_read_agent(*call)) return;
  json all = json::object();
  each_entry_at(call->view(), call->view().self.name,
                [&](const CatalogEntry& entry) { all[entry.id()] = consul_service_json(entry); });
  call->answer(ok_json(all));
}

// With `hash`, blocks until the service differs from the client's version.
void consul_agent_service(const ConsulCallPtr& call) {
  if (!can_read_agent(*call)) return;
  const auto wait = consul_wait(call->query);
  if (!wait) return call->answer(consul_error(wait.error()));
  const auto differs = [id = call->name, hash = call->query.text("hash"),
                        seen = std::uint64_t{0}](const View& view) mutable {
    if (hash.empty()) return true;
    return std::exchange(seen, view.services.index) != view.services.index &&
           content_hash(service_with_id(view, id)) != hash;
  };
  call->hold(*wait, differs, [call] {
    json service = service_with_id(call->view(), call->name);
    if (service.is_null())
      return call->answer(consul_refusal(404, "unknown service ID: " + in_quotes(call->name)));
    const std::string hash = content_hash(service);
    service["ContentHash"] = hash;
    call->answer(ok_json(service).with("X-Consul-ContentHash", hash));
  });
}

void consul_agent_checks(const ConsulCallPtr& call) {
  if (!can_read_agent(*call)) return;
  const View& view = call->view();
  const NodeName& self = view.self.name;
  json all = json::object();
  const auto add = [&](std::vector<ListedCheck> checks, const CatalogEntry* entry) {
    for (const ListedCheck& check : with_newest_results(view, std::move(checks)))
      all[check.id] = consul_check_json(self, check, entry);
  };
  add(registered_node_checks(view, self), nullptr);
  each_entry_at(view, self,
                [&](const CatalogEntry& entry) { add(own_checks(view, entry), &entry); });
  call->answer(ok_json(all));
}

void consul_agent_health_by_id(const ConsulCallPtr& call) { answer_agent_health(*call, true); }
void consul_agent_health_by_name(const ConsulCallPtr& call) { answer_agent_health(*call, false); }

}  // namespace muster::agent
