#include "alerting/problems/components.h"

#include <algorithm>
#include <array>

namespace muster::alerting {
namespace {

constexpr std::string_view kSeeJournal = "see `journalctl -u muster` there, and TROUBLESHOOTING.md";
constexpr std::string_view kRenew =
    "put a valid certificate and its key into router.certificates, or into the secret of the route";

constexpr std::array kComponents{
    Component{"router", "the HTTP load balancer does not work", Severity::Critical,
              "free its port, or install haproxy; the agent retries by itself"},
    Component{"router.certificates", "the HTTP load balancer lacks a valid certificate",
              Severity::Critical, kRenew},
    Component{"router.expiry", "a certificate of the HTTP load balancer needs renewal",
              Severity::Warning, kRenew, false},
    Component{"dns", "DNS does not work", Severity::Critical, kSeeJournal},
    Component{"dns.resolved", "programs cannot resolve service names", Severity::Critical,
              "see `systemctl status systemd-resolved` there, or unset dns.resolved"},
    Component{"dns.containers", "containers cannot resolve service names", Severity::Critical,
              "see dns/relay.log in data_dir there", false},
    Component{"services.range", "service IPs do not work", Severity::Critical, kSeeJournal},
    Component{"podman", "the ports of containers cannot be reached", Severity::Critical,
              kSeeJournal},
    Component{"exclusive units", "an exclusive unit runs without its lease", Severity::Critical,
              "`systemctl disable --now` it there, and any socket or timer that starts it", false},
    Component{"consul", "the Consul API does not work", Severity::Critical, kSeeJournal},
    Component{"discovery.mdns", "masters are not announced or found by mDNS", Severity::Warning,
              "see `systemctl status avahi-daemon` there, or unset discovery.mdns"},
    Component{"ending connections", "connections to failed nodes are not ended", Severity::Info,
              kSeeJournal},
    Component{"ending connections to service IPs",
              "connections through service IPs to failed nodes are not ended", Severity::Info,
              kSeeJournal},
    Component{"identity", "the node's certificate has expired", Severity::Critical,
              "check the node's clock; if it is right, see `muster help join`", false},
    Component{"identity.renewal", "the node's certificate was not renewed", Severity::Warning,
              kSeeJournal, false},
    Component{"identity.ca", "the cluster's CA needs rotation", Severity::Warning,
              "`muster ca rotate`", false},
    Component{"secrets.keyring", "a master cannot read the secrets", Severity::Warning,
              "copy secrets.keyring from another master, and restart the agent", false},
    Component{"snapshots", "snapshots cannot be written", Severity::Warning,
              "set a snapshots.dir that can be written; `muster snapshot save` takes one now",
              false},
    Component{kSnapshotsOff, "no master has a recent snapshot", Severity::Advice,
              "set snapshots.interval; `muster snapshot save` takes one now", false},
    Component{"configuration", "the agent would not start again with its configuration file",
              Severity::Info, "correct the file; `muster validate -f FILE` checks it", false},
    Component{"configuration.restart", "changed settings need a restart of the agent",
              Severity::Info, "`systemctl restart muster` there; workloads keep running", false},
    Component{"unit", "the agent would not start after a reboot", Severity::Info,
              "`systemctl enable muster`", false},
};
constexpr Component kUnknown{"", "a component of the agent does not work", Severity::Warning,
                             kSeeJournal, false};

}  // namespace

std::string_view to_text(Severity severity) {
  constexpr std::array<std::string_view, 5> kNames{"critical", "warning", "info", "advice", "note"};
  return kNames.at(static_cast<std::size_t>(severity));
}

const Component& component_named(std::string_view name) {
  const auto* found = std::ranges::find(kComponents, name, &Component::name);
  return found != kComponents.end() ? *found : kUnknown;
}

}  // namespace muster::alerting
