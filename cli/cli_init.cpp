#include "cli/cli_init.h"

#include <filesystem>
#include <map>

#include "agent/config/identity_config.h"
#include "agent/config/yaml_config.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_address.h"
#include "agent/runtime/posix_own_identity.h"
#include "base/hosts.h"
#include "cli/cli_agent.h"
#include "cli/cli_present_node.h"
#include "health/membership/keyring_file.h"
#include "identity/joining.h"
#include "identity/openssl_authority.h"
#include "identity/openssl_certificate.h"
#include "identity/posix_identity.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

constexpr std::uint16_t kRpcPort = 7947;

Exit exit_of_init(const Error& error) {
  return error.code == Code::Conflict ? Exit::Failed : Exit::BadConfiguration;
}

// Everything of the first master, in memory: the files of its identity.dir.
Result<std::map<std::string, std::string>> first_identity(const InitArguments& from) {
  const WallTime now = wall_now();
  auto authority = identity::make_authority(from.cluster, now);
  if (!authority) return tl::unexpected<Error>(authority.error());
  const auto facts = identity::read_certificate(authority->certificate);
  if (!facts) return tl::unexpected<Error>(facts.error());
  const auto made = identity::make_request();
  if (!made) return tl::unexpected<Error>(made.error());
  identity::SignOrder order;
  order.authority = *authority;
  order.request = made->request;
  order.name = {from.cluster, from.name, NodeRole::Master};
  order.hosts = identity::own_hosts(from.name, NodeRole::Master);
  add_host(order.hosts, from.advertise);
  order.hosts.insert(order.hosts.end(), from.dns_names.begin(), from.dns_names.end());
  order.now = now;
  const auto certificate = identity::sign(order);
  if (!certificate) return tl::unexpected<Error>(certificate.error());
  const identity::ApiToken admin =
      identity::api_token(identity::random_bytes(identity::kTokenIdBytes + identity::kSecretBytes));

  identity::Founding founding;
  founding.cluster = from.cluster;
  founding.node = from.name;
  founding.authority = {identity::authority_id(facts->pin), authority->certificate, authority->key,
                        now, true};
  founding.gossip_key = new_gossip_key();
  founding.admin.id = admin.id;
  founding.admin.sha256 = identity::sha256(admin.secret);
  founding.serial = certificate->serial;
  founding.key = certificate->key;
  founding.issued = now;
  founding.expires = certificate->ends;
  founding.dns_names = from.dns_names;
  return std::map<std::string, std::string>{
      {"ca.pem", authority->certificate},
      {"node.pem", certificate->certificate},
      {"node.key", made->key},
      {"keyring", founding.gossip_key.secret + "\n"},
      {"admin.token", identity::text_of(admin) + "\n"},
      {"founding", identity::text_of(founding)},
  };
}

Exit init_again(const Target& target, const InitArguments& from) {
  const auto present = load_present_node(from.config);
  const Status same = present.and_then([&](const PresentNode& node) {
    return check_same_node(
        node,
        {from.cluster, from.name, from.advertise, from.data_dir, NodeRole::Master, from.dns_names},
        from.config);
  });
  if (!same) return complain(same.error(), Exit::Failed);
  print_unchanged(target, report_of(*present, from.config));
  return Exit::Done;
}

}  // namespace

Exit run_init(const Target& target, const InitArguments& from) {
  const NewNode node{from.cluster,
                     from.name,
                     NodeRole::Master,
                     from.data_dir,
                     from.advertise,
                     {{from.name, {from.advertise, kRpcPort}}},
                     {}};
  if (const Status good = identity::check_node_name(from.name).and_then(
          [&] { return identity::check_dns_names(from.dns_names); });
      !good) {
    return complain(good.error(), Exit::Usage);
  }
  if (!valid_name(from.cluster)) {
    return complain({Code::InvalidArgument, "--cluster: not a name"}, Exit::Usage);
  }
  if (const auto good = parse_config(config_text(node), "muster init"); !good) {
    return complain(good.error(), Exit::Usage);
  }
  std::error_code ignored;
  if (std::filesystem::exists(from.config, ignored)) return init_again(target, from);
  if (std::filesystem::exists(from.data_dir + "/consensus.db", ignored)) {
    return complain(
        {Code::Conflict, from.data_dir + " is the data directory of a master already: begin a "
                                         "cluster in an empty one"},
        Exit::Failed);
  }
  const auto files = first_identity(from);
  if (!files) return complain(files.error(), Exit::Failed);
  const std::string directory = identity_dir(from.data_dir);
  if (const Status made = identity::create_identity(directory, *files); !made) {
    return complain(made.error(), exit_of_init(made.error()));
  }
  if (const Status wrote = identity::create_file(from.config, config_text(node)); !wrote) {
    return complain(wrote.error(), exit_of_init(wrote.error()));
  }
  print_node(
      target,
      {true, from.cluster, from.name, NodeRole::Master, from.advertise, directory, from.config},
      "cluster " + from.cluster + " is made, with " + from.name + " as its first master\n" +
          "  identity       " + directory + " (keep it secret)\n" + "  admin's token  " +
          directory + "/admin.token\n" + "  configuration  " + from.config +
          "\nNext: " + start_command(from.config) +
          "\nthen: muster token create --role master (--role agent from the fourth node on), "
          "and on the\nother node muster join\n" +
          missing_address(from.advertise));
  return Exit::Done;
}

std::string missing_address(const std::string& advertise) {
  if (has_address(advertise)) return "";
  return "This machine has no address " + advertise +
         " now: its agent waits for it, and does not start without\n";
}

std::string start_command(const std::string& config) {
  std::error_code ignored;
  bool unit = false;
  for (const char* place : {"/usr/lib", "/usr/local/lib", "/etc"}) {
    unit = unit ||
           std::filesystem::exists(std::string(place) + "/systemd/system/muster.service", ignored);
  }
  unit = unit && std::filesystem::exists("/run/systemd/system", ignored);
  if (unit && config == InitArguments().config) return "systemctl enable --now muster";
  return "muster agent -c " + config;
}

}  // namespace muster::agent
