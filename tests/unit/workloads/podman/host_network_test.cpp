#include "workloads/podman/host_network.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

ContainerNetwork usual_network() {
  return {"podman0", *parse_prefix("10.88.0.0/16"), *parse_ip("10.88.0.1")};
}

TEST(HostNetwork, AnInputPolicyThatDropsIsNoticed) {
  EXPECT_TRUE(filters_input("-P INPUT DROP\n-A INPUT -i lo -j ACCEPT\n", ""));
  EXPECT_FALSE(filters_input("-P INPUT ACCEPT\n-P FORWARD DROP\n", ""));
  const std::string chain = "chain in {\n type filter hook input priority 0; policy accept;\n";
  EXPECT_TRUE(filters_input("", chain + " counter packets 0 bytes 0 reject comment \"rest\"\n"));
  EXPECT_FALSE(filters_input("", chain + " tcp dport 23 counter packets 0 bytes 0 drop\n"));
}

TEST(HostNetwork, OnlyListeningSocketsHaveAnAcceptQueue) {
  const auto queues = accept_queues(
      "  sl  local_address rem_address   st tx_queue rx_queue\n"
      "   0: 00000000:1F90 00000000:0000 0A 00000000:0000000B 00:00000000\n"
      "   1: 0100007F:1F90 0100007F:9C40 01 00000000:00000400 00:00000000\n");
  EXPECT_EQ(queues, (std::map<std::uint16_t, std::uint32_t>{{8080, 11}}));
}

TEST(HostNetwork, TheRulesOfDockerAndPodmanAcceptNoNewConnection) {
  const std::string rules =
      "-P FORWARD DROP\n"
      "-A FORWARD -j NETAVARK_FORWARD\n"
      "-A FORWARD -j ufw-user-forward\n"
      "-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
      "-A FORWARD -i docker0 ! -o docker0 -j ACCEPT\n"
      "-A NETAVARK_FORWARD -d 10.88.0.0/16 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
      "-A NETAVARK_FORWARD -s 10.88.0.0/16 -j ACCEPT\n"
      "-A INPUT -p tcp --dport 8080 -j ACCEPT\n";
  EXPECT_TRUE(iptables_drops_forwarding(rules, usual_network()));
  for (const char* remedy : {"-A FORWARD -m conntrack --ctstate DNAT -j ACCEPT\n",
                             "-A ufw-user-forward -s 10.0.0.0/24 -d 10.88.0.0/16 -j ACCEPT\n"})
    EXPECT_FALSE(iptables_drops_forwarding(rules + remedy, usual_network())) << remedy;
  EXPECT_FALSE(iptables_drops_forwarding("-P FORWARD ACCEPT\n", usual_network()));
}

TEST(HostNetwork, ADroppingNftablesChainNeedsAnAcceptRuleInTheSameTable) {
  const auto drops = [](const std::string& rule) {
    return nftables_drops_forwarding(
        "table inet other {\n\tchain forward {\n\t\ttype filter hook forward priority 0; policy "
        "accept;\n\t\taccept\n\t}\n}\ntable inet site {\n\tchain forward {\n\t\ttype filter hook "
        "forward priority filter; policy drop;\n\t\t" +
            rule + "\n\t}\n}\n",
        usual_network());
  };
  EXPECT_TRUE(drops("ct state established,related accept"));
  EXPECT_FALSE(drops("ct status dnat accept"));
}

}  // namespace
}  // namespace muster::workloads
