#include "agent/core/master/command_preparation.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/model/floating_ip.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "base/wire/spec_size.h"
#include "configuration/template_scan.h"
#include "workloads/spec/check_rules.h"
#include "workloads/spec/registration_rules.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {

namespace {

// Refuses a template that a ready instance uses, if it needs a missing key or secret. Otherwise the
// rollout would stop an instance for a replacement that cannot start.
Status check_needs(const ClusterState& state, const std::string& file,
                   const configuration::Scan& scan) {
  const auto missing = std::find_if(scan.needed.begin(), scan.needed.end(), [&](const auto& one) {
    const std::string name(one.argument);
    return one.keyword == "key" ? !state.kv.contains(name) : !state.secrets.contains(name);
  });
  if (missing == scan.needed.end() || !scan.names.flaw.empty()) return {};
  for (const auto& [id, placement] : state.placements) {
    if (placement.status.phase != Phase::Ready ||
        !find_pin(placement.pins, FileSource::Template, file))
      continue;
    return fail(Code::Conflict, "workload " + placement.workload + " runs with " + file +
                                    ", and there is no " + std::string(missing->keyword) + " " +
                                    std::string(missing->argument) + ": put that first");
  }
  return {};
}

// A put replaces the whole set, which surprises those who name only the file that has changed.
Status check_files_kept(const ClusterState& state, const PutConfig& put) {
  constexpr std::size_t kNamedMax = 10;
  const auto set = state.sets.find(put.name);
  if (set == state.sets.end() || put.name == kAlertsSet) return {};  // that is one file
  if (put.expected && *put.expected != set->second.versions.back().version)
    return {};  // fails anyway
  std::set<std::string_view> given;
  for (const PutFile& file : put.files) given.insert(file.name);
  std::string names;
  std::size_t missing = 0;
  for (const auto& [name, sha256] : set->second.versions.back().files) {
    if (!given.contains(name) && ++missing <= kNamedMax) names += (missing == 1 ? "" : ", ") + name;
  }
  if (missing == 0) return {};
  if (missing > kNamedMax) names += " and " + std::to_string(missing - kNamedMax) + " more";
  return fail(Code::Conflict, "the config set " + put.name + " would lose " + names +
                                  ": put all of its files, or confirm that with --prune (?prune)");
}

Status place_recurring_silence(SilenceRecord& silence, const alerting::AlertingConfig& config,
                               WallTime now) {
  const auto interval = config.time_intervals.find(silence.during);
  if (interval == config.time_intervals.end()) {
    return fail(Code::NotFound, "the alerting configuration has no time interval called " +
                                    in_quotes(silence.during));
  }
  const std::optional<TimeSpan> next = alerting::next_occurrence(interval->second, now);
  if (!next) return fail(Code::Conflict, "that time interval does not occur within 400 days");
  silence.starts = next->from;
  silence.ends = next->until;
  silence.is_downtime = true;
  return {};
}

Status check_intervals_kept(const ClusterState& state, const alerting::AlertingConfig& config) {
  for (const auto& [id, silence] : state.silences) {
    if (silence.during.empty() || config.time_intervals.contains(silence.during)) continue;
    return fail(Code::Conflict, "planned downtime recurs in the time interval " +
                                    in_quotes(silence.during) +
                                    ": keep that, or run `muster silence end " + id + "`");
  }
  return {};
}

Status check_check_spec(const CheckSpec& spec) {
  if (encoded_size(spec).stored_bytes() > kCheckSpecBytesMax)
    return fail(Code::InvalidArgument, "a check has at most " + size_text(kCheckSpecBytesMax));
  const std::vector<Problem> wrong = workloads::problems(spec);
  return wrong.empty() ? Status() : tl::unexpected(to_error(wrong.front()));
}

// Agents validate their input, but another client of the agents' protocol may not have.
Status check_check_command(const CommandBody& body) {
  const auto* erase = get_if<DeleteCheck>(&body);
  if (const std::size_t at = erase != nullptr ? erase->name.find('@') : std::string::npos;
      at != std::string::npos) {
    return fail(Code::Conflict, "check " + in_quotes(erase->name) +
                                    " probes an external endpoint: change workload " +
                                    in_quotes(erase->name.substr(0, at)) + " instead");
  }
  if (const auto* put = get_if<PutCheck>(&body)) return check_check_spec(put->spec);
  const auto* registration = get_if<RegisterService>(&body);
  if (registration == nullptr) return {};
  for (const CheckSpec& spec : registration->checks) {
    if (Status ok = check_check_spec(spec); !ok) return ok;
  }
  const std::vector<Problem> wrong = workloads::problems(registration->service);
  return wrong.empty() ? Status() : tl::unexpected(to_error(wrong.front()));
}

void drop_newer_values_of(WorkloadSpec& spec, std::uint32_t version) {
  if (version >= kRelease0_13) return;
  if (spec.await_release == false) spec.await_release.reset();
  if (spec.job && spec.job->retries == kFormerRetries) spec.job->retries.reset();
  if (spec.stop_grace == kFormerStopGrace) spec.stop_grace.reset();
  if (spec.update && spec.update->on_failure == OnFailure::Revert) spec.update->on_failure.reset();
}

}  // namespace

void drop_newer_values(CommandBody& body, std::uint32_t version) {
  if (auto* put = get_if<PutWorkload>(&body)) drop_newer_values_of(put->spec, version);
  if (auto* manifest = get_if<ApplyManifest>(&body)) {
    for (PutWorkload& put : manifest->workloads) drop_newer_values_of(put.spec, version);
  }
}

PutConfig alerts_as_set(const ClusterState& state, const std::string& text) {
  const auto& sets = state.sets;
  const auto set = sets.find(kAlertsSet);
  const bool known = set != sets.end();
  return {std::string(kAlertsSet),
          {{known ? set->second.versions.back().files.begin()->first : "alerts.yaml", text}}};
}

Status CommandPreparation::prepare(Command& command, const CommonVersion& common,
                                   WallTime now) const {
  const auto* workload = get_if<PutWorkload>(&command.body);
  if (Status ok = workload != nullptr ? check_workload(workload->spec) : Status(); !ok) return ok;
  if (Status ok = check_check_command(command.body); !ok) return ok;
  const auto* check = get_if<PutCheck>(&command.body);
  if (Status ok = check != nullptr ? check_can_run(check->spec) : Status(); !ok) return ok;
  const auto* manifest = get_if<ApplyManifest>(&command.body);
  if (Status ok = manifest != nullptr ? check_manifest(*manifest) : Status(); !ok) return ok;
  const auto* revoke = get_if<RevokeNode>(&command.body);
  if (revoke != nullptr && context_.electorate.contains(revoke->node)) {
    return fail(Code::Conflict,
                revoke->node + " is a master, and needs its certificate: `muster masters remove " +
                    revoke->node + "` first");
  }
  // The coordinator sets the command's time and version, so that its clock alone decides what has
  // expired, and all masters interpret the command alike.
  const WallTime asked_at = std::exchange(command.at, now);
  if (auto* put = get_if<PutToken>(&command.body)) {
    // The agent computed the expiry by its own clock. Convert it to the coordinator's clock.
    const bool ends = put->token.expires != WallTime{} && asked_at != WallTime{};
    if (ends) put->token.expires += now - asked_at;
  }
  if (Status ok = check_readable(command.body, common); !ok) return ok;
  // An older master would drop these fields, and its state would then differ.
  drop_newer_values(command.body, common.version);
  if (Status ok = prepare_configuration(command); !ok) return ok;
  if (Status ok = prepare_alerts(command); !ok) return ok;
  command.version = common.version;
  return {};
}

// Agents validate their input, but another client of the agents' protocol may not have.
Status CommandPreparation::check_workload(const WorkloadSpec& spec) const {
  const std::vector<Problem> wrong = workloads::problems(spec);
  if (!wrong.empty()) return tl::unexpected(to_error(wrong.front()));
  if (Status ok = check_lease(spec); !ok) return ok;
  return spec.job ? check_zone("job.timeZone", spec.job->time_zone) : Status();
}

Status CommandPreparation::check_can_run(const CheckSpec& spec) const {
  return check_zone("heartbeat.timeZone", options_of(spec.probe).time_zone);
}

Status CommandPreparation::check_zone(const std::string& key, const std::string& name) const {
  const Zones& zones = context_.options.coordinator.zones;
  if (name.empty() || !zones) return {};
  const auto zone = zones(name);
  return zone ? Status() : fail(Code::InvalidArgument, key + ": " + zone.error().text);
}

Status CommandPreparation::check_manifest(const ApplyManifest& manifest) const {
  std::vector<Status> verdicts;
  verdicts.reserve(manifest.size());
  for (const PutWorkload& put : manifest.workloads) verdicts.push_back(check_workload(put.spec));
  for (const RegisterService& one : manifest.services) verdicts.push_back(check_check_command(one));
  for (const PutCheck& put : manifest.checks)
    verdicts.push_back(
        check_check_spec(put.spec).and_then([&] { return check_can_run(put.spec); }));
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (!verdicts[i]) return tl::unexpected(manifest.located(i, verdicts[i].error()));
  }
  return {};
}

Status CommandPreparation::check_lease(const WorkloadSpec& spec) const {
  const std::optional<IpAddress>& ip = context_.options.own_address;
  if (ip && floating_ips(spec).contains(*ip)) {
    return fail(Code::Conflict, "floatingAddress: " + ip->text() +
                                    " is the address of the coordinator: take another");
  }
  const Duration lease = lease_of(spec);
  if (lease == Duration{0} || lease >= context_.options.lease_min) return {};
  return fail(Code::InvalidArgument,
              "lease: " + duration_text(lease) + " is shorter than the " +
                  duration_text(context_.options.lease_min) +
                  " that this cluster's membership needs to notice a death, so that a healthy "
                  "instance would be ended: write that or more");
}

Status CommandPreparation::prepare_configuration(Command& command) const {
  if (const auto* alerts = get_if<PutAlertingConfig>(&command.body);
      alerts && !alerts->text.empty()) {
    command.body = alerts_as_set(context_.state, alerts->text);
  }
  if (auto* set = get_if<PutConfig>(&command.body)) {
    const bool keeps_modes = !is_builtin_set(set->name);
    for (PutFile& file : set->files) {
      if (!keeps_modes || file.mode == kDefaultFileMode) file.mode = 0;
    }
    return prepare_set(*set);
  }
  if (auto* secret = get_if<PutSecret>(&command.body)) {
    command.asked = 0;  // this digest would allow guessing the secret's value
    Status ok = prepare_secret(secret->name, secret->value, secret->equals);
    for (SecretValue& one : secret->more) {
      if (ok) ok = prepare_secret(one.name, one.value, one.equals);
    }
    return ok;
  }
  auto* authority = get_if<PutAuthority>(&command.body);
  return authority != nullptr ? vault().encrypt(authority->authority) : Status();
}

Status CommandPreparation::prepare_set(PutConfig& put) const {
  put.shown.clear();
  put.secrets.clear();
  if (!put.canary.empty() && put.name != kAgentsSet) {
    return fail(
        Code::InvalidArgument,
        "only the config set agents has a canary: others are rolled out one instance at a time");
  }
  const bool keeps_files = std::exchange(put.keeps_files, false);
  if (put.like) put.files.clear();
  if (put.like) return {};
  if (Status ok = check_files(put.files); !ok) return ok;
  if (Status ok = keeps_files ? check_files_kept(context_.state, put) : Status(); !ok) return ok;
  if (is_builtin_set(put.name) && !are_small(put.files)) {
    return fail(Code::InvalidArgument, "the config set " + put.name +
                                           " has at most 1 MiB, and a file in it at most 512 KiB");
  }
  std::map<std::string, std::string> texts;
  for (PutFile& file : put.files) {
    configuration::Scan scan = configuration::scan_template(file.bytes);
    if (Status ok = check_needs(context_.state, put.name + "/" + file.name, scan); !ok) return ok;
    file.sha256 = context_.options.sha256(file.bytes);
    file.names = std::move(scan.names);
    if (put.name == kAgentsSet) texts[file.name] = file.bytes;
  }
  if (put.name == kAgentsSet && context_.options.coordinator.read_layers) {
    return context_.options.coordinator.read_layers(texts).map([](const auto& /*layers*/) {});
  }
  if (put.name != kAlertsSet) return {};
  if (put.files.size() != 1)
    return fail(Code::InvalidArgument, "the config set alerts is one file");
  if (!context_.options.read_config)
    return fail(Code::Internal, "this master cannot read an alerting configuration");
  return context_.options
      .read_config(put.files.front().bytes, alerting::read_options_for(context_.state))
      .and_then([&](const auto& config) {
        put.shown = config->shown;
        put.secrets = config->secrets;
        return check_intervals_kept(context_.state, *config);
      });
}

Status CommandPreparation::prepare_secret(const std::string& name, EncryptedValue& value,
                                          std::uint64_t& equals) const {
  const Blob clear = value.bytes;
  if (!clear || clear->empty() || clear->size() > kSecretBytesMax) {
    return fail(Code::InvalidArgument, "a secret has 1 byte to 512 KiB");
  }
  if (!context_.options.coordinator.sends_secrets)
    return tl::unexpected(plain_cluster_secret_error());
  if (!context_.lacks_keys.empty()) {
    return fail(Code::Unavailable, context_.lacks_keys + ": nothing was changed");
  }
  equals = 0;
  const auto& secrets = context_.state.secrets;
  if (const auto known = secrets.find(name); known != secrets.end()) {
    const SecretVersion& newest = known->second.versions.back();
    if (same_bytes(vault().secret(name, newest).value_or(nullptr), clear)) equals = newest.version;
  }
  return vault().encrypt("secret " + name, clear).map([&](EncryptedValue sealed) {
    value = std::move(sealed);
  });
}

Status CommandPreparation::prepare_alerts(Command& command) const {
  if (auto* posted = get_if<PostAlerts>(&command.body)) {
    const auto lasts = std::chrono::ceil<WallTime::duration>(context_.alerting.resolve_timeout);
    for (AlertRecord& alert : posted->alerts) {
      if (alert.ends_at != WallTime{}) continue;
      alert.ends_at = command.at + lasts;
      if (alert.starts_at > alert.ends_at)
        alert.starts_at = command.at;  // the sender's clock is ahead
    }
  }
  if (auto* silence = get_if<PutSilence>(&command.body)) {
    if (!silence->silence.during.empty())
      return place_recurring_silence(silence->silence, context_.alerting, command.at);
    std::uint64_t cost = 0;
    for (const Matcher& matcher : silence->silence.matchers) cost += alerting::cost_of(matcher);
    if (cost > alerting::kSilenceCostMax) {
      return fail(Code::InvalidArgument,
                  "its regular expressions are too costly to try on every alert: use smaller "
                  "counts in {}, and fewer Unicode classes");
    }
  }
  return {};
}

}  // namespace muster::agent
