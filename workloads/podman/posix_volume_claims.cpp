#include "workloads/podman/posix_volume_claims.h"

#include <algorithm>
#include <cerrno>
#include <format>
#include <fstream>
#include <ranges>
#include <system_error>
#include <utility>

#include "base/io/posix_file.h"

namespace muster::workloads {

PosixVolumeClaims::PosixVolumeClaims(std::string path, std::function<void(const std::string&)> warn)
    : path_(std::move(path)), warn_(std::move(warn)) {
  std::ifstream file(path_);
  for (Claim one; file >> one.user.workload >> one.user.index >> one.user.instance >> one.owner;)
    claims_.push_back(one);
}

PosixVolumeClaims::Claim* PosixVolumeClaims::claim_of(const Claimant& who) {
  const auto own = std::ranges::find_if(claims_, [&](const Claim& one) {
    return one.user.instance == who.instance && one.user.workload == who.workload;
  });
  return own == claims_.end() ? nullptr : &*own;
}

Result<InstanceId> PosixVolumeClaims::claim(const Claimant& who,
                                            const std::function<bool(InstanceId)>& runs) {
  if (const Claim* own = claim_of(who)) return own->owner;
  InstanceId predecessor = 0;
  for (Claim& one : claims_ | std::views::reverse) {
    if (one.user.workload != who.workload || one.user.index != who.index) continue;
    predecessor = one.user.instance;
    if (runs(predecessor)) continue;
    one.user = who;
    save();
    return one.owner;
  }
  if (predecessor != 0) {
    return fail(
        Code::Exhausted,
        std::format("instance {} still uses the volumes that its image declares", predecessor));
  }
  note_running(who);
  return who.instance;
}

void PosixVolumeClaims::note_running(const Claimant& who) {
  if (claim_of(who) != nullptr) return;
  claims_.push_back({who, who.instance});
  save();
}

void PosixVolumeClaims::save() {
  std::string text;
  for (const auto& [user, owner] : claims_)
    text += std::format("{} {} {} {}\n", user.workload, user.index, user.instance, owner);
  lane_.run([path = path_, warn = warn_, text = std::move(text)] {
    if (!replace_file(path, text))
      warn("cannot write " + path + ": " + std::generic_category().message(errno));
    return PosixLane::Finish();
  });
}

}  // namespace muster::workloads
