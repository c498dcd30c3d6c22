#include "failover/state/pins.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/model/fitness.h"
#include "base/problem.h"

namespace muster::failover {
namespace {

// The placeholder for a pin without a digest. The decoder limits the number of elements relative to
// their size in bytes (base/wire/protobuf_stream.cpp), and each instance has its own pins. The
// placeholder keeps every pin long enough for that limit.
constexpr const char* kNoDigest = "no digest";

Pin newest(const ClusterState& state, FileSource source, const std::string& name) {
  Pin pin{source, name, 0, kNoDigest};
  if (source == FileSource::Secret) {
    const auto secret = state.secrets.find(name);
    if (secret != state.secrets.end()) pin.version = secret->second.versions.back().version;
    return pin;
  }
  const SetVersion* last = newest_version(state, name);
  if (last == nullptr) return pin;
  const auto file = last->files.find(name.substr(name.find('/') + 1));
  if (file == last->files.end()) return pin;
  // A file that is named individually takes its mode from the config set only if it is executable.
  const std::uint32_t mode = last->mode_of(file->first);
  return {source, name, last->version, file->second, (mode & 0100) != 0 ? mode : 0};
}

// A directory without files gets one pin, which is marked as missing.
Pins directory_pins(const ClusterState& state, const FileSpec& file, const Pins& kept) {
  const std::string directory = file.directory();
  Pins pins;
  std::ranges::copy_if(kept, std::back_inserter(pins), [&](const Pin& pin) {
    return pin.source == file.source && pin.version != 0 && pin.name.starts_with(directory);
  });
  const SetVersion* last = newest_version(state, directory);
  if (pins.empty() && last != nullptr) {
    const std::size_t skipped = directory.find('/') + 1;
    for (const std::string& name : files_below(*last, directory)) {
      const std::string own = name.substr(skipped);
      pins.push_back({file.source, name, last->version, last->files.at(own), last->mode_of(own)});
    }
  }
  if (pins.empty()) pins.push_back({file.source, directory, 0, kNoDigest});
  return pins;
}

bool same_content(const Pin& one, const Pin& other) {
  return one.source == other.source && one.name == other.name && one.sha256 == other.sha256 &&
         one.mode == other.mode &&
         (one.source != FileSource::Secret || one.version == other.version);
}

bool is_secret_pin(const Pin& pin) { return pin.source == FileSource::Secret; }

Pins without_secrets(Pins pins) {
  std::erase_if(pins, is_secret_pin);
  return pins;
}

bool differs_in_secrets_at_most(const WorkloadRecord& record, const Revision& other) {
  WorkloadSpec scaled = other.spec;
  scaled.replicas = record.spec.replicas;
  return scaled == record.spec &&
         same_contents(without_secrets(other.pins), without_secrets(record.pins));
}

// True if the latest change brought new secrets, or if they are still being rolled out to replace
// `back`.
bool is_rotation(const ClusterState& state, const WorkloadRecord& record, const Revision& back) {
  if (record.roll.rollback_to != 0) return false;
  if (record.roll.open() && record.roll.stable == back.number) return true;
  const auto previous = state.revisions.at(record.spec.name).find(record.revision - 1);
  return previous && !same_contents(previous->pins, record.pins);
}

}  // namespace

Pin newest_secret(const ClusterState& state, const std::string& name) {
  return newest(state, FileSource::Secret, name);
}

const SetVersion* newest_version(const ClusterState& state, const std::string& name) {
  const auto set = state.sets.find(set_of(name));
  return set == state.sets.end() ? nullptr : &set->second.versions.back();
}

std::vector<std::string> files_below(const SetVersion& version, const std::string& directory) {
  const std::size_t slash = directory.find('/') + 1;
  const std::string prefix = directory.substr(slash);
  std::vector<std::string> names;
  for (auto file = version.files.lower_bound(prefix);
       file != version.files.end() && file->first.starts_with(prefix); ++file)
    names.push_back(directory.substr(0, slash) + file->first);
  return names;
}

Pins pins_of(const ClusterState& state, const WorkloadSpec& spec, const Pins& kept) {
  std::map<std::pair<FileSource, std::string>, Pin> pins;
  const auto add = [&](FileSource source, const std::string& name) {
    const Pin* had = find_pin(kept, source, name);
    pins.try_emplace({source, name},
                     had != nullptr && had->version != 0 ? *had : newest(state, source, name));
  };
  for (const auto& [name, file] : spec.files) {
    if (file.directory().empty()) continue;
    for (const Pin& pin : directory_pins(state, file, kept))
      pins.try_emplace({pin.source, pin.name}, pin);
  }
  for (const auto& [name, file] : spec.files) {
    if (file.directory().empty()) add(file.source, file.from);
  }
  for (const std::string& secret : env_secrets_of(spec)) add(FileSource::Secret, secret);
  for (const auto& [key, pin] : pins) {
    if (pin.source != FileSource::Template || pin.version == 0) continue;
    for (const std::string& secret : state.contents.at(pin.sha256).names.secrets)
      add(FileSource::Secret, secret);
  }
  Pins sorted;
  for (auto& [key, pin] : pins) sorted.push_back(std::move(pin));
  return sorted;
}

Pins pins_on_return(const ClusterState& state, const WorkloadRecord& record, const Revision& back) {
  if (state.version < kRelease0_11) return back.pins;
  const auto is_older = [&](const Pin& pin) {
    const Pin* present = find_pin(record.pins, pin.source, pin.name);
    return is_secret_pin(pin) && present != nullptr && pin.version < present->version;
  };
  if (differs_in_secrets_at_most(record, back) &&
      (is_rotation(state, record, back) || std::ranges::none_of(back.pins, is_older)))
    return back.pins;
  Pins kept = without_secrets(back.pins);
  std::ranges::copy_if(record.pins, std::back_inserter(kept), is_secret_pin);
  std::ranges::sort(kept);
  return pins_of(state, back.spec, kept);
}

bool same_contents(const Pins& one, const Pins& other) {
  return std::equal(one.begin(), one.end(), other.begin(), other.end(), same_content);
}

std::string first_deleted_version(const ClusterState& state, const Pins& pins) {
  for (const Pin& pin : pins) {
    if (pin.version == 0) continue;
    const std::string name(set_of(pin.name));
    std::string which = "version " + std::to_string(pin.version) + " of ";
    if (pin.source == FileSource::Secret) {
      const auto secret = state.secrets.find(name);
      if (secret == state.secrets.end() || version_in(secret->second, pin.version) == nullptr)
        return which.append("secret ").append(name);
      continue;
    }
    // The name of a config set may have been deleted and reused, so the digest is compared too.
    const auto set = state.sets.find(name);
    const SetVersion* version =
        set == state.sets.end() ? nullptr : version_in(set->second, pin.version);
    const auto has_digest = [&](const auto& file) { return file.second == pin.sha256; };
    if (version == nullptr ||
        std::none_of(version->files.begin(), version->files.end(), has_digest))
      return which.append("set ").append(name);
  }
  return "";
}

namespace {

Status check_template(const WorkloadSpec& spec, const std::string& set_and_file,
                      const TemplateNames& names) {
  if (!names.flaw.empty()) {
    return fail(Code::InvalidArgument, set_and_file + ":" + names.flaw + " (workload " + spec.name +
                                           " has it as a template)");
  }
  const std::string own(service_of(spec));
  if (reaction_of(spec) != Reaction::Restart ||
      !std::binary_search(names.services.begin(), names.services.end(), own)) {
    return {};
  }
  return fail(Code::Conflict, set_and_file + " names service " + own + ", which is that of " +
                                  spec.name +
                                  " itself, so that each restart would ask for more: write "
                                  "onFileChange: none, or a signal");
}

}  // namespace

Status check_file_sources(const WorkloadSpec& spec, const VersionOf& version_of,
                          const NamesOf& names_of) {
  std::set<Pin> listed;
  for (const auto& [name, file] : spec.files) {
    const std::string directory = file.directory();
    const SetVersion* version = directory.empty() ? nullptr : version_of(directory);
    if (version == nullptr) continue;
    for (std::string& one : files_below(*version, directory))
      listed.insert({file.source, std::move(one), version->version});
  }
  const auto files = single_files(spec.files, {listed.begin(), listed.end()});
  if (files.size() > kInstanceFilesMax) {
    return fail(Code::InvalidArgument, "workload " + spec.name + " would have more than " +
                                           std::to_string(kInstanceFilesMax) + " files");
  }
  std::set<std::string> secrets = env_secrets_of(spec);
  for (const auto& [name, file] : files) {
    const auto below = files.lower_bound(name + "/");
    if (file.directory().empty() && below != files.end() && below->first.starts_with(name + "/")) {
      return fail(Code::InvalidArgument, "in the files of workload " + spec.name + ", " +
                                             in_quotes(name) + " would be a file and a directory");
    }
    if (file.source == FileSource::Secret) secrets.insert(file.from);
    const TemplateNames* names =
        file.source == FileSource::Template ? names_of(file.from) : nullptr;
    if (names == nullptr) continue;
    if (Status ok = check_template(spec, file.from, *names); !ok) return ok;
    secrets.insert(names->secrets.begin(), names->secrets.end());
  }
  if (secrets.size() <= kTemplateNamesMax) return {};
  return fail(Code::InvalidArgument, "workload " + spec.name + " would name more than " +
                                         std::to_string(kTemplateNamesMax) + " secrets");
}

const TemplateNames* newest_names(const ClusterState& state, const std::string& set_and_file) {
  const Pin pin = newest(state, FileSource::Template, set_and_file);
  return pin.version == 0 ? nullptr : &state.contents.at(pin.sha256).names;
}

std::string what_is_missing(const ClusterState& state, const Pins& pins) {
  for (const Pin& pin : pins) {
    if (pin.version != 0) continue;
    if (pin.source == FileSource::Secret) return "secret " + pin.name;
    const std::string set(set_of(pin.name));
    const SetVersion* version = newest_version(state, set);
    if (version == nullptr) return "set " + set;
    if (pin.name.ends_with('/')) return "file below " + pin.name;
    const bool is_directory = !files_below(*version, pin.name + "/").empty();
    return "file " + pin.name +
           (is_directory ? " (for the directory, write " + pin.name + "/)" : "");
  }
  return "";
}

Reaction reaction_of(const WorkloadSpec& spec) {
  const Reaction written = spec.on_file_change.reaction;
  const bool once = spec.restart.when == RestartWhen::Never;
  return once && written == Reaction::Restart ? Reaction::None : written;
}

Fit fit_of(const Placement& placement, const WorkloadSpec& spec, const Pins& pins) {
  const Pins& had = placement.pins;
  if (same_contents(had, pins)) return Fit::AtOnce;
  const auto missing = [](const Pin& pin) { return pin.version == 0; };
  const bool same_env = std::ranges::all_of(env_secrets_of(spec), [&](const std::string& secret) {
    const Pin* was = find_pin(had, FileSource::Secret, secret);
    return was == nullptr || missing(*was) || *was == *find_pin(pins, FileSource::Secret, secret);
  });
  if (placement.status.phase == Phase::Done)
    return placement.status.failed ? Fit::Replaced : Fit::AtOnce;
  const bool restarts = reaction_of(spec) == Reaction::Restart;
  if (std::any_of(had.begin(), had.end(), missing) && (restarts || same_env)) return Fit::AtOnce;
  if (spec.restart.when == RestartWhen::Never) return Fit::InTurn;
  return restarts || !same_env ? Fit::Replaced : Fit::InTurn;
}

void pin_image_build(ClusterState& state, const Placement& placement) {
  const BoxedOptional<ImageBuild>& build = placement.status.image;
  if (!build || placement.wanted == Wanted::Stop) return;
  const auto record = std::as_const(state).workloads.find(placement.workload);
  if (record == state.workloads.end()) return;
  const ImageBuilds known = image_builds_of(record->second, placement.revision);
  if (known.size() >= kImageBuildsMax ||
      std::ranges::contains(known, build->machine, &ImageBuild::machine))
    return;
  // Under a revision from before 0.13, each node may have its own build, and no way to get another.
  const ImageBuild any{.machine = build->machine, .has_volumes = build->has_volumes};
  state.workloads[placement.workload].image_builds.push_back(
      {placement.revision, std::ranges::contains(known, kOneBuildMark) ? *build : any});
}

void inherit_image_builds(const ClusterState& state, WorkloadRecord& record, std::uint64_t from) {
  if (from == 0 && state.version >= kRelease0_13 && !record.spec.image.empty())
    record.image_builds.push_back({record.revision, kOneBuildMark});
  for (ImageBuild& build : image_builds_of(record, from))
    record.image_builds.push_back({record.revision, std::move(build)});
  const auto past = state.revisions.find(record.spec.name);
  std::erase_if(record.image_builds, [&](const RevisionBuild& one) {
    return one.revision != record.revision &&
           !std::ranges::contains(record.former, one.revision, &FormerSpec::revision) &&
           (past == state.revisions.end() || !past->second.find(one.revision));
  });
}

}  // namespace muster::failover
