// muster lease: names that one holder has at a time.
#include <cstdio>
#include <memory>
#include <optional>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct LeaseArguments {
  std::string name;
  std::string holder;
  std::string ttl = "15s";
  std::uint64_t token = 0;
};

std::string path_of(const std::string& name) { return "/v1/leases/" + percent_encoded(name); }

Exit list(const Target& target, const LeaseArguments&) {
  return print_answer(target, "/v1/leases", [](const std::string& text) {
    const json body = read_json(text);
    if (!body.is_object() || !body.contains("leases")) return std::optional<std::string>();
    TextTable table({"NAME", "HOLDER", "TOKEN", "TTL MS", "GRANTED"});
    for (const json& lease : body["leases"]) {
      table.add({word(lease, "name"), word(lease, "holder"), word(lease, "token"),
                 word(lease, "ttl_ms"), moment(lease, "granted")});
    }
    return std::optional(table.text());
  });
}

// Prints the fencing token.
Exit take(const Target& target, const LeaseArguments& from) {
  const json body{{"holder", from.holder}, {"ttl", from.ttl}};
  return say_field(target, AgentClient(target).put(path_of(from.name), write_json(body), {}),
                   "token");
}

Exit renew(const Target& target, const LeaseArguments& from) {
  const json body{{"holder", from.holder}, {"token", from.token}};
  return say_field(target, AgentClient(target).put(path_of(from.name), write_json(body), {}),
                   "result");
}

Exit release(const Target& target, const LeaseArguments& from) {
  return say_field(
      target,
      AgentClient(target).remove(path_of(from.name) + "?holder=" + percent_encoded(from.holder) +
                                 "&token=" + std::to_string(from.token)),
      "result");
}

}  // namespace

void add_leases(CLI::App& app, Chosen& chosen) {
  CLI::App* lease = add_group(app, "lease", "Manage distributed locks");
  const auto arguments = std::make_shared<LeaseArguments>();
  const auto who = [&](CLI::App* to) {
    to->add_option("name", arguments->name, "the lease")->required();
    to->add_option("--holder", arguments->holder, "name of the holder")
        ->required()
        ->type_name("NAME");
    return to;
  };
  const auto token = [&](CLI::App* to) {
    to->add_option("--token", arguments->token, "the lease's fencing token")
        ->required()
        ->type_name("N");
  };
  add_watch(*add_command(*lease, chosen, "list", "List leases and their holders", arguments, list),
            chosen);
  who(add_command(*lease, chosen, "take", "Acquire a lease and print its fencing token", arguments,
                  take))
      ->add_option("--ttl", arguments->ttl, "the lease expires after this time without a renewal")
      ->type_name("DURATION")
      ->capture_default_str();
  token(
      who(add_command(*lease, chosen, "renew", "Renew a lease for another TTL", arguments, renew)));
  token(who(add_command(*lease, chosen, "release", "Release a lease", arguments, release)));
}

}  // namespace muster::agent
