#include "failover/state/pins.h"

#include <algorithm>
#include <set>

namespace muster::failover {
namespace {

Pin newest(const ClusterState& state, FileSource source, const std::string& name) {
  Pin pin{source, name};
  if (source == FileSource::Secret) {
    const auto secret = state.secrets.find(name);
    if (secret != state.secrets.end()) pin.version = secret->second.versions.back().version;
    return pin;
  }
  const auto set = state.sets.find(set_of(name));
  if (set == state.sets.end()) return pin;
  const SetVersion& last = set->second.versions.back();
  const auto file = last.files.find(name.substr(name.find('/') + 1));
  if (file == last.files.end()) return pin;
  return {source, name, last.version, file->second};
}

bool same_content(const Pin& one, const Pin& other) {
  return one.source == other.source && one.name == other.name && one.sha256 == other.sha256 &&
         (one.source != FileSource::Secret || one.version == other.version);
}

}  // namespace

Pins pins_of(const ClusterState& state, const WorkloadSpec& spec) {
  std::set<Pin> pins;
  for (const auto& [variable, secret] : spec.secret_env) {
    pins.insert(newest(state, FileSource::Secret, secret));
  }
  for (const auto& [name, file] : spec.files) {
    const Pin& pin = *pins.insert(newest(state, file.source, file.from)).first;
    if (file.source != FileSource::Template || pin.version == 0) continue;
    for (const std::string& secret : state.contents.at(pin.sha256).names.secrets) {
      pins.insert(newest(state, FileSource::Secret, secret));
    }
  }
  return {pins.begin(), pins.end()};
}

Status check_template(const WorkloadSpec& spec, const std::string& set_and_file,
                      const TemplateNames& names) {
  if (!names.flaw.empty()) {
    return fail(Code::InvalidArgument, set_and_file + ":" + names.flaw + " (workload " + spec.name +
                                           " has it as a template)");
  }
  const std::string own(service_of(spec));
  if (spec.on_file_change.reaction != Reaction::Restart ||
      !std::binary_search(names.services.begin(), names.services.end(), own)) {
    return {};
  }
  return fail(Code::Conflict, set_and_file + " names service " + own + ", which is that of " +
                                  spec.name +
                                  " itself, so that each restart would ask for more: write "
                                  "onFileChange: none, or a signal");
}

Fit fit_of(const Placement& copy, const WorkloadSpec& spec, const Pins& pins) {
  const Pins& had = copy.pins;
  if (std::equal(had.begin(), had.end(), pins.begin(), pins.end(), same_content))
    return Fit::AtOnce;
  const auto missing = [](const Pin& pin) { return pin.version == 0; };
  const bool same_env =
      std::all_of(spec.secret_env.begin(), spec.secret_env.end(), [&](const auto& variable) {
        const Pin* was = find_pin(had, FileSource::Secret, variable.second);
        return was == nullptr || missing(*was) ||
               *was == *find_pin(pins, FileSource::Secret, variable.second);
      });
  const bool restarts = spec.on_file_change.reaction == Reaction::Restart;
  if (std::any_of(had.begin(), had.end(), missing) && (restarts || same_env)) return Fit::AtOnce;
  if (restarts || !same_env) return Fit::Replaced;
  return copy.status.phase == Phase::Done ? Fit::AtOnce : Fit::InTurn;
}

}  // namespace muster::failover
