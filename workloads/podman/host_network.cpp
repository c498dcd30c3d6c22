#include "workloads/podman/host_network.h"

#include <algorithm>
#include <charconv>

#include "base/ids.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::workloads {
namespace {

using Words = std::vector<std::string_view>;

std::uint32_t hex_after_colon(std::string_view field) {
  field.remove_prefix(std::min(field.size(), field.find(':') + 1));
  std::uint32_t value = 0;
  std::from_chars(field.data(), field.data() + field.size(), value, 16);
  return value;
}

// True if the rule may accept a new connection to a container. Errs towards true, so that a working
// firewall is not reported. A rule does not count if it applies only to replies, to another
// interface or to another network.
bool may_accept_new(const std::string& rule, const ContainerNetwork& network) {
  const Words words = split_nonempty(rule, " \t,{}\"");
  const auto has = [&](std::string_view word) { return std::ranges::count(words, word) != 0; };
  if (!has("accept") || has("policy") || has("icmp") || has("icmpv6")) return false;
  if (has("established") && !has("new") && !has("dnat")) return false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string_view key = words[i - 1];
    const std::string_view value = words[i];
    const bool is_bridge = network.bridge.starts_with(value.substr(0, value.find_first_of("+*")));
    const auto prefix = parse_prefix(value.find('/') == value.npos ? std::string(value) + "/32"
                                                                   : std::string(value));
    const bool is_ours = prefix && (network_has(*prefix, network.gateway) ||
                                    network_has(network.subnet, prefix->ip));
    if ((key == "-o" || key == "oifname" || key == "oif") && !is_bridge && value != "!=")
      return false;
    if ((key == "-i" || key == "iifname" || key == "iif") &&
        (is_bridge || value.starts_with("docker") || value.starts_with("br-")))
      return false;
    if ((key == "-d" || key == "daddr") && prefix && !is_ours) return false;
    if ((key == "-s" || key == "saddr") && prefix && network_has(network.subnet, prefix->ip))
      return false;
  }
  return true;
}

}  // namespace

std::map<std::uint16_t, std::uint32_t> accept_queues(std::string_view table) {
  std::map<std::uint16_t, std::uint32_t> queues;
  for (const std::string_view line : split_nonempty(table, "\n")) {
    const Words words = split_nonempty(line, " ");  // sl local remote state tx_queue:rx_queue
    if (words.size() > 4 && words[3] == "0A")
      queues[static_cast<std::uint16_t>(hex_after_colon(words[1]))] += hex_after_colon(words[4]);
  }
  return queues;
}

bool iptables_drops_forwarding(std::string_view rules, const ContainerNetwork& network) {
  const Words lines = split_nonempty(rules, "\n");
  if (std::ranges::count(lines, "-P FORWARD DROP") == 0) return false;
  Words chains{"FORWARD"};  // plus the chains that it jumps to
  for (std::size_t next = 0; next < chains.size(); ++next) {
    for (const std::string_view line : lines) {
      const Words words = split_nonempty(line, " ");
      if (words.size() < 4 || words[0] != "-A" || words[1] != chains[next]) continue;
      if (may_accept_new(lower_case(std::string(line)), network)) return false;
      if (std::ranges::count(chains, words.back()) == 0) chains.push_back(words.back());
    }
  }
  return true;
}

bool nftables_drops_forwarding(std::string_view ruleset, const ContainerNetwork& network) {
  bool counts = false;  // the table handles IPv4, and does not belong to iptables
  bool drops = false;
  bool accepts = false;
  bool other_hook = false;  // the current chain has a hook other than forward
  for (const std::string_view line : split_nonempty(ruleset, "\n")) {
    const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
    if (line.starts_with("table ")) {
      counts = has("table inet ") || (has("table ip ") && !has("table ip filter "));
      drops = accepts = false;
    }
    if (has("chain ")) other_hook = false;
    if (has(" hook ")) other_hook = !has("hook forward");
    drops = drops || (has("hook forward") && has("policy drop"));
    accepts = accepts || (!other_hook && may_accept_new(std::string(line), network));
    if (line == "}" && counts && drops && !accepts) return true;
  }
  return false;
}

bool filters_input(std::string_view iptables_rules, std::string_view nftables_ruleset) {
  for (const std::string_view line : split_nonempty(iptables_rules, "\n")) {
    if (line == "-P INPUT DROP" || line == "-A INPUT -j DROP" ||
        line.starts_with("-A INPUT -j REJECT"))
      return true;
  }
  bool is_input = false;  // the current chain has the input hook
  for (const std::string_view line : split_nonempty(nftables_ruleset, "\n")) {
    const auto has = [&](std::string_view text) { return line.find(text) != line.npos; };
    const Words words = split_nonempty(line, " \t");
    if (has("chain ")) is_input = false;
    is_input = is_input || has("hook input");
    // nft prints a rule's conditions first, so a rule that starts with these words has none.
    const bool is_for_all = !words.empty() && (words[0] == "drop" || words[0] == "reject" ||
                                               words[0] == "counter" || words[0] == "log");
    const bool ends_all = is_for_all && (std::ranges::count(words, "drop") != 0 ||
                                         std::ranges::count(words, "reject") != 0);
    if (is_input && (has("policy drop") || ends_all)) return true;
  }
  return false;
}

}  // namespace muster::workloads
