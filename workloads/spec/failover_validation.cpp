#include "workloads/spec/failover_validation.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "base/ip_address.h"
#include "base/model/floating_ip.h"
#include "base/quantity.h"
#include "workloads/spec/escaping_work.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kNamesMax = 32;
constexpr Duration kPauseLimit = std::chrono::hours(24);
constexpr std::uint32_t kStandbysMax = 15;
constexpr std::size_t kInterfaceBytesMax = 15;  // IFNAMSIZ

// Why this address cannot be assigned to a host; empty if it can.
std::string why_not_assignable(const IpPrefix& prefix) {
  const auto& bytes = prefix.ip.bytes;
  if (prefix.ip == IpAddress{prefix.ip.six, {}}) return "it stands for any address";
  if (prefix.ip.six) {
    const bool link_local = bytes[0] == 0xfe && (bytes[1] & 0xc0) == 0x80;
    if (link_local || prefix.ip.text() == "::1") return "it belongs to one link or one machine";
    return bytes[0] == 0xff ? "it is for multicast" : "";
  }
  if (bytes[0] == 127) return "it belongs to one machine";
  if (bytes[0] == 0 || bytes[0] >= 224) return "it is for multicast, or reserved";
  if (prefix.length > 30) return "";  // RFC 3021
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i) number = number << 8 | bytes[i];
  const std::uint32_t hosts = UINT32_MAX >> prefix.length;
  if ((number & hosts) == 0) return "it is the network's own";
  return (number & hosts) == hosts ? "it is the network's broadcast address" : "";
}

void check_group(const WorkloadSpec& spec, const GroupSpec& group, std::vector<Problem>& out) {
  const auto add = [&](const char* path, std::string what) {
    out.push_back({path, std::move(what)});
  };
  if (group.standbys < 1 || group.standbys > kStandbysMax) {
    add("group.standbys",
        std::to_string(group.standbys) + " is not between 1 and " + std::to_string(kStandbysMax));
  } else if (spec.on_every_node) {
    add("on", "contradicts group, which has one active member and group.standbys others");
  } else if (spec.replicas != 0 && spec.replicas != group.standbys + 1) {
    add("replicas", "contradicts group, which has one active member and " +
                        std::to_string(group.standbys) + " more: remove it");
  }
  if (spec.exclusive) add("exclusive", "contradicts group, whose standbys run too: remove it");
  if (spec.restart.when != RestartWhen::Always) {
    add("restart.policy", "must be always: the members of a group are no jobs");
  }
  if (!group.check.empty() && spec.readiness) {
    add("group.check", "says what readiness says, whether a member is well: remove one of the two");
  }
  if (group.timeout < std::chrono::milliseconds(100) || group.timeout > std::chrono::hours(1)) {
    add("group.timeout", duration_text(group.timeout) + " is not between 100ms and 1h");
  }
  if (!group.prefer.empty() && !valid_name(group.prefer)) {
    add("group.prefer", in_quotes(group.prefer) + " is not a node's name");
  }
  if (group.failback && group.prefer.empty()) {
    add("group.failback", "needs group.prefer: the node to which it goes back");
  }
}

void check_lease(const WorkloadSpec& spec, std::vector<Problem>& out) {
  const auto add = [&](const char* path, std::string what) {
    out.push_back({path, std::move(what)});
  };
  if (spec.exclusive && spec.on_every_node) {
    add("on", "contradicts exclusive, of which one instance runs at most: remove one of the two");
  } else if (spec.exclusive && spec.replicas > 1 && !spec.group) {
    add("replicas", std::to_string(spec.replicas) +
                        " contradicts exclusive, of which one instance runs at most: write 1, or "
                        "make it a group");
  }
  if (spec.on_return.value_or(OnReturn::KeepReplacement) != OnReturn::KeepReplacement &&
      (spec.exclusive || spec.group)) {
    add("onReturn", "must be keep-replacement: an instance that has lost its lease has been ended");
  }
  if (spec.lease == Duration{0}) return;
  if (lease_of(spec) == Duration{0}) {
    add("lease", "has no meaning without exclusive, group or floatingAddress");
  } else if (spec.lease < kLeaseMin || spec.lease > kLeaseMax) {
    add("lease", duration_text(spec.lease) + " is not between " + duration_text(kLeaseMin) +
                     " and " + duration_text(kLeaseMax));
  }
}

void check_pause(const WorkloadSpec& spec, std::vector<Problem>& out) {
  if (spec.max_pause == Duration{0} && !spec.never_pauses) return;
  if (lease_of(spec) == Duration{0}) {
    out.push_back({"maxPause", "has no meaning without exclusive, group or floatingAddress"});
  } else if (spec.without_quorum == WithoutQuorum::Takeover) {
    out.push_back({"maxPause", "has no meaning with withoutQuorum: takeover"});
  } else if (spec.max_pause < Duration{0} || spec.max_pause > kPauseLimit) {
    out.push_back({"maxPause", duration_text(spec.max_pause) + " is not between 0s and " +
                                   duration_text(kPauseLimit)});
  }
}

void check_floating_addresses(const WorkloadSpec& spec, std::vector<Problem>& out) {
  const std::vector<FloatingAddress> all = floating_addresses(spec);
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::string index = all.size() == 1 ? "" : "[" + std::to_string(i) + "]";
    for (Problem& problem : address_problems("floatingAddress" + index, all[i]))
      out.push_back(std::move(problem));
  }
  if (all.size() > kFloatingAddressesMax) {
    out.push_back({"floatingAddress",
                   "has more than " + std::to_string(kFloatingAddressesMax) + " addresses"});
  } else if (out.empty() && floating_ips(spec).size() != all.size()) {
    out.push_back({"floatingAddress", "has the same IP twice"});
  }
  for (const auto& [key, command] :
       {std::pair("onAcquire", &spec.on_acquire), std::pair("onRelease", &spec.on_release)}) {
    if (all.empty() && !command->empty())
      out.push_back({key, "has no meaning without floatingAddress"});
  }
  if (spec.await_release == true && spec.on_release.empty() &&
      (!spec.group || spec.group->demote.empty()))
    out.push_back({"awaitRelease", "has no meaning without onRelease or group.demote"});
  if (spec.await_release == true && spec.without_quorum == WithoutQuorum::Takeover)
    out.push_back({"awaitRelease", "cannot hold with withoutQuorum: takeover, which asks nobody"});
  if (spec.without_quorum == WithoutQuorum::Stay) return;
  if (!has_active(spec)) {
    out.push_back({"withoutQuorum", "is only for a group, or for replicas with a floatingAddress"});
  } else if (spec.group && spec.without_quorum == WithoutQuorum::Takeover) {
    out.push_back({"withoutQuorum",
                   "takeover could make two members of a group active: write stay or release"});
  }
}

}  // namespace

void check_names(const char* path, const std::vector<std::string>& names,
                 std::vector<Problem>& out) {
  if (names.size() > kNamesMax)
    return out.push_back({path, "more than " + std::to_string(kNamesMax)});
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (valid_name(names[i])) continue;
    out.push_back({path + ("[" + std::to_string(i) + "]"), in_quotes(names[i]) + " is not a name"});
  }
}

std::vector<Problem> address_problems(const std::string& path, const FloatingAddress& address) {
  std::vector<Problem> out;
  const auto prefix = parse_prefix(address.ip);
  if (!prefix) {
    out.push_back(
        {path + ".ip", (address.ip.empty() ? "is missing" : in_quotes(address.ip) + " is not one") +
                           std::string(": write an address with the length of its prefix, such as "
                                       "10.0.0.50/24 or 2001:db8::50/64")});
  } else if (const std::string why = why_not_assignable(*prefix); !why.empty()) {
    out.push_back({path + ".ip", in_quotes(address.ip) + " cannot float: " + why});
  }
  const std::string& name = address.interface;  // validated like dev_valid_name() in Linux
  const bool plain = std::all_of(
      name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~' && c != '/' && c != ':'; });
  if (name.empty()) {
    out.push_back({path + ".interface", "is missing: write that of the nodes, such as eth0"});
  } else if (!plain || name.size() > kInterfaceBytesMax || name == "." || name == "..") {
    out.push_back({path + ".interface", in_quotes(name) + " is not the name of an interface"});
  }
  return out;
}

std::vector<Problem> failover_problems(const WorkloadSpec& spec) {
  std::vector<Problem> out;
  check_floating_addresses(spec, out);
  if (spec.group) check_group(spec, *spec.group, out);
  check_lease(spec, out);
  check_pause(spec, out);
  if (const std::string program = escape_in_command(spec.command);
      needs_fencing(spec) && !program.empty())
    out.push_back({"command", escape_text("runs " + program)});
  if (spec.priority > kPriorityMax) {
    out.push_back({"priority", std::to_string(spec.priority) + " is not between 0 and " +
                                   std::to_string(kPriorityMax)});
  }
  check_names("antiAffinity", spec.anti_affinity, out);
  check_names("hostVolumes", spec.host_volumes, out);
  check_names("after", spec.after, out);
  if (std::find(spec.after.begin(), spec.after.end(), spec.name) != spec.after.end()) {
    out.push_back({"after", "names this workload itself, which would never start"});
  }
  return out;
}

}  // namespace muster::workloads
