#include "base/model/node_action.h"

#include <algorithm>
#include <array>

namespace muster {
namespace {

using namespace std::string_view_literals;

constexpr std::array kNeededUnits{"dbus"sv, "dbus-broker"sv, "user"sv};
// A node needs these units too, but survives their restart.
constexpr std::array kRestartableUnits{
    "getty"sv,        "networking"sv,       "NetworkManager"sv,   "ssh"sv,
    "sshd"sv,         "systemd-journald"sv, "systemd-logind"sv,   "systemd-networkd"sv,
    "systemd-oomd"sv, "systemd-nspawn"sv,   "systemd-resolved"sv, "systemd-timesyncd"sv,
    "systemd-udevd"sv};

// Returns "web" for both "web@blue.service" and "web.service".
std::string_view unit_stem(std::string_view unit) {
  return unit.substr(0, std::min(unit.find('@'), unit.rfind('.')));
}

bool is_restartable_system_unit(std::string_view unit) {
  return std::ranges::count(kRestartableUnits, unit_stem(unit)) != 0;
}

bool names_root(const std::string& user) {
  return user == "root" || (!user.empty() && user.find_first_not_of('0') == user.npos);
}

tl::unexpected<Error> no_programs() {
  return fail(Code::PermissionDenied, "the node runs no programs (allow_workloads: false)");
}
tl::unexpected<Error> no_root() {
  return fail(Code::PermissionDenied,
              "the node runs nothing as root (allow_root_workloads: false)");
}

}  // namespace

NodeAction action_of(const ProbeSpec& probe, const std::string& user) {
  using Kind = NodeAction::Kind;
  const ProbeOptions& options = options_of(probe);
  if (probe.kind == ProbeKind::Exec) return {Kind::Run, user};
  // The CA file is read as the agent's user, because it is cached for all probes.
  if (options.file.empty()) return {options.ca_file.empty() ? Kind::Observe : Kind::ReadFile};
  if (probe.kind != ProbeKind::Tcp) return {Kind::ReadFile, user};
  const bool sends = !options.payload.empty() || !options.payload_secret.empty();
  return {sends ? Kind::WriteSocket : Kind::ReadSocket, user};
}

NodeAction repair_action_of(const CheckSpec& check) {
  const std::string& unit = check.on_failure->restart_unit;
  if (unit.empty()) return {NodeAction::Kind::Run, check.user};
  return {NodeAction::Kind::RestartUnit, "", unit};
}

Result<Permit> permit_for(const NodeAction& action, ProgramRights rights) {
  using Kind = NodeAction::Kind;
  const auto& [kind, user, unit] = action;
  if (!unit.empty()) {
    const std::string why =
        kind == Kind::RestartUnit ? why_not_restartable(unit) : why_reserved(unit);
    if (!why.empty()) return fail(Code::PermissionDenied, unit + " " + why);
  }
  const bool is_root = user.empty() || names_root(user);
  switch (kind) {
    case Kind::Observe: return Permit{};
    case Kind::Finish: return Permit{user, rights.as_root || is_root};
    case Kind::ReadFile:
      if (names_root(user) && !rights.as_root) return no_root();
      return Permit{user, rights.as_root};
    case Kind::ReadSocket:
      if (names_root(user) && !rights.programs) return no_programs();
      if (names_root(user) && !rights.as_root) return no_root();
      return Permit{user, rights.programs && rights.as_root};
    case Kind::WriteSocket:
    case Kind::Run:
    case Kind::RestartUnit: break;
  }
  if (!rights.programs) return no_programs();
  if (is_root && !rights.as_root) return no_root();
  return Permit{user, rights.as_root};
}

std::string why_reserved(std::string_view unit) {
  const std::string_view stem = unit_stem(unit);
  if (stem == "muster" || stem == "muster-launcher" || stem == "muster-launcher-root" ||
      stem == "muster-lease")
    return "is muster itself";
  const bool needed = std::ranges::count(kNeededUnits, stem) != 0 ||
                      is_restartable_system_unit(unit) || stem.starts_with("systemd-");
  return needed ? "is one that every node needs for itself" : "";
}

std::string why_not_restartable(std::string_view unit) {
  return is_restartable_system_unit(unit) ? "" : why_reserved(unit);
}

}  // namespace muster
