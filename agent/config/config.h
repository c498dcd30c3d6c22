// What can an operator set on one agent, what does it default to, and what contradicts itself?
//
// Pure values and functions; agent/config/yaml_config.h fills them from YAML whose keys have these
// names. systemd/muster.yaml shows every one of them; its test keeps it complete.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/metrics_config.h"
#include "api/web_ui.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/model/brakes.h"
#include "base/model/limits.h"
#include "base/model/workload.h"
#include "base/problem.h"
#include "base/time.h"
#include "collector/history/history.h"
#include "discovery/options.h"
#include "health/membership/swim_types.h"
#include "identity/issue.h"

namespace muster::agent {

struct NodeConfig {
  NodeName name;     // default: the host's name; in lower case; valid_name()
  std::string zone;  // what fails together (rack, room, site); empty: none
  std::map<std::string, std::string> labels;  // for constraints; "node" and "zone" are there anyway
  std::string address;  // what others are told to connect to; empty: listen.address
  // Who restarts is waited for so long before its workloads are replaced; 0: not at all.
  Duration return_within = std::chrono::seconds(10);
  std::uint32_t busy_percent = 80;  // health::BusyDetector; 0: never busy
  std::map<std::string, std::string>
      volumes{};  // data that lies here: absolute directories, by name
};

struct ListenConfig {
  std::string address = "127.0.0.1";  // numeric IPv4; beyond loopback only with `insecure`
  std::uint16_t gossip_port = 7946;   // UDP and TCP
  std::uint16_t rpc_port = 7947;      // TCP
  std::uint16_t http_port = 7948;     // TCP
};

// One of the nodes that keep the cluster's state. The list is the same on every node.
struct MasterConfig {
  NodeName name;
  Address rpc;
  Address gossip;  // default: the host of `rpc` with the own listen.gossip_port
  bool operator==(const MasterConfig&) const = default;
};

// Failure detection: docs/dev/membership.md. A profile fits a kind of network
// (health/membership/swim_profile.h); what the file says besides overrides it value by value. With
// n members a silent one is declared failed after about one probe_interval + suspicion_mult x
// max(1, log10 n) x probe_interval.
struct MembershipConfig {
  std::string profile = "lan";  // lan, wan or local
  health::SwimOptions swim;     // the profile's values with what overrides them
  // Masters: what has been failed, or has left, for so long is taken off the record; 0: never.
  Duration forget_after = std::chrono::hours(72);
};

// Who this node is, and whom it believes: docs/SECURITY.md. `muster init` and `muster join` fill
// it.
struct IdentityConfig {
  // Absolute; ca.pem, node.pem, node.key. Empty: a plain cluster, in which nobody proves anything.
  std::string dir;
  // Of the certificates that this node signs as a master; the authority's end is theirs too.
  Duration certificate_life = identity::kNodeLife;  // kNodeLifeMin to kNodeLifeMax
};

struct GossipConfig {
  std::string keyring;  // absolute path; empty: gossip is not sealed
};

struct SecretsConfig {
  // Masters. An absolute path, or the name of a credential of systemd's; empty: nothing is sealed.
  std::string keyring;
};

// An election begins after a random time between one and two election_timeouts of silence.
struct ConsensusConfig {
  Duration election_timeout = std::chrono::milliseconds(450);    // >= 3 heartbeat_intervals, <= 1m
  Duration heartbeat_interval = std::chrono::milliseconds(150);  // 10ms to 10s
};

// docs/FAILOVER.md.
struct FailoverConfig {
  Brakes brakes;                        // masters
  FloatingAddress coordinator_address;  // masters: who is the coordinator has it; empty: none
  std::string watchdog;                 // a device, such as /dev/watchdog; empty: none is used
  std::uint64_t decision_log_size = kDefaultDecisionLogSize;  // masters
};

struct AlertReceiver {
  std::string name;  // valid_name(), unique
  std::string url;   // http:// or https://, takes Alertmanager's webhook payload, version 4
  std::map<std::string, std::string> headers;
  bool operator==(const AlertReceiver&) const = default;
};

struct AlertsConfig {
  std::vector<AlertReceiver> receivers;                  // none: alerts are only events
  Duration group_wait = std::chrono::milliseconds(500);  // before the first message of a group
  Duration group_interval = std::chrono::seconds(5);     // between messages of a changing group
  Duration repeat_interval = std::chrono::hours(4);      // between messages of an unchanged group
  bool builtin_rules = true;                             // nodes run them
};

// docs/SERVICES.md.
struct ServicesConfig {
  discovery::DnsOptions dns;
  bool mdns = false;              // discovery.mdns
  std::optional<IpPrefix> range;  // services.range
  discovery::RouterOptions router;
  Address consul;  // consul.listen; empty: off
  bool consul_write = false;
  Address status_page;  // status_page.listen; empty: off
  std::string status_title = "Service status";
};

// What workloads print. One copy uses at most max_bytes x (keep + 1) of disk.
struct LogsConfig {
  std::uint64_t max_bytes = std::uint64_t{10} << 20;  // of a file before it is rotated
  std::uint32_t keep = 3;                             // rotated files kept, 1 to 100
  Duration keep_ended = std::chrono::hours(24);       // files of a copy after its end, 0 to a year
  std::uint64_t max_ended_bytes = std::uint64_t{256}
                                  << 20;  // of all copies that ended; the oldest go
};

// Who runs workloads that are containers.
struct PodmanConfig {
  std::string socket = "/run/podman/podman.sock";  // absolute
};

struct ArtifactsConfig {
  std::uint64_t max_bytes = std::uint64_t{10} << 30;  // of data_dir/artifacts; at least 1MiB
};

// What the agent itself prints.
struct LogConfig {
  std::string level = "info";   // trace, debug, info, warn or error
  std::string format = "text";  // text or json
};

// What each master keeps of the cluster's state by itself: `muster snapshot restore` reads it.
struct SnapshotsConfig {
  Duration interval = std::chrono::hours(1);  // >= 1m; 0: none are taken
  std::uint32_t keep = 24;                    // the newest ones, 1 to 10000
  std::string dir;                            // absolute; empty: data_dir/snapshots
  std::string passphrase_file;                // absolute; empty: they are not encrypted
};

struct Config {
  std::string cluster = "muster";  // valid_name(); agents of another cluster are not talked to
  NodeConfig node;
  std::string data_dir = "/var/lib/muster";  // absolute; consensus log, adopted processes, output
  std::string run_dir = "/run/muster";       // absolute, in memory; files of copies
  ListenConfig listen;
  std::vector<Address> join;  // gossip addresses asked first; masters are asked too
  // "master": this node wants to be one, although it is not listed: it is added to those that there
  // are. Else: a master if it is listed.
  std::string role;
  // With this node among them: those with which the cluster begins, 1, 3 or 5, the same list on
  // each. Without: some of those that there are.
  std::vector<MasterConfig> masters;
  IdentityConfig identity;
  bool insecure = false;  // listen beyond loopback although nothing is authenticated
  Resources resources;    // offered to workloads; 0: what the machine has
  GossipConfig gossip;
  SecretsConfig secrets;
  MembershipConfig membership;
  ConsensusConfig consensus;
  FailoverConfig failover;
  AlertsConfig alerts;
  ServicesConfig services;
  SnapshotsConfig snapshots;
  MetricsConfig metrics;
  LogsConfig logs;
  PodmanConfig podman;
  ArtifactsConfig artifacts;
  collector::HistoryOptions history;
  LogConfig log;
  PageOptions page;
  bool leave_on_terminate = false;   // SIGTERM: say goodbye, so that the workloads move at once
  bool allow_workloads = true;       // false: nothing is placed here
  bool allow_root_workloads = true;  // false: nothing that would run as root
  std::string written = "{}";        // the shared sections of its file, as JSON

  // What others connect to.
  [[nodiscard]] std::string advertised_host() const;
  [[nodiscard]] Address advertised_gossip() const;
  [[nodiscard]] Address advertised_rpc() const;
  [[nodiscard]] Address advertised_http() const;

  // node.name is in `masters`: it begins the cluster with them.
  [[nodiscard]] bool founds() const;
  [[nodiscard]] bool is_master() const { return founds() || role == "master"; }
  [[nodiscard]] bool secured() const { return !identity.dir.empty(); }
  // True if the rights of a client follow from its user on this machine.
  [[nodiscard]] bool trusts_by_user() const { return !secured() && !insecure; }
  // metrics.listen can be reached from outside, and nobody has said that everybody may.
  [[nodiscard]] bool door_must_prove() const;
  // The same on two nodes when their cluster's name and their masters' names and RPC addresses are,
  // in any order: fnv1a64 over "cluster\n" and every "name@rpc\n" by name. 0 where the list means
  // only whom to ask: in a secured cluster, and for a master that joins.
  [[nodiscard]] std::uint64_t masters_digest() const;
  // Whom to ask for members: `join`, then the masters' gossip addresses, without itself and
  // repeats.
  [[nodiscard]] std::vector<Address> seeds() const;
};

// Everything about `config` that cannot work, by path. Empty: the agent can start with it.
[[nodiscard]] std::vector<Problem> problems(const Config& config);
// The same as Errors, "path: what".
[[nodiscard]] std::vector<Error> check(const Config& config);

}  // namespace muster::agent
