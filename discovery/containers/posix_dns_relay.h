// The DNS relay: a small process that is the name server of a node's containers, so that they
// resolve outside names without the agent.
//
// A driver (DNS, nftables, a unix socket). The relay passes queries for muster's domain to the
// agent, and all others to the node's resolvers. It exits when neither an agent nor a container is
// left, or when its socket file is removed. posix_dns_relay_client.h has the agent's side.
//
// The relay outlives upgrades, so later agents must understand this protocol. An agent connects to
// the socket, and repeatedly sends a packet with "UDP_PORT TCP_PORT ARGUMENTS". The ports are those
// of its DNS server on 127.0.0.1, and are valid while the connection is open. A relay with other
// arguments exits. Otherwise it answers "forwarded TYPE COUNT TYPE COUNT ...", for the queries that
// it has sent to the node's resolvers since its last answer.
#pragma once

#include <cstddef>

namespace muster::discovery {

// The `muster` subcommand that runs the relay. Its arguments are BRIDGE GATEWAY SUBNET DOMAIN.
inline constexpr const char* kDnsRelayCommand = "relay-dns";
inline constexpr const char* kDnsRelaySocket = "relay.sock";  // in the working directory
inline constexpr std::size_t kDnsRelayPacketBytesMax = 1024;

// Takes the arguments after kDnsRelayCommand. Errors go to stderr.
int dns_relay_main(int argc, char** argv);

}  // namespace muster::discovery
