// Decides when an instance's process may start, and which build of its image it runs.
#include <algorithm>
#include <utility>

#include "agent/core/instance/instance.h"

namespace muster::agent {

std::string Instance::why_not_yet(Instant now) const {
  if (assignment_.unmanaged) return "is not started while its workload is not managed";
  for (const std::string& name : spec().uses) {
    if (!context_.cache.services.services.contains(name))
      return "waits for service " + name + ": there is none";
  }
  // An instance that has already run has its downloads.
  for (const std::string& name : download_secrets_of(spec())) {
    if (status_.restarts == 0 && context_.awaited_secrets.contains(name))
      return "waits for secret " + name;
  }
  if (std::string why = files_ ? files_->why_not_ready() : ""; !why.empty()) return why;
  if (lease_ && lease_->final_demote().is_pending()) return "waits for demote";
  if (!spec().exclusive) return "";
  if (!lease_->term().held(now) || needs_masters_back()) return why_no_lease();
  if (!spec().floating_address || lease_->term().has_address()) return "";
  const std::optional<AddressChanged> address = lease_->address();
  return "waits for its address" + (address ? ": " + address->why : "");
}

void Instance::launch(Instant now) {
  // Without a probe, an instance is ready as soon as it is started. So it stays ready from an exit
  // in good order to its next start.
  const bool stays_ready =
      status_.phase == Phase::Ready && !lease_ && !spec().startup && !spec().readiness;
  if (const std::string why = why_not_yet(now); !why.empty()) {
    if (stays_ready && why == InstanceFiles::kAwaitsWrite) {
      stage_ = Awaiting{};
      return;
    }
    const auto address = lease_ ? lease_->address() : std::nullopt;
    const bool never = (address && address->state == AddressChanged::State::Impossible) ||
                       (files_ && files_->is_rejected());
    if (std::holds_alternative<Awaiting>(stage_) && status_.why == why) return;
    return enter(Awaiting{}, never ? Phase::Refused : Phase::Starting, why, now);
  }
  // An attempt that is lost during its downloads has not begun, so it asks after them.
  const bool is_withheld = assignment_.permit == StartPermit::Withheld;
  if (is_withheld && (status_.asks_to_begin || (spec().artifacts.empty() && spec().image.empty())))
    return ask_to_begin(now);
  if (!begin_with_files(now)) return enter(Awaiting{}, Phase::Starting, status_.why, now);
  if (!stays_ready &&
      (status_.phase != Phase::Starting || std::holds_alternative<Awaiting>(stage_))) {
    enter(Launching{false}, Phase::Starting, "", now);
  }
  stage_ = Launching{false};
  launched_at_ = now;
  served_ = false;
  align(now);  // its fencer knows of it first
  ImageBuilds builds = assignment_.image_builds;
  if (status_.image) builds.push_back(*status_.image);  // until the masters know of one
  context_.effects.emplace_back(StartProcess{status_.instance, ++attempt_, assignment_.spec,
                                             environment(),
                                             spec().exclusive ? lease_->term().ends() : kNever,
                                             assignment_.index, std::move(builds), is_withheld});
}

void Instance::ask_to_begin(Instant now) {
  const bool has_asked = std::exchange(status_.asks_to_begin, true);
  if (!has_asked || !std::holds_alternative<Awaiting>(stage_) || !status_.why.empty())
    enter(Awaiting{}, Phase::Starting, "", now);
}

// The permit is stored before the start, so that the next agent does not use it again.
void Instance::follow_permit(StartPermit permit) {
  if (assignment_.permit != StartPermit::Withheld || permit == StartPermit::Withheld) return;
  assignment_.permit = permit;
  if (std::holds_alternative<Awaiting>(stage_)) stage_ = Saving{false};
  if (!over()) save();
}

void Instance::on(const ProcessDescribed& event, Instant now) {
  if (event.stop_timeout) exit_wait_.set_own_timeout(*event.stop_timeout);
  if (!event.image || over() || status_.image == event.image) return;
  status_.image = event.image;
  context_.effects.emplace_back(StatusChanged{status_, spec().name, true});
  follow_image(now);
}

// Two nodes may look the image up at the same time. What an earlier agent has started is left
// alone, and so is work that must not run twice.
void Instance::follow_image(Instant now) {
  if (!is_up() || is_paused() || !status_.image || launched_at_ == kNever ||
      assignment_.unmanaged || spec().restart.when == RestartWhen::Never)
    return;
  const auto pinned =
      std::ranges::find(assignment_.image_builds, status_.image->machine, &ImageBuild::machine);
  if (pinned == assignment_.image_builds.end() || pinned->id.empty() ||
      pinned->id == status_.image->id)
    return;
  begin_planned_stop("restarts with the build of its image that its revision runs", now);
}

void Instance::on(const ProcessEscaped& event, Instant now) {
  if (!is_up() || is_paused()) return;
  probes_.drop_fatal();
  kill_for_restart(failover_grace_of(spec()), event.why, now);
  std::get<Ending>(stage_).is_final = true;
}

}  // namespace muster::agent
