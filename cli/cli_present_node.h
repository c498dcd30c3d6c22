// Loads, compares and reports the existing node when `muster init` or `muster join` runs on a
// machine that is already a node.
#pragma once

#include <string>
#include <vector>

#include "agent/config/config.h"
#include "cli/cli_target.h"
#include "identity/openssl_certificate.h"
#include "identity/openssl_tls.h"

namespace muster::agent {

struct PresentNode {
  Config config;
  identity::Credentials credentials;
  identity::CertificateFacts certificate;
  NodeRole role = NodeRole::Agent;
};

// Returns a Conflict that says `why`, and how to make this machine a new node.
[[nodiscard]] tl::unexpected<Error> is_another_node(const std::string& why);
// Fails with Conflict if the file is not the configuration of a node with an identity.
[[nodiscard]] Result<PresentNode> load_present_node(const std::string& config_file);

struct WantedNode {  // an empty member was not given, and is not compared
  std::string cluster;
  NodeName name;
  std::string advertise;
  std::string data_dir;
  NodeRole role = NodeRole::Agent;
  std::vector<std::string> dns_names;
};
// Fails with Conflict, and names the first difference, if `present` is not the wanted node.
[[nodiscard]] Status check_same_node(const PresentNode& present, const WantedNode& wanted,
                                     const std::string& config_file);

struct NodeReport {
  bool changed = false;
  std::string cluster;
  NodeName name;
  NodeRole role = NodeRole::Agent;
  std::string address;
  std::string identity_dir;
  std::string config_file;
};
[[nodiscard]] NodeReport report_of(const PresentNode& present, const std::string& config_file);
// Prints `text`, or the report if the output format is JSON.
void print_node(const Target& target, const NodeReport& report, const std::string& text);
void print_unchanged(const Target& target, const NodeReport& report);

}  // namespace muster::agent
