// muster init, join, token, revoke, ca, rotate-gossip-key: who belongs to the cluster, and what
// proves it.
#include <cstdio>
#include <cstring>
#include <memory>
#include <optional>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_init.h"
#include "cli/cli_output.h"
#include "cli/cli_present_node.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

std::optional<std::string> tokens_text(const std::string& text) {
  const json body = read_json(text);
  if (!body.is_object() || !body.contains("tokens") || !body["tokens"].is_array()) {
    return std::nullopt;
  }
  TextTable table({"ID", "FOR", "USES LEFT", "EXPIRES", "MADE BY", "DESCRIPTION"});
  for (const json& one : body["tokens"]) {
    const bool join = one.contains("join") && one["join"].is_string();
    const bool ping = word(one, "role") == "ping";
    table.add({word(one, "id"),
               join   ? "join as " + word(one, "join")
               : ping ? "ping " + word(one, "check")
                      : word(one, "role"),
               word(one, "uses_left"), moment(one, "expires"), word(one, "created_by"),
               word(one, "description")});
  }
  return table.text();
}

std::optional<std::string> rotations_text(const std::string& text) {
  const json body = read_json(text);
  if (!body.is_object() || !body.contains("rotations") || !body["rotations"].is_array()) {
    return std::nullopt;
  }
  std::string out;
  for (const json& one : body["rotations"]) {
    std::string waits_for;
    const auto nodes = one.find("waits_for");
    for (const json& node : nodes == one.end() ? json::array() : *nodes) {
      if (!node.is_string()) continue;
      waits_for += (waits_for.empty() ? "" : ", ") + shown(node.get<std::string>());
    }
    out += "a new " + (word(one, "what") == "authority" ? "CA" : word(one, "what")) + ": " +
           (word(one, "phase") == "spread" ? "made known to all" : "in use, the old one goes") +
           (waits_for.empty() ? "" : "; waits for " + waits_for) + "\n";
    if (word(one, "what") == "authority" && !waits_for.empty()) {
      out +=
          "  a node that is down, or that joined and never started, holds this back: start it, or "
          "`muster revoke` it\n";
    }
    const auto why = one.find("why");
    if (why == one.end() || !why->is_object()) continue;
    for (const auto& [node, said] : why->items()) {
      if (!said.is_string()) continue;
      out += "  " + shown(node) + ": " + shown(said.get<std::string>()) + "\n";
    }
  }
  return out.empty() ? "nothing is being changed\n" : out;
}

struct TokenArguments {
  std::string role;
  std::string ttl;
  std::string check;
  unsigned uses = 0;
  std::string description;
  std::string id;
  std::string config;
};

std::string token_body(const TokenArguments& from) {
  const bool join = from.role == "agent" || from.role == "master";
  json body{{join ? "join" : "role", from.role}};
  if (!from.ttl.empty()) body["ttl"] = from.ttl;
  if (!from.check.empty()) body["check"] = from.check;
  if (from.uses > 0) body["uses"] = from.uses;
  if (!from.description.empty()) body["description"] = from.description;
  return write_ascii_json(body);
}

Exit create_token(const Target& given, const TokenArguments& from) {
  Target target = given;
  if (!from.config.empty()) {
    if (const auto present = load_present_node(from.config); !present)
      return complain(
          {Code::InvalidArgument,
           "--config: " + from.config +
               " is not the configuration of a node with an identity that you can read"},
          Exit::BadConfiguration);
    target.config = from.config;
    apply_local_config(target);
  }
  return say_field(target, AgentClient(target).post("/v1/tokens", token_body(from)), "token");
}

void add_tokens(CLI::App& app, Chosen& chosen) {
  CLI::App* token = add_group(app, "token", "Manage join tokens and API tokens");
  const auto from = std::make_shared<TokenArguments>();
  CLI::App* create =
      add_command(*token, chosen, "create", "Create a token; it is shown once", from, create_token);
  create
      ->add_option("-c,--config", from->config,
                   "as root on a master: its configuration file, if that is not the default")
      ->type_name("FILE");
  create
      ->add_option("--role", from->role,
                   "master or agent for a join token; the others for an API token")
      ->required()
      ->check(CLI::IsMember({"master", "agent", "admin", "operator", "viewer", "ping"}));
  create->add_option("--check", from->check,
                     "with the role ping: the heartbeat check that it may ping");
  create->add_option("--ttl", from->ttl, "validity, such as 30m or 24h");
  create->add_option("--uses", from->uses, "how many nodes may join with it");
  create->add_option("--description", from->description, "free text, shown in the list");
  add_watch(*add_command(*token, chosen, "list", "List tokens, without their secrets",
                         [](const Target& target) {
                           return print_answer(target, "/v1/tokens", tokens_text);
                         }),
            chosen);
  add_command(*token, chosen, "revoke", "Revoke a token",
              [from](const Target& target) {
                return say_field(
                    target, AgentClient(target).remove("/v1/tokens/" + percent_encoded(from->id)),
                    "result");
              })
      ->add_option("id", from->id, "as `muster token list` shows it")
      ->required();
}

// Looked at before a master is asked, who would take a use of the token.
CLI::Option* add_advertise(CLI::App& to, std::string& address) {
  const CLI::Validator is_address(
      [](std::string& text) {
        const std::string host = normalized_host(text);
        if (const std::string why = ipv6_problem(host); !why.empty()) {
          return in_quotes(text) + " " + why;
        }
        if (!parse_ip(host) || is_wildcard_host(host)) {
          return in_quotes(text) + " is not an address of this machine: write one without a " +
                 "port, such as 10.0.0.2 or fd00::2";
        }
        text = host;
        return std::string();
      },
      "");
  return to
      .add_option("--advertise", address, "IPv4 or IPv6 address to listen on and be reached at")
      ->transform(is_address);
}

void add_dns_names(CLI::App& to, std::vector<std::string>& names) {
  to.add_option("--dns-name", names,
                "a further DNS name for this node's certificate; may be repeated")
      ->type_name("NAME")
      ->allow_extra_args(false)
      ->transform([](const std::string& name) { return lower_case(name); });
}

void add_init(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<InitArguments>();
  CLI::App* init = add_command(app, chosen, "init",
                               "Create a secured cluster with this node as its first master",
                               [from](const Target& target) { return run_init(target, *from); });
  init->add_option("--name", from->name, "name of this node")->required();
  init->add_option("--cluster", from->cluster, "name of the cluster")->capture_default_str();
  add_advertise(*init, from->advertise)->required();
  add_dns_names(*init, from->dns_names);
  refuse_dash(init->add_option("--data-dir", from->data_dir, "data directory, an absolute path"))
      ->capture_default_str();
  refuse_dash(init->add_option("-c,--config", from->config, "the configuration file to write"))
      ->capture_default_str();
}

void add_join(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<JoinArguments>();
  CLI::App* join =
      add_command(app, chosen, "join", "Add this machine to a secured cluster, or readmit it",
                  [from](const Target& target) { return run_join(target, *from); });
  CLI::Option* token = join->add_option(
      "--token", from->token, "join token from `muster token create`; - is standard input");
  join->add_option("--join-token-file", from->token_file, "file with the join token, mode 600")
      ->excludes(token);
  join->add_option("master", from->address,
                   "HOST[:PORT] of a master's HTTP API; default: found by mDNS");
  join->add_option("--name", from->name, "name of this node; default: the host name");
  add_advertise(*join, from->advertise)
      ->description("address to listen on; default: the one that leads to the master");
  add_dns_names(*join, from->dns_names);
  refuse_dash(join->add_option("--data-dir", from->data_dir, "data directory, an absolute path"))
      ->capture_default_str();
  refuse_dash(join->add_option("-c,--config", from->config, "the configuration file to write"))
      ->capture_default_str();
}

struct RevokeArguments {
  std::string node, user, serial;
};

Exit revoke(const Target& target, const RevokeArguments& from) {
  const AgentClient client(target);
  if (!from.serial.empty()) {
    const std::string path = "/v1/users/certificates/" + percent_encoded(from.serial);
    return say_field(target, client.remove(path), "result");
  }
  const std::string whose = from.user.empty() ? "nodes/" + percent_encoded(from.node)
                                              : "users/" + percent_encoded(from.user);
  const Exit done = say_field(target, client.post("/v1/" + whose + "/revoke", ""), "result");
  if (done == Exit::Done && from.user.empty() && !target.json()) {
    std::printf(
        "Next: muster ca rotate-gossip-key, since it has the keys with which gossip is "
        "encrypted\n");
  }
  return done;
}

void add_revoke(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<RevokeArguments>();
  CLI::App* made = add_command(
      app, chosen, "revoke", "Revoke the certificates of a node or user immediately", from, revoke);
  CLI::Option_group* whom = made->add_option_group("target");
  whom->add_option("name", from->node, "the node");
  whom->add_option("--user", from->user, "all certificates of this user")->type_name("NAME");
  whom->add_option("--serial", from->serial, "one certificate, as `muster user list` shows it")
      ->type_name("SERIAL");
  whom->require_option(1);
}

}  // namespace

void add_identity(CLI::App& app, Chosen& chosen) {
  add_init(app, chosen);
  add_join(app, chosen);
  add_tokens(app, chosen);
  add_revoke(app, chosen);
  CLI::App* ca = add_group(app, "ca", "Rotate the cluster's CA and gossip key");
  const auto rotate = [&](const char* verb, const char* what, const char* path) {
    add_command(*ca, chosen, verb, what, [path](const Target& target) {
      return say_field(target, AgentClient(target).post(path, ""), "result");
    });
  };
  rotate("rotate", "Replace the CA node by node, without downtime", "/v1/ca/rotate");
  rotate("rotate-gossip-key", "Replace the gossip key, without downtime", "/v1/keyring/rotate");
  add_watch(*add_command(*ca, chosen, "status", "Show the progress of a rotation",
                         [](const Target& target) {
                           return print_answer(target, "/v1/rotations", rotations_text);
                         }),
            chosen);
}

// What else shows a command line (ps) shows no token.
void hide_tokens(int argc, char** argv) {
  constexpr const char* kMark = "MUSTER-1-";
  for (int i = 1; i < argc; ++i) {
    char* const secret = std::strstr(argv[i], kMark);
    if (secret != nullptr) std::memset(secret + std::strlen(kMark), '*', std::strlen(secret) - 9);
  }
}

}  // namespace muster::agent
