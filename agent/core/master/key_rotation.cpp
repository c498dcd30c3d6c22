#include "agent/core/master/key_rotation.h"

#include "base/quantity.h"

namespace muster::agent {

namespace {

constexpr Duration kClocksEvery = std::chrono::seconds(5);  // there may be thousands of agents

}  // namespace

Result<CommandBody> KeyRotation::begin(const ClusterState& state, rpc::Rotation rotation,
                                       const NodeName& self, Instant now) {
  if (rotation == rpc::Rotation::Authority) {
    compare_clocks(now);
    if (clocks_.own_is_wrong()) {
      return fail(Code::Unavailable,
                  "a new CA would not be valid: the clock of coordinator " + self + " says " +
                      utc_text(wall_.wall_at(now)) +
                      ", and most masters differ from it: set it (`timedatectl` shows it), or let "
                      "another lead with `muster masters transfer`");
    }
  }
  return issuing_.begin(state, rotation, wall_.wall_at(now));
}

std::optional<CommandBody> KeyRotation::step(const ClusterState& state, Instant now) {
  if (!std::exchange(due_, false) || under_way_ || !sessions_.active()) return std::nullopt;
  // This runs every second, so the data of thousands of agents is collected only during a rotation.
  rotations_ = {};
  if (!Issuing::rotating(state)) return std::nullopt;
  rotations_ = issuing_.rotations(state, sessions_.installed(), wall_.wall_at(now));
  // A CA rotation does not wait for nodes whose certificates have expired. A wrong clock could make
  // valid certificates look expired, so the rotation pauses while this master's clock is wrong.
  if (clocks_.own_is_wrong()) rotations_.authority.command.reset();
  auto command =
      rotations_.gossip_key.command ? rotations_.gossip_key.command : rotations_.authority.command;
  under_way_ = command.has_value();
  return command;
}

void KeyRotation::on_done(bool applied) {
  under_way_ = false;
  due_ = applied;  // after a failure, the periodic call tries again in a second
}

void KeyRotation::watch_clocks(Instant now) {
  if (now >= clocks_due_) compare_clocks(now);
}

void KeyRotation::compare_clocks(Instant now) {
  clocks_due_ = now + kClocksEvery;
  for (Notice& notice : clocks_.look(sessions_.clocks(wall_))) emit_(std::move(notice));
}

void KeyRotation::end_term() {
  rotations_ = {};
  clocks_ = {};
  clocks_due_ = {};
}

std::vector<RotationView> KeyRotation::views() const {
  std::vector<RotationView> views;
  for (const auto& [what, step] : {std::pair("authority", &rotations_.authority),
                                   std::pair("gossip key", &rotations_.gossip_key)}) {
    if (step->phase == identity::RotationPhase::None) continue;
    RotationView& shown =
        views.emplace_back(RotationView{what, to_text(step->phase), step->waits_for, {}});
    if (step != &rotations_.authority) continue;
    for (const NodeName& node : step->waits_for) {
      const auto why = rotations_.refused.find(node);
      if (why != rotations_.refused.end()) shown.why.insert(*why);
    }
  }
  return views;
}

}  // namespace muster::agent
