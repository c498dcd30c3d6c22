#include "api/changes.h"

#include <limits>

namespace muster::agent {
namespace {

const ClusterState* state_of(const std::shared_ptr<const View>& view) {
  return view && view->master ? view->master->state.get() : nullptr;
}

}  // namespace

Result<std::optional<Blocking>> blocking(Topic topic, const std::string& name, const Query& query) {
  if (!query.has("index")) {
    if (!query.has("wait")) return std::nullopt;
    return fail(Code::InvalidArgument,
                "wait: needs index as well, the Muster-Index of the answer that you have");
  }
  const auto index = query.number("index", 0, std::numeric_limits<std::uint64_t>::max());
  if (!index) return tl::unexpected<Error>(index.error());
  const auto wait = query.duration("wait", kWaitUsual, kWaitMax);
  if (!wait) return tl::unexpected<Error>(wait.error());
  Blocking read{topic, "", topic == Topic::Keys && !name.empty(), *index, *wait};
  if (topic == Topic::Keys) read.prefix = read.exact ? name : query.text("prefix");
  if (topic == Topic::Services) read.prefix = name;
  return read;
}

bool keys_changed(const ClusterState& state, const Blocking& read) {
  if (read.index < state.kv_changes_from) return true;  // what happened since is forgotten
  for (auto change = state.kv_changes.rbegin(); change != state.kv_changes.rend(); ++change) {
    if (change->index <= read.index) return false;
    if (read.exact
            ? change->key == read.prefix || (change->prefix && read.prefix.starts_with(change->key))
            : concerns(*change, read.prefix)) {
      return true;
    }
  }
  return false;
}

void Changes::note(Topic topic, bool changed) {
  if (changed) changed_[static_cast<std::size_t>(topic)] = index(topic);
}

void Changes::observe(const std::shared_ptr<const View>& view) {
  const std::shared_ptr<const View> before = std::exchange(view_, view);
  if (!before || before->member_changes != view->member_changes) note(Topic::Members, true);
  const ClusterState* now = state_of(view);
  if (now == nullptr) return;
  const ClusterState* then = state_of(before);
  if (then == now || (then != nullptr && then->index == now->index)) return;
  const auto differs = [&](auto part) { return then == nullptr || then->*part != now->*part; };
  const bool nodes = differs(&ClusterState::nodes);
  const bool placements = differs(&ClusterState::placements);
  note(Topic::Nodes, nodes || placements);
  note(Topic::Workloads, nodes || placements || differs(&ClusterState::workloads) ||
                             differs(&ClusterState::unplaceable) || differs(&ClusterState::jobs));
  note(Topic::Events, differs(&ClusterState::next_event));
  note(Topic::Config, placements || differs(&ClusterState::workloads) ||
                          differs(&ClusterState::sets) || differs(&ClusterState::secrets) ||
                          differs(&ClusterState::rollout));
  note(Topic::Checks, differs(&ClusterState::checks));
  note(Topic::Leases, differs(&ClusterState::leases));
  note(Topic::Sessions, differs(&ClusterState::sessions_changed));
  note(Topic::Tokens, differs(&ClusterState::tokens));
  note(Topic::UserCertificates,
       differs(&ClusterState::user_certificates) || differs(&ClusterState::authorities));
  note(Topic::Silences, differs(&ClusterState::silences));
  note(Topic::Alerts, nodes || differs(&ClusterState::alerts) || differs(&ClusterState::silences) ||
                          differs(&ClusterState::alerting));
  note(Topic::Masters, differs(&ClusterState::masters) || differs(&ClusterState::coordinator) ||
                           differs(&ClusterState::certificates) ||
                           differs(&ClusterState::masters_kept));
  note(Topic::GossipKeys, differs(&ClusterState::gossip_keys));
  const bool access = differs(&ClusterState::tokens) || differs(&ClusterState::revoked) ||
                      differs(&ClusterState::authorities);
  if (access) access_ = now->index;
}

bool Changes::news(const Blocking& read) const {
  if (!view_) return false;
  const std::size_t at = static_cast<std::size_t>(read.topic);
  if (read.topic == Topic::Members) {
    // The count begins anew with every start of the agent: what was seen is then no measure.
    return changed_[at] > read.index || view_->member_changes < read.index;
  }
  if (read.topic == Topic::Services) {
    const discovery::ServiceList& list = view_->services;
    const std::uint64_t changed = read.prefix.empty() ? list.index : list.index_of(read.prefix);
    return changed > read.index || list.index < read.index;  // which is another agent's
  }
  const ClusterState* state = state_of(view_);
  if (state == nullptr) return false;
  if (read.topic == Topic::Keys) return state->index > read.index && keys_changed(*state, read);
  return changed_[at] > read.index;
}

std::uint64_t Changes::index(Topic topic) const {
  if (!view_) return 0;
  if (topic == Topic::Members) return view_->member_changes;
  if (topic == Topic::Services) return view_->services.index;
  const ClusterState* state = state_of(view_);
  return state == nullptr ? 0 : state->index;
}

}  // namespace muster::agent
