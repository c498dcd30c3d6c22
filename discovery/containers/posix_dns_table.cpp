#include "discovery/containers/posix_dns_table.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <system_error>
#include <vector>

// The headers of the kernel leave out what this one has defined, so it must come first.
#include <netinet/in.h>
// The other system headers:
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <net/if.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include "base/io/posix_netlink.h"
#include "discovery/names/dns_message.h"

namespace muster::discovery {
namespace {

constexpr const char* kRedirectTable = "muster-dns";
constexpr std::size_t kNotificationBytesMax = 32768;

// The priorities of the chains.
constexpr int kBeforePublishedPorts = -110;
constexpr int kAfterFirewalls = 1000;
constexpr int kBeforeConnectionTracking = -400;

// Offsets in the IPv4 header, and in the headers of UDP and TCP.
constexpr std::uint32_t kSourceIpAt = 12, kDestinationIpAt = 16;
constexpr std::uint32_t kSourcePortAt = 0, kDestinationPortAt = 2;
constexpr std::uint32_t kUdpChecksumAt = 6, kTcpChecksumAt = 16;

std::string in_network_order(std::uint32_t number, int bytes) {
  std::string out;
  append_number(out, number, bytes);
  return out;
}
std::string nft_number(std::uint16_t type, std::uint32_t number) {
  return netlink_attribute(type, in_network_order(number, 4));
}
std::string nft_name(std::uint16_t type, const std::string& name) {
  return netlink_attribute(type, name + '\0');
}
std::string nft_nested(std::uint16_t type, const std::string& attributes) {
  return netlink_attribute(static_cast<std::uint16_t>(type | NLA_F_NESTED), attributes);
}

// The next functions return expressions of a rule. All of them use the same register.
std::string nft_expression(const char* name, const std::string& attributes) {
  return nft_nested(NFTA_LIST_ELEM,
                    nft_name(NFTA_EXPR_NAME, name) + nft_nested(NFTA_EXPR_DATA, attributes));
}

std::string load_value(std::string_view value) {
  return nft_expression(
      "immediate", nft_number(NFTA_IMMEDIATE_DREG, NFT_REG_1) +
                       nft_nested(NFTA_IMMEDIATE_DATA, netlink_attribute(NFTA_DATA_VALUE, value)));
}

std::string match_loaded(std::string_view value) {
  return nft_expression("cmp",
                        nft_number(NFTA_CMP_SREG, NFT_REG_1) + nft_number(NFTA_CMP_OP, NFT_CMP_EQ) +
                            nft_nested(NFTA_CMP_DATA, netlink_attribute(NFTA_DATA_VALUE, value)));
}

std::string match_meta(std::uint32_t key, std::string_view value) {
  return nft_expression("meta",
                        nft_number(NFTA_META_DREG, NFT_REG_1) + nft_number(NFTA_META_KEY, key)) +
         match_loaded(value);
}

std::string header_field(std::uint32_t header, std::uint32_t offset, std::size_t bytes) {
  return nft_number(NFTA_PAYLOAD_BASE, header) + nft_number(NFTA_PAYLOAD_OFFSET, offset) +
         nft_number(NFTA_PAYLOAD_LEN, static_cast<std::uint32_t>(bytes));
}

std::string match_field(std::uint32_t header, std::uint32_t offset, std::string_view value) {
  return nft_expression("payload", nft_number(NFTA_PAYLOAD_DREG, NFT_REG_1) +
                                       header_field(header, offset, value.size())) +
         match_loaded(value);
}

std::string match_port(std::uint8_t protocol, std::uint32_t offset, std::uint16_t port) {
  return match_meta(NFT_META_L4PROTO, in_network_order(protocol, 1)) +
         match_field(NFT_PAYLOAD_TRANSPORT_HEADER, offset, in_network_order(port, 2));
}

std::string rewrite_port(std::uint8_t protocol, std::uint32_t offset, std::uint16_t port) {
  const std::uint32_t checksum = protocol == IPPROTO_TCP ? kTcpChecksumAt : kUdpChecksumAt;
  return load_value(in_network_order(port, 2)) +
         nft_expression("payload", nft_number(NFTA_PAYLOAD_SREG, NFT_REG_1) +
                                       header_field(NFT_PAYLOAD_TRANSPORT_HEADER, offset, 2) +
                                       nft_number(NFTA_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET) +
                                       nft_number(NFTA_PAYLOAD_CSUM_OFFSET, checksum));
}

std::string translate_destination(const IpAddress& to) {
  return load_value(netlink_bytes(to)) +
         nft_expression("nat", nft_number(NFTA_NAT_TYPE, NFT_NAT_DNAT) +
                                   nft_number(NFTA_NAT_FAMILY, NFPROTO_IPV4) +
                                   nft_number(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1));
}

// The next functions return messages of a transaction.
std::string nft_message(int type, int flags, const std::string& attributes) {
  const std::string body = in_network_order(NFPROTO_IPV4, 1) + in_network_order(NFNETLINK_V0, 1) +
                           in_network_order(NFNL_SUBSYS_NFTABLES, 2) + attributes;
  const nlmsghdr head{static_cast<std::uint32_t>(NLMSG_LENGTH(body.size())),
                      static_cast<std::uint16_t>(type),
                      static_cast<std::uint16_t>(NLM_F_REQUEST | flags), 1, 0};
  return std::string(netlink_bytes(head)) + body;
}

std::string nft_create(int what, int flags, const std::string& attributes) {
  return nft_message(NFNL_SUBSYS_NFTABLES << 8 | what, NLM_F_CREATE | flags, attributes);
}

std::string new_chain(const char* name, const char* type, std::uint32_t hook, int priority) {
  return nft_create(
      NFT_MSG_NEWCHAIN, 0,
      nft_name(NFTA_CHAIN_TABLE, kRedirectTable) + nft_name(NFTA_CHAIN_NAME, name) +
          nft_name(NFTA_CHAIN_TYPE, type) +
          nft_nested(NFTA_CHAIN_HOOK,
                     nft_number(NFTA_HOOK_HOOKNUM, hook) +
                         nft_number(NFTA_HOOK_PRIORITY, static_cast<std::uint32_t>(priority))));
}

std::string new_rule(const char* chain, const std::string& expressions) {
  return nft_create(NFT_MSG_NEWRULE, NLM_F_APPEND,
                    nft_name(NFTA_RULE_TABLE, kRedirectTable) + nft_name(NFTA_RULE_CHAIN, chain) +
                        nft_nested(NFTA_RULE_EXPRESSIONS, expressions));
}

std::string redirect_rules(std::string bridge, const IpAddress& gateway, std::uint8_t protocol,
                           std::uint16_t port) {
  bridge.resize(IF_NAMESIZE);
  const std::string is_query =
      match_meta(NFT_META_IIFNAME, bridge) +
      match_field(NFT_PAYLOAD_NETWORK_HEADER, kDestinationIpAt, netlink_bytes(gateway)) +
      match_port(protocol, kDestinationPortAt, kDnsPort);
  const std::string is_reply =
      match_field(NFT_PAYLOAD_NETWORK_HEADER, kSourceIpAt, netlink_bytes(gateway)) +
      match_port(protocol, kSourcePortAt, port);
  // The translation changes nothing. But only the first translation of a connection counts, so it
  // keeps podman's rule for a published port 53 from taking the query.
  return new_rule("prerouting", is_query + translate_destination(gateway)) +
         new_rule("input", is_query + rewrite_port(protocol, kDestinationPortAt, port)) +
         new_rule("output", is_reply + rewrite_port(protocol, kSourcePortAt, kDnsPort));
}

std::string new_table() {
  return nft_create(NFT_MSG_NEWTABLE, 0, nft_name(NFTA_TABLE_NAME, kRedirectTable));
}

// Adds the table first, because deleting a missing table would fail the transaction.
std::string delete_table() {
  return new_table() + nft_message(NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_DELTABLE, 0,
                                   nft_name(NFTA_TABLE_NAME, kRedirectTable));
}

// Returns 0 or an errno. The kernel has finished when send() returns, and reports only errors.
int commit_transaction(const Descriptor& kernel, const std::string& messages) {
  const std::string batch =
      nft_message(NFNL_MSG_BATCH_BEGIN, 0, "") + messages + nft_message(NFNL_MSG_BATCH_END, 0, "");
  if (::send(kernel.get(), batch.data(), batch.size(), 0) < 0) return errno;
  // Read all errors, or the next transaction would find them.
  int first = 0;
  std::array<char, sizeof(nlmsghdr) + sizeof(int)> answer{};
  while (::recv(kernel.get(), answer.data(), answer.size(), MSG_DONTWAIT) >= 0) {
    if (first == 0) first = -netlink_value<int>({answer.data() + sizeof(nlmsghdr), sizeof(int)});
  }
  return first != 0 || errno == EAGAIN ? first : errno;
}

bool has_redirect_table() {
  return ask_netlink(NETLINK_NETFILTER, NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETTABLE, 0,
                     std::string(netlink_bytes(nfgenmsg{NFPROTO_IPV4, NFNETLINK_V0, 0})) +
                         nft_name(NFTA_TABLE_NAME, kRedirectTable)) == 0;
}

// Notifications about chains, rules, sets and objects name the table in the same attribute.
bool is_about_redirect_table(std::string_view notification) {
  return netlink_value<nfgenmsg>(notification).nfgen_family == NFPROTO_IPV4 &&
         attribute_in<nfgenmsg>(notification, NFTA_TABLE_NAME) ==
             std::string(kRedirectTable) + '\0';
}

// Before Linux 4.18, a NAT chain of nftables disables the NAT rules of iptables, which podman uses.
bool can_share_nat() {
  utsname system{};
  return ::uname(&system) == 0 && ::strverscmp(system.release, "4.18") >= 0;
}

// Returns the socket's port ID, or 0 and sets errno.
std::uint32_t bind_netlink(const Descriptor& socket, std::uint32_t groups) {
  sockaddr_nl at{AF_NETLINK, 0, 0, groups};
  socklen_t size = sizeof at;
  const bool works = ::bind(socket.get(), reinterpret_cast<sockaddr*>(&at), size) == 0 &&
                     ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0;
  return works ? at.nl_pid : 0;
}

tl::unexpected<Error> nftables_failure(int error) {
  return fail(Code::Unavailable, std::string("cannot change the nftables table ") + kRedirectTable +
                                     ": " + std::generic_category().message(error));
}

}  // namespace

Result<PosixDnsTable> PosixDnsTable::open(const std::string& bridge, const IpAddress& gateway,
                                          DnsPorts ports) {
  if (!can_share_nat()) return fail(Code::Unavailable, "redirecting port 53 needs Linux 4.18");
  PosixDnsTable table;
  table.contents_ = new_table() +
                    new_chain("prerouting", "nat", NF_INET_PRE_ROUTING, kBeforePublishedPorts) +
                    new_chain("input", "filter", NF_INET_LOCAL_IN, kAfterFirewalls) +
                    new_chain("output", "filter", NF_INET_LOCAL_OUT, kBeforeConnectionTracking) +
                    redirect_rules(bridge, gateway, IPPROTO_UDP, ports.udp) +
                    redirect_rules(bridge, gateway, IPPROTO_TCP, ports.tcp);
  for (Descriptor* socket : {&table.requests_, &table.monitor_}) {
    *socket = Descriptor(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
    if (!socket->good()) return nftables_failure(errno);
  }
  table.requests_port_ = bind_netlink(table.requests_, 0);
  if (table.requests_port_ == 0 || bind_netlink(table.monitor_, 1U << (NFNLGRP_NFTABLES - 1)) == 0)
    return nftables_failure(errno);
  return table;
}

Status PosixDnsTable::write() { return commit(delete_table() + contents_); }

Status PosixDnsTable::remove() { return commit(delete_table()); }

Status PosixDnsTable::commit(const std::string& messages) {
  const int error = commit_transaction(requests_, messages);
  if (error == 0) return {};
  if (error != EPERM || !has_redirect_table()) return nftables_failure(error);
  return fail(Code::Conflict, std::string("another process owns the nftables table ") +
                                  kRedirectTable + ": does another agent run on this machine?");
}

bool PosixDnsTable::take_changes() {
  bool changed = false;
  std::vector<char> buffer(kNotificationBytesMax);
  for (;;) {
    const ssize_t got = ::recv(monitor_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EAGAIN) return changed;
    if (got < 0 && errno == ENOBUFS) {  // a large ruleset has overflowed the queue
      changed = true;
      continue;  // the kernel reports the next overflow only after the queue was empty
    }
    if (got <= 0) return true;
    std::string_view rest(buffer.data(), static_cast<std::size_t>(got));
    while (!rest.empty()) {
      const auto head = netlink_value<nlmsghdr>(rest);
      if (head.nlmsg_len < sizeof head || head.nlmsg_len > rest.size()) return true;
      if (head.nlmsg_pid != requests_port_ &&
          is_about_redirect_table(rest.substr(sizeof head, head.nlmsg_len - sizeof head)))
        changed = true;
      rest.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), rest.size()));
    }
  }
}

}  // namespace muster::discovery
