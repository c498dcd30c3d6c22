// The service discovery commands: `muster services`, `why service`, `deregister`, `dns forward` and
// `discover`.
#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_init.h"
#include "cli/text_table.h"
#include "discovery/names/forwarding.h"
#include "discovery/names/sdbus_avahi.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::string place_text(const json& object, const char* port) {
  const std::string host = text(object, "address");
  return host.empty() ? "-"
                      : Address{host, static_cast<std::uint16_t>(number(object, port))}.text();
}

std::string routes_text(const json& service) {
  std::string all;
  for (const json& one : objects(service, "routes")) {
    all += (all.empty() ? "" : ", ") + text(one, "host") + text(one, "path");
  }
  return all.empty() ? "-" : all;
}

std::string ports_text(const json& object) {
  std::string all;
  const json& ports = field(object, "ports");
  for (const auto& one : ports.items())
    all += (all.empty() ? "" : ", ") + one.key() + "=" +
           (one.value().is_null() ? "auto" : digits(ports, one.key().c_str()));
  return all.empty() ? "-" : all;
}

// Omits the tag with the workload's name, which has its own column.
std::string tags_text(const json& endpoint) {
  std::string all;
  for (const json& tag : field(endpoint, "tags")) {
    if (tag.is_string() &&
        (field(endpoint, "id").is_string() || tag != field(endpoint, "workload")))
      all += (all.empty() ? "" : ", ") + tag.get<std::string>();
  }
  return all.empty() ? "-" : all;
}

std::string number_or_dash(const json& object, const char* key) {
  return field(object, key).is_number() ? digits(object, key) : "-";
}

std::string services_text(const json& body, const std::vector<json>& services) {
  TextTable table({"NAME", "READY", "PORT", "ADDRESS", "BALANCE", "LISTEN", "ROUTES"});
  std::string remarks;
  for (const json& one : services) {
    table.add({text(one, "name"),
               digits(one, "ready") + "/" + std::to_string(field(one, "endpoints").size()),
               number(one, "port") == 0 ? "auto" : digits(one, "port"),
               place_text(one, "address_port"), text(one, "balance"), number_or_dash(one, "listen"),
               routes_text(one)});
    const std::string why = text(one, "why_no_address");
    if (!why.empty()) remarks += text(one, "name") + " has no service IP: " + why + "\n";
  }
  table.drop_unused({"ADDRESS", "LISTEN", "ROUTES"});
  const char* stale =
      yes(body, "stale") ? "STALE: this agent has no coordinator; this is what it last knew\n" : "";
  return stale + table.text() + remarks;
}

std::string service_text(const json& body) {
  TextTable table(
      {"INSTANCE", "WORKLOAD", "NODE", "ENDPOINT", "WEIGHT", "STATE", "INDEX", "PORTS", "TAGS"});
  for (const json& one : objects(body, "endpoints")) {
    const bool is_registered = field(one, "id").is_string();
    table.add({is_registered ? text(one, "id") : digits(one, "instance"),
               is_registered ? "-" : text(one, "workload"), word(one, "node"),
               place_text(one, "port"), digits(one, "weight"), text(one, "state"),
               number_or_dash(one, "index"), ports_text(one), tags_text(one)});
  }
  table.drop_unused({"INDEX", "PORTS", "TAGS"});
  return services_text(body, {body}) + "\n" + table.text();
}

// Only the masters know the last status that an instance's agent reported. If they do not answer,
// the list of endpoints is printed without it.
std::string why_service_text(const Target& target, const json& body) {
  std::map<std::string, json> workloads;
  std::string out = services_text(body, {body}) + "\n";
  for (const json& one : objects(body, "endpoints")) {
    const bool is_instance = field(one, "instance").is_number();
    const std::string origin =
        is_instance ? "instance " + digits(one, "instance") + " of " + text(one, "workload") +
                          " on " + text(one, "node")
        : field(one, "id").is_string()
            ? "registered as " + in_quotes(text(one, "id")) + " at " + text(one, "node")
            : "of " + text(one, "workload");
    out += (yes(one, "ready") ? "in   " : "out  ") + place_text(one, "port") + ", " + origin +
           ": " + text(one, "why") + "\n";
    if (!is_instance || yes(one, "ready") || yes(body, "stale") ||
        text(one, "state") == "node-failed")
      continue;
    const auto [workload, fresh] = workloads.try_emplace(text(one, "workload"));
    if (fresh) {
      const auto answer =
          AgentClient(target).download("/v1/workloads/" + percent_encoded(workload->first),
                                       std::size_t{16} << 20, std::chrono::seconds(1));
      if (answer) workload->second = read_json(*answer);
    }
    for (const json& known : objects(workload->second, "instances")) {
      const std::string detail = text(known, text(known, "probe").empty() ? "why" : "probe");
      if (number(known, "instance") == number(one, "instance") && !detail.empty())
        out += "     " + detail + "\n";
    }
  }
  return field(body, "endpoints").empty() ? out + "it has no instance: see \"muster workloads\"\n"
                                          : out;
}

Exit show_service(const Target& target, const std::string& name,
                  const std::function<std::string(const json&)>& text_of) {
  if (valid_name(name)) return show(target, "/v1/services/" + name, text_of);
  return complain({Code::NotFound, "no service is named " + in_quotes(name)}, Exit::NotFound);
}

Exit print_forwarding(const Target& target, const std::string& resolver) {
  const auto answer = AgentClient(target).get("/v1/status");
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json dns = field(read_json(*answer), "dns");
  const auto listen = parse_address(text(dns, "listen"));
  if (!listen || !valid_name(text(dns, "domain"))) {
    return complain(
        {Code::NotFound, "this agent answers no DNS: set dns.listen, such as 127.0.0.1:8600"},
        Exit::NotFound);
  }
  const std::string lines = discovery::forwarding_for(resolver, text(dns, "domain"), *listen);
  if (target.json()) return say_json(write_ascii_json({{"configuration", lines}}) + "\n");
  std::fputs(lines.c_str(), stdout);
  return Exit::Done;
}

Exit discover(const Target& target) {
  auto found = discovery::browse_announcements(kDiscoverFor);
  if (!found) return complain(found.error(), exit_of(found.error().code));
  std::sort(found->begin(), found->end());
  TextTable table({"CLUSTER", "ID", "MASTER", "ADDRESS"});
  json list = json::array();
  for (const auto& [cluster, id, node, address, rpc] : *found) {
    table.add({cluster, id.empty() ? "-" : id, node, address.text()});
    list.push_back({{"cluster", cluster},
                    {"id", id},
                    {"node", node},
                    {"address", address.text()},
                    {"rpc", rpc.text()}});
  }
  if (target.json()) return say_json(write_ascii_json({{"masters", list}}) + "\n");
  std::fputs(found->empty() ? "no master is announced on this link: they need discovery.mdns\n"
                            : table.text().c_str(),
             stdout);
  return Exit::Done;
}

void add_deregister(CLI::App& app, Chosen& chosen) {
  struct Arguments {
    std::string service;
    std::string node;
    std::string id;
  };
  const auto typed = std::make_shared<Arguments>();
  CLI::App* command = add_command(
      app, chosen, "deregister", "Remove registered instances of a service, with their checks",
      [typed](const Target& target) {
        return say_results(
            target, AgentClient(target).remove("/v1/services/" + percent_encoded(typed->service) +
                                               "?node=" + percent_encoded(typed->node) +
                                               "&id=" + percent_encoded(typed->id)));
      });
  command->add_option("name", typed->service, "the service")->type_name("SERVICE")->required();
  command->add_option("--node", typed->node, "only the instances at this node")->type_name("NODE");
  command->add_option("--id", typed->id, "only the instances with this ID")->type_name("ID");
}

}  // namespace

void add_services(CLI::App& app, Chosen& chosen) {
  const auto name = std::make_shared<std::string>();
  CLI::App* services =
      add_command(app, chosen, "services", "List services and their ready endpoints",
                  [name](const Target& target) {
                    if (!name->empty()) return show_service(target, *name, service_text);
                    return show(target, "/v1/services", [](const json& body) {
                      return services_text(body, objects(body, "services"));
                    });
                  });
  services->add_option("name", *name, "one service, with its endpoints")->type_name("SERVICE");
  add_watch(*services, chosen);
  add_deregister(app, chosen);
  add_command(*app.get_subcommand("why"), chosen, "service",
              "Explain why each instance is in or out of a service",
              [name](const Target& target) {
                return show_service(target, *name, [&](const json& body) {
                  return why_service_text(target, body);
                });
              })
      ->add_option("name", *name, "the service")
      ->type_name("SERVICE")
      ->required();
  add_command(*add_group(app, "dns", "Connect a DNS resolver to muster"), chosen, "forward",
              "Print a resolver configuration that forwards to this agent",
              [name](const Target& target) { return print_forwarding(target, *name); })
      ->add_option("resolver", *name, "the resolver to configure")
      ->required()
      ->check(CLI::IsMember({"unbound", "dnsmasq", "bind"}));
  add_word_alone(app, chosen, "discover", "List the masters that announce themselves by mDNS",
                 discover);
}

}  // namespace muster::agent
