#include "agent/config/identity_config.h"

#include <string_view>

#include "base/hosts.h"

namespace muster::agent {
namespace {

// The whole value, in YAML's double quotes: in_quotes() shortens what is long, for people.
std::string yaml_text(std::string_view value) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string text = "\"";
  for (const char c : value) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20) {
      text += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
      continue;
    }
    if (c == '"' || c == '\\') text += '\\';
    text += c;
  }
  return text + "\"";
}

// To YAML [fd00::1] is a list, and fd00:: a key.
std::string yaml_address(const std::string& host, const std::string& text) {
  return is_ipv6(host) ? yaml_text(text) : text;
}

}  // namespace

std::string identity_dir(const std::string& data_dir) { return data_dir + "/identity"; }

std::string config_text(const NewNode& node) {
  std::string text = "# A node of a secured cluster; `muster validate -f` checks it.\n";
  text += "cluster: " + node.cluster + "\n";
  if (node.role == NodeRole::Master) text += "role: master\n";
  text += "node:\n  name: " + yaml_text(node.name) + "\n";
  text += "data_dir: " + yaml_text(node.data_dir) + "\n";
  text += "listen:\n  address: " + yaml_address(node.address, node.address) + "\n";
  text += "identity:\n  dir: " + yaml_text(identity_dir(node.data_dir)) + "\n";
  text += "gossip:\n  keyring: " + yaml_text(identity_dir(node.data_dir) + "/keyring") + "\n";
  if (!node.join.empty()) {
    text += "join:\n";
    for (const Address& address : node.join) {
      text += "  - " + yaml_address(address.host, address.text()) + "\n";
    }
  }
  text += "masters:\n";
  for (const auto& [name, rpc] : node.masters) {
    text += "  - {name: " + yaml_text(name) + ", rpc: \"" + rpc.text() + "\"}\n";
  }
  return text;
}

// The primary first: it seals.
std::string keyring_text(const GossipKeys& ring) {
  std::string first;
  std::string others;
  for (const GossipKey& key : ring.keys) {
    (key.id == ring.primary ? first : others) += key.secret + "\n";
  }
  return first + others;
}

}  // namespace muster::agent
