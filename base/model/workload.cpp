#include "base/model/workload.h"

#include <algorithm>
#include <array>

#include "base/env_template.h"
#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/model/config_set.h"
#include "base/model/node_condition.h"
#include "base/state_version.h"

namespace muster {
namespace {

bool mentions(const WorkloadSpec& spec, std::string_view text) {
  const auto has_it = [&](const std::string& one) { return one.find(text) != one.npos; };
  const auto value_has_it = [&](const auto& variable) { return has_it(variable.second); };
  return std::ranges::any_of(spec.command, has_it) || std::ranges::any_of(spec.env, value_has_it) ||
         std::ranges::any_of(spec.template_env, value_has_it);
}

}  // namespace

std::string_view label_value(std::string_view name, std::string_view zone,
                             const std::map<std::string, std::string>& labels,
                             const std::string& label) {
  using namespace std::string_view_literals;
  if (label == "node"sv) return name;
  if (label == "zone"sv) return zone;
  const auto found = labels.find(label);
  return found == labels.end() ? ""sv : found->second;
}

bool meets(std::string_view name, std::string_view zone,
           const std::map<std::string, std::string>& labels, const Constraint& constraint) {
  return (label_value(name, zone, labels, constraint.label) == constraint.value) ==
         constraint.equal;
}

std::string FileSpec::directory() const {
  if (source == FileSource::Secret) return "";
  if (from.find('/') == from.npos) return from + "/";
  return from.ends_with('/') ? from : "";
}

NamedPorts further_service_ports(const WorkloadSpec& spec) {
  NamedPorts ports;
  for (std::size_t i = 1; i < spec.named_ports.size(); ++i) {
    const NamedPort& own = spec.named_ports[i];
    const NamedPort* mapped = spec.service ? find_port(spec.service->ports, own.name) : nullptr;
    ports.push_back(mapped != nullptr ? *mapped : own);
  }
  std::sort(ports.begin(), ports.end());
  return ports;
}

bool has_fixed_port(const WorkloadSpec& spec, std::uint16_t port) {
  return port != 0 &&
         (spec.port == port || std::ranges::count(spec.named_ports, port, &NamedPort::port) != 0);
}

bool has_data_volume(const WorkloadSpec& spec) {
  const auto is_written = [](const std::string& volume) { return !volume.ends_with(":ro"); };
  return !spec.host_volumes.empty() || std::ranges::any_of(spec.volumes, is_written);
}

std::string_view to_text(DataKind kind) {
  return kind == DataKind::None ? "none" : kind == DataKind::Local ? "local" : "shared";
}

DataKind data_of(const WorkloadSpec& spec) {
  if (spec.data) return *spec.data;
  if (has_data_volume(spec) || spec.group) return DataKind::Local;
  const bool asks_for_failover =
      spec.exclusive || spec.floating_address || spec.restart.elsewhere == true;
  if (asks_for_failover || spec.job) return DataKind::None;
  if (!spec.unit.empty()) return DataKind::Local;
  const bool runs_program = !spec.command.empty() || !spec.image.empty();
  const bool is_single = !spec.on_every_node && (spec.scale ? spec.scale->max : spec.replicas) <= 1;
  return runs_program && is_single ? DataKind::Local : DataKind::None;
}

bool uses_index(const WorkloadSpec& spec) {
  return (spec.service && spec.service->publish_not_ready) || mentions(spec, "MUSTER_INDEX");
}

std::set<std::string> env_secrets_of(const WorkloadSpec& spec) {
  std::set<std::string> names;
  for (const auto& [variable, secret] : spec.secret_env) names.insert(secret);
  for (const auto& [variable, text] : spec.template_env) names.merge(secrets_in_template(text));
  return names;
}

std::set<std::string> certificate_secrets_of(const WorkloadSpec& spec) {
  std::set<std::string> names;
  if (!spec.service) return names;
  for (const HttpRoute& route : spec.service->routes) {
    if (!route.options.certificate.empty()) names.insert(route.options.certificate);
  }
  return names;
}

std::string_view to_text(KillMode mode) {
  return mode == KillMode::Mixed ? "mixed" : "control-group";
}

const UpdateSpec& update_of(const WorkloadSpec& spec) {
  static const UpdateSpec defaults;
  return spec.update ? *spec.update : defaults;
}

WorkloadSpec as_it_runs(WorkloadSpec spec) {
  spec.replicas = 1;
  spec.labels.clear();
  spec.public_name.clear();
  spec.on_return.reset();
  spec.priority = 0;
  spec.strategy = Strategy::Spread;
  spec.affinity.clear();
  spec.after.clear();
  spec.service.reset();
  spec.external.clear();
  spec.update.reset();
  spec.scale.reset();
  spec.tolerations.clear();
  spec.restart.immediate = Switch::Default;
  spec.restart.elsewhere.reset();
  spec.data.reset();
  // Earlier versions stored these two as unset, and the same file must restart nothing.
  if (spec.stop_grace == kFormerStopGrace) spec.stop_grace.reset();
  if (spec.await_release == false) spec.await_release.reset();
  if (spec.job) spec.job = JobSpec();
  if (spec.group) {
    spec.group->standbys = 1;
    spec.group->prefer.clear();
    spec.group->failback = false;
  }
  return spec;
}

bool runs_the_same(const WorkloadSpec& one, const WorkloadSpec& other) {
  return as_it_runs(one) == as_it_runs(other);
}

std::set<std::string> download_secrets_of(const Artifacts& artifacts,
                                          const std::string& image_pull_secret) {
  std::set<std::string> names;
  if (!image_pull_secret.empty()) names.insert(image_pull_secret);
  for (const Artifact& artifact : artifacts) {
    for (const auto& [header, secret] : artifact.secret_headers) names.insert(secret);
  }
  return names;
}

std::string_view why_not_scalable(const WorkloadSpec& spec) {
  if (spec.on_every_node) return "it runs on every node";
  if (spec.job) return "it is a job";
  if (spec.exclusive) return "it is exclusive";
  if (spec.group) return "group.standbys says how many members it has";
  return has_instances(spec) ? "" : "it runs nothing";
}

std::string_view to_text(WithoutQuorum rule) {
  switch (rule) {
    case WithoutQuorum::Stay: return "stay";
    case WithoutQuorum::Release: return "release";
    case WithoutQuorum::Takeover: return "takeover";
  }
  return "";
}

bool awaits_release(const WorkloadSpec& spec, std::uint32_t version) {
  return spec.await_release.value_or(version >= kRelease0_13 &&
                                     spec.without_quorum != WithoutQuorum::Takeover);
}

bool escapes_fencing(std::string_view program) {
  constexpr auto kPrograms =
      std::to_array<std::string_view>({"docker", "docker-compose", "nerdctl", "podman",
                                       "podman-compose", "podman-remote", "ssh", "systemd-run"});
  return std::ranges::contains(kPrograms, program);
}

bool escapes_pause(std::string_view program) {
  return escapes_fencing(program) || program == "runuser" || program == "su" || program == "sudo";
}

namespace {

std::string_view file_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool runs_others(std::string_view word) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"!",       "{",    "ash",     "bash",   "busybox", "chrt",    "command",
       "dash",    "do",   "else",    "env",    "exec",    "flock",   "if",
       "ionice",  "nice", "nohup",   "setsid", "sh",      "sudo",    "stdbuf",
       "taskset", "then", "timeout", "until",  "while",   "runuser", "su"});
  return std::ranges::count(kWords, file_name(word)) != 0;
}

// Whether this wrapper takes a file or a user before the program that it runs.
bool takes_operand(std::string_view word) {
  return file_name(word) == "flock" || file_name(word) == "runuser" || file_name(word) == "su";
}

// Whether the word is an option, a number or an assignment, after which a program name may still
// follow.
bool is_setting(std::string_view word) {
  return word.front() == '-' || (word.front() >= '0' && word.front() <= '9') ||
         word.find('=') != std::string_view::npos;
}

}  // namespace

std::string program_in(const std::vector<std::string>& command, bool (*wanted)(std::string_view)) {
  if (command.empty()) return "";
  const std::string_view first = file_name(command.front());
  if (wanted(first)) return std::string(first);
  if (!runs_others(first)) return "";
  constexpr std::string_view kSeparators = "\n;&|(`";
  // Operands that may still precede a program name; negative once that name has been seen.
  int operands = 0;
  std::string_view wrapper;
  for (std::string_view rest : command) {
    while (!rest.empty()) {
      const std::string_view word = rest.substr(0, rest.find_first_of(" \t\n;&|()`'\""));
      // As in `bash -o pipefail` and `sudo -u app`.
      if (operands >= 0 && (word == "-o" || (word == "-u" && wrapper == "sudo"))) ++operands;
      if (!word.empty() && operands >= 0 && !is_setting(word)) {
        if (wanted(file_name(word))) return std::string(file_name(word));
        wrapper = file_name(word);
        operands = takes_operand(word) ? 1 : runs_others(word) ? 0 : operands - 1;
      }
      rest.remove_prefix(word.size());
      if (rest.empty()) break;
      if (kSeparators.find(rest.front()) != std::string_view::npos) operands = 0;
      rest.remove_prefix(1);
    }
  }
  return "";
}

Duration max_pause_of(const WorkloadSpec& spec) {
  if (spec.never_pauses || spec.without_quorum == WithoutQuorum::Takeover) return Duration{0};
  if (!program_in(spec.command, escapes_pause).empty()) return Duration{0};
  return spec.max_pause == Duration{0} ? kDefaultMaxPause : spec.max_pause;
}

std::vector<FloatingAddress> floating_addresses(const WorkloadSpec& spec) {
  if (!spec.floating_address) return {};
  std::vector<FloatingAddress> all{*spec.floating_address};
  all.insert(all.end(), spec.more_addresses.begin(), spec.more_addresses.end());
  return all;
}

std::string_view service_of(const WorkloadSpec& spec) {
  if (spec.port == 0 && !spec.auto_port && spec.external.empty()) return {};
  return spec.service && !spec.service->name.empty() ? spec.service->name : spec.name;
}

std::uint16_t service_port(const WorkloadSpec& spec) {
  const bool own = spec.port != 0 || spec.auto_port || spec.external.empty();
  return own ? spec.port : spec.external.front().port;
}

}  // namespace muster
