// What `muster init` and `muster join` find on a machine that is already a node, and how they
// report it.
//
// A driver (files, stdout).
#pragma once

#include <string>
#include <vector>

#include "agent/cli/cli_target.h"
#include "agent/config/config.h"
#include "identity/openssl_certificate.h"
#include "identity/openssl_tls.h"

namespace muster::agent {

struct PresentNode {
  Config config;
  identity::Credentials credentials;
  identity::CertificateFacts certificate;
  NodeRole role = NodeRole::Agent;
};

// Conflict: the file is there, but is not the configuration of a node with an identity.
[[nodiscard]] Result<PresentNode> load_present_node(const std::string& config_file);

struct WantedNode {  // what is empty was not given, and does not count
  std::string cluster;
  NodeName name;
  std::string advertise;
  std::string data_dir;
  NodeRole role = NodeRole::Agent;
  std::vector<std::string> dns_names;
};
// Conflict: the text names the first difference.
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
// Prints `text`, or with -o json the report.
void print_node(const Target& target, const NodeReport& report, const std::string& text);
void print_unchanged(const Target& target, const NodeReport& report);

}  // namespace muster::agent
