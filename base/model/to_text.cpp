#include "base/model/cluster_state.h"
#include "base/model/raft_types.h"
#include "base/model/workload.h"

namespace muster {

std::string_view to_text(RestartWhen when) {
  switch (when) {
    case RestartWhen::Always: return "always";
    case RestartWhen::OnFailure: return "on-failure";
    case RestartWhen::Never: return "never";
  }
  return "always";
}

std::string to_text(const Constraint& constraint) {
  return constraint.label + (constraint.equal ? " == " : " != ") + constraint.value;
}

std::string_view to_text(FileSource source) {
  switch (source) {
    case FileSource::Config: break;
    case FileSource::Template: return "template";
    case FileSource::Secret: return "secret";
  }
  return "config";
}

std::string_view to_text(OnReturn rule) {
  switch (rule) {
    case OnReturn::KeepReplacement: return "keep-replacement";
    case OnReturn::KeepOriginal: return "keep-original";
    case OnReturn::BestScore: return "best-score";
    case OnReturn::LongestRunning: return "longest-running";
  }
  return "keep-replacement";
}

std::string_view to_text(Strategy strategy) {
  switch (strategy) {
    case Strategy::Spread: return "spread";
    case Strategy::Binpack: return "binpack";
  }
  return "spread";
}

std::string_view to_text(Maintenance mode) {
  switch (mode) {
    case Maintenance::None: return "none";
    case Maintenance::Cordoned: return "cordoned";
    case Maintenance::Draining: return "draining";
  }
  return "none";
}

std::string_view to_text(Standing standing) {
  switch (standing) {
    case Standing::Standby: return "standby";
    case Standing::Promoting: return "promoting";
    case Standing::Active: return "active";
    case Standing::Demoting: return "demoting";
    case Standing::Unfit: return "unfit";
  }
  return "standby";
}

std::string_view to_text(NodeState state) {
  switch (state) {
    case NodeState::Alive: return "alive";
    case NodeState::Failed: return "failed";
    case NodeState::Left: return "left";
  }
  return "failed";
}

std::string_view to_text(Phase phase) {
  switch (phase) {
    case Phase::Pending: return "pending";
    case Phase::Starting: return "starting";
    case Phase::Running: return "running";
    case Phase::Ready: return "ready";
    case Phase::Backoff: return "backoff";
    case Phase::Done: return "done";
    case Phase::Stopping: return "stopping";
    case Phase::Stopped: return "stopped";
    case Phase::Refused: return "refused";
  }
  return "pending";
}

std::string_view to_text(MatchKind kind) {
  switch (kind) {
    case MatchKind::Equal: return "==";
    case MatchKind::NotEqual: return "!=";
    case MatchKind::Like: return "~";
    case MatchKind::NotLike: return "!~";
    case MatchKind::Regex: return "=~";
    case MatchKind::NotRegex: return "!=~";
  }
  return "==";
}

std::string_view raft::to_text(raft::ChangeKind kind) {
  switch (kind) {
    case raft::ChangeKind::Add: return "add";
    case raft::ChangeKind::Promote: return "promote";
    case raft::ChangeKind::Remove: return "remove";
  }
  return "remove";
}

std::string_view raft::to_text(raft::Role role) {
  switch (role) {
    case raft::Role::Follower: return "follower";
    case raft::Role::Candidate: return "candidate";
    case raft::Role::Leader: return "leader";
  }
  return "follower";
}

}  // namespace muster
