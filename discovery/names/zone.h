// Answers DNS questions about the names of the cluster.
//
// Core; docs/SERVICES.md lists the names. A Zone is a snapshot: the caller creates a new one when
// the service list or the members have changed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ip_address.h"
#include "base/rng.h"
#include "discovery/names/dns_message.h"
#include "discovery/service_list.h"

namespace muster::discovery {

// The members of a cluster that have not left.
struct Hosts {
  void add(const NodeName& node, const IpAddress& ip);

  std::map<NodeName, IpAddress, std::less<>> nodes;
  std::set<IpAddress> addresses;
  std::map<NodeName, std::uint16_t> masters;  // the masters that are alive, with their API ports
  std::set<std::string, std::less<>> above;   // parent names, such as "b" for a node "a.b"
};

class Zone {
 public:
  struct Options {
    Naming naming;
    std::string cluster;    // Consul's datacenter
    std::uint32_t ttl = 1;  // seconds; for the records of instances and masters
  };
  // `hosts` must not be null.
  Zone(Options options, ServiceList list, std::shared_ptr<const Hosts> hosts);

  [[nodiscard]] DnsReply answer(const DnsQuestion& question, Rng& rng) const;

 private:
  struct Destination {      // an address that a name resolves to
    std::string_view node;  // empty if the address has no node
    IpAddress ip;
    std::uint16_t port = 0;
    std::uint32_t weight = 0;
  };
  // The part of a service that a name such as "2.web" or "_admin._tcp.web" selects. "_tcp.web"
  // selects nothing.
  struct Part {
    const Service* service = nullptr;
    std::string_view port{};
    std::optional<std::uint32_t> index{};
  };
  [[nodiscard]] std::optional<Part> part_of(std::string_view name) const;
  [[nodiscard]] const Service* service_named(std::string_view name) const;  // null if there is none
  [[nodiscard]] DnsReply below_domain(std::string_view name, std::uint16_t type, Rng& rng) const;
  [[nodiscard]] DnsReply of_service(std::string_view name, std::uint16_t type, Rng& rng) const;
  [[nodiscard]] DnsReply of_masters(std::uint16_t type, Rng& rng) const;
  [[nodiscard]] DnsReply of_address(const IpAddress& ip, std::uint16_t type,
                                    std::uint32_t ttl) const;
  [[nodiscard]] DnsReply of_destinations(std::vector<Destination> destinations, std::uint16_t type,
                                         Rng& rng) const;
  [[nodiscard]] DnsReply empty_reply(Rcode rcode, std::uint32_t ttl) const;

  Options options_;
  ServiceList list_;
  std::shared_ptr<const Hosts> hosts_;
  std::set<std::string, std::less<>> above_;  // like Hosts::above, for services
  DnsRecord soa_;
};

}  // namespace muster::discovery
