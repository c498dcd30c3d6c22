#include "cli/cli_present_node.h"

#include <filesystem>

#include <nlohmann/json.hpp>

#include "agent/config/yaml_config.h"
#include "cli/cli_answers.h"
#include "identity/posix_identity.h"

namespace muster::agent {
namespace {

tl::unexpected<Error> other_node(const std::string& config_file, const std::string& why) {
  return is_another_node(config_file + " is there already, and " + why);
}

std::filesystem::path normal_directory(const std::string& path) {
  return std::filesystem::path(path + "/").lexically_normal();
}

}  // namespace

tl::unexpected<Error> is_another_node(const std::string& why) {
  return fail(Code::Conflict,
              why +
                  ": nothing is overwritten; to make this machine a new node, stop its agent and "
                  "its instances with `systemctl stop muster`, then move its configuration file "
                  "and its data directory away");
}

Result<PresentNode> load_present_node(const std::string& config_file) {
  ConfigContext context;
  context.offline = true;
  auto config = load_config(config_file, context);
  const auto unusable = [&](const Error& error) {
    return other_node(config_file,
                      "cannot be used (" + error.text.substr(0, error.text.find('\n')) + ")");
  };
  if (!config) return unusable(config.error());
  if (!config->secured()) return other_node(config_file, "is not that of a secured cluster");
  auto credentials = identity::load_credentials(config->identity.dir);
  if (!credentials) return unusable(credentials.error());
  auto certificate = identity::read_certificate(credentials->certificate);
  if (!certificate) return unusable(certificate.error());
  if (!certificate->name || !certificate->name->is_node() ||
      certificate->name->name != config->node.name)
    return other_node(config_file, "its certificate is not that of " + config->node.name);
  const NodeRole role = std::get<NodeRole>(certificate->name->role);
  return PresentNode{std::move(*config), std::move(*credentials), std::move(*certificate), role};
}

Status check_same_node(const PresentNode& present, const WantedNode& wanted,
                       const std::string& config_file) {
  const Config& config = present.config;
  const auto differs = [&](const char* what, const std::string& is, const std::string& asked) {
    return other_node(config_file, std::string("its ") + what + " is " + is + ", not " + asked);
  };
  if (!wanted.cluster.empty() && wanted.cluster != config.cluster)
    return differs("cluster", config.cluster, wanted.cluster);
  if (!wanted.name.empty() && wanted.name != config.node.name)
    return differs("node's name", config.node.name, wanted.name);
  if (!wanted.advertise.empty() && wanted.advertise != config.advertised_host())
    return differs("address", config.advertised_host(), wanted.advertise);
  if (!wanted.data_dir.empty() &&
      normal_directory(wanted.data_dir) != normal_directory(config.data_dir))
    return differs("data directory", config.data_dir, wanted.data_dir);
  if (wanted.role != present.role)
    return differs("role", std::string(to_text(present.role)), std::string(to_text(wanted.role)));
  for (const std::string& name : wanted.dns_names) {
    if (!identity::has_dns_name(present.credentials.certificate, name))
      return other_node(config_file, "its certificate lacks the name " + name);
  }
  return {};
}

NodeReport report_of(const PresentNode& present, const std::string& config_file) {
  const Config& config = present.config;
  return {false,        config.cluster,           config.node.name,
          present.role, config.advertised_host(), config.identity.dir,
          config_file};
}

void print_node(const Target& target, const NodeReport& report, const std::string& text) {
  const nlohmann::json body{{"cluster", report.cluster},           {"node", report.name},
                            {"role", to_text(report.role)},        {"address", report.address},
                            {"identity_dir", report.identity_dir}, {"config", report.config_file}};
  say_change(target, report.changed, body, text);
}

void print_unchanged(const Target& target, const NodeReport& report) {
  print_node(target, report,
             report.name + " is already " +
                 (report.role == NodeRole::Master ? "a master" : "an agent") + " of cluster " +
                 report.cluster + ": nothing was changed\n");
}

}  // namespace muster::agent
