#include "workloads/spec/yaml_workload.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/io/yaml_reader.h"
#include "workloads/spec/container.h"
#include "workloads/spec/route_validation.h"
#include "workloads/spec/service_validation.h"
#include "workloads/spec/unit_name.h"
#include "workloads/spec/workload_check.h"
#include "workloads/spec/workload_keys.h"
#include "workloads/spec/yaml_artifacts.h"
#include "workloads/spec/yaml_files.h"
#include "workloads/spec/yaml_leases.h"
#include "workloads/spec/yaml_ports.h"
#include "workloads/spec/yaml_probe.h"
#include "workloads/spec/yaml_rules.h"

namespace muster::workloads {
namespace {

constexpr std::uint32_t kCountMax = 1'000'000;
constexpr std::uint32_t kRescheduleMoves = 5;  // without reschedule.max

// What Kubernetes, Compose, Nomad and systemd call what has another name here.
constexpr std::array kForeign{
    ForeignKey{"true", "another tool has read `on` as a truth value: write \"on\": in quotes"},
    ForeignKey{"args", "write the program and its arguments as one list in command"},
    ForeignKey{"entrypoint", "write command"},
    ForeignKey{"exec", "write command"},
    ForeignKey{"ExecStart", "write command, a list"},
    ForeignKey{"environment", "write env"},
    ForeignKey{"Environment", "write env"},
    ForeignKey{"envFrom", "write env, with {secret: NAME} for each secret"},
    ForeignKey{"env_file", "write env"},
    ForeignKey{"template", "write files: {NAME: {template: SET/FILE}}"},
    ForeignKey{"configs", "write files: {NAME: {config: SET/FILE}}"},
    ForeignKey{"volumeMounts", "write files, or volumes for a container"},
    ForeignKey{"secrets", "write files: {NAME: {secret: SECRET}}"},
    ForeignKey{"change_mode", "write onFileChange"},
    ForeignKey{"livenessProbe", "write liveness"},
    ForeignKey{"readinessProbe", "write readiness"},
    ForeignKey{"startupProbe", "write startup"},
    ForeignKey{"healthcheck", "write liveness or readiness"},
    ForeignKey{"check", "write liveness or readiness"},
    ForeignKey{"restartPolicy", "write restart: {policy: ...}"},
    ForeignKey{"restart_policy", "write restart: {policy: ...}"},
    ForeignKey{"Restart", "write restart: {policy: ...}"},
    ForeignKey{"terminationGracePeriodSeconds", "write stopGracePeriod, with a unit: 30s"},
    ForeignKey{"stop_grace_period", "write stopGracePeriod"},
    ForeignKey{"kill_timeout", "write stopGracePeriod"},
    ForeignKey{"stop_signal", "write stopSignal"},
    ForeignKey{"kill_signal", "write stopSignal"},
    ForeignKey{"KillSignal", "write stopSignal"},
    ForeignKey{"KillMode", "write killMode"},
    ForeignKey{"TimeoutStopSec", "write stopGracePeriod, with a unit: 30s"},
    ForeignKey{"working_dir", "write workingDir"},
    ForeignKey{"work_dir", "write workingDir"},
    ForeignKey{"WorkingDirectory", "write workingDir"},
    ForeignKey{"User", "write user"},
    ForeignKey{"runAsUser", "write user"},
    ForeignKey{"securityContext", "write user"},
    ForeignKey{"lifecycle", "write postStart and preStop, each a command"},
    ForeignKey{"restart_attempts", "write restart: {attempts: ...}"},
    ForeignKey{"pids_limit", "write limits: {pids: ...}"},
    ForeignKey{"MemoryMax", "write limits: {memory: ...}"},
    ForeignKey{"CPUQuota", "write limits: {cpu: ...}"},
    ForeignKey{"TasksMax", "write limits: {pids: ...}"},
    ForeignKey{"DynamicUser", "write dynamicUser"},
    ForeignKey{"Delegate", "write delegate"},
    ForeignKey{"count", "write replicas"},
    ForeignKey{"schedule", "write job: {schedule: ...}"},
    ForeignKey{"periodic", "write job: {schedule: ...}"},
    ForeignKey{"OnCalendar", "write job: {schedule: ...}, as in a crontab"},
    ForeignKey{"update_config", "write update"},
    ForeignKey{"scaling", "write scale"},
    ForeignKey{"deploy", "write replicas and resources"},
    ForeignKey{"nodeSelector", "write constraints, such as [\"disk == ssd\"]"},
    ForeignKey{"ingress", "write service: {routes: [{host: ..., path: ...}]}"},
    ForeignKey{"routes", "write service: {routes: [{host: ..., path: ...}]}"},
    ForeignKey{"upstreams", "write uses, a list of services"},
    ForeignKey{"endpoints", "write external, a list of address:port"},
    ForeignKey{"depends_on", "write after"},
    ForeignKey{"disconnect", "write exclusive, or onReturn"},
    ForeignKey{"spread", "instances are spread over zones and nodes unless strategy is binpack"},
    ForeignKey{"distinct_hosts", "write antiAffinity with the workload's own name"},
    ForeignKey{"host_volume", "write hostVolumes, a list of names"},
    ForeignKey{"After", "write after"},
    ForeignKey{"priorityClassName", "write priority, a number"},
    ForeignKey{"virtual_ipaddress", "write floatingAddress: {ip: ..., interface: ...}"},
    ForeignKey{"notify_master", "write onAcquire, a list"},
    ForeignKey{"notify_backup", "write onRelease, a list"},
    ForeignKey{"constraint", "write constraints, such as [\"disk == ssd\"]"},
    ForeignKey{"apiVersion",
               "this is a file for Kubernetes: a workload begins with name and command"},
    ForeignKey{"kind",
               "the only kind is Check; if this is a file for Kubernetes: a workload begins with "
               "name and command; for a ConfigMap there is `muster config put`, for a Secret "
               "`muster secret put`"},
    ForeignKey{"httpGet", "write kind: Check beside it, or put it below readiness"},
    ForeignKey{"tcpSocket", "write kind: Check beside it, or put it below readiness"},
    ForeignKey{"metadata", "write name and labels"},
    ForeignKey{"spec", "write what is in it without it"},
    ForeignKey{"services", "this is a file for Compose: write one document for each service"},
};
constexpr std::array kForeignResources{
    ForeignKey{"requests", "write cpu and memory without it"},
    ForeignKey{"limits", "write limits beside resources, which are reserved"},
    ForeignKey{"reservations", "write cpu and memory without it"},
    ForeignKey{"cpus", "write cpu"},
    ForeignKey{"mem", "write memory"},
    ForeignKey{"mem_limit", "write limits: {memory: ...}"},
};
constexpr std::array kForeignLimits{
    ForeignKey{"cpus", "write cpu"},
    ForeignKey{"mem", "write memory"},
    ForeignKey{"tasks", "write pids"},
    ForeignKey{"ephemeral-storage", "no limit of space on disks is kept"},
};
constexpr std::array kForeignRestart{
    ForeignKey{"condition", "write policy"},
    ForeignKey{"delay", "write initialDelay"},
    ForeignKey{"max_attempts", "write attempts"},
    ForeignKey{"window", "write interval"},
};
constexpr std::array kForeignService{
    ForeignKey{"targetPort", "write port beside service; service.port is that of its address"},
    ForeignKey{"clusterIP", "write address: auto"},
    ForeignKey{"type", "write address: auto for clients within the cluster, routes for others"},
    ForeignKey{"sessionAffinity", "write sticky: cookie, or balance: ip-hash"},
    ForeignKey{"nodePort", "write listen"},
    ForeignKey{"selector", "give several workloads the same service.name"},
    ForeignKey{"tags", "an endpoint's one tag is the name of its workload"},
    ForeignKey{"check", "write readiness beside service"},
};
constexpr std::array kForeignRoute{
    ForeignKey{"redirect", "write redirectToHttps: true"},
    ForeignKey{"stripPrefix", "write rewrite: /"},
    ForeignKey{"headers", "write requestHeaders or responseHeaders"},
    ForeignKey{"sourceRange", "write allow, a list of networks"},
};
constexpr std::array kForeignProbe{
    ForeignKey{"http", "write httpGet"},
    ForeignKey{"tcp", "write tcpSocket"},
    ForeignKey{"heartbeat", "only a check has it: write kind: Check"},
    ForeignKey{"test", "write exec: {command: [...]}"},
    ForeignKey{"interval", "write periodSeconds, a number"},
    ForeignKey{"timeout", "write timeoutSeconds, a number"},
    ForeignKey{"retries", "write failureThreshold"},
    ForeignKey{"start_period", "write initialDelaySeconds, a number"},
    ForeignKey{"terminationGracePeriodSeconds",
               "no instance ends because it is not ready: remove it"},
};

void read_texts(const YamlNode& from, std::size_t max, std::map<std::string, std::string>& out) {
  for (const auto& [name, value] : from.entries(max)) value.read(out[name]);
}

void read_copies(const YamlNode& document, std::uint32_t& out, bool& on_every_node) {
  const YamlNode replicas = document.key("replicas");
  const YamlNode on = document.key("on");
  replicas.read_number<std::uint32_t>(out, 0, kReplicasMax);
  std::string where;
  if (!on.read(where)) return;
  if (where != "every node") on.wrong("expected \"every node\", found " + in_quotes(where));
  if (replicas.present()) {
    on.wrong(
        "contradicts replicas: a workload runs on every node or as a number of instances, remove "
        "one");
  }
  on_every_node = true;
}

// Kubernetes, Compose and systemd: Always, OnFailure, unless-stopped, no. Who stops a workload here
// takes it away, so that "unless stopped" is always.
std::optional<RestartWhen> policy_of(const std::string& text) {
  const std::string word = lower_case(text);
  if (word == "always" || word == "unless-stopped") return RestartWhen::Always;
  if (word == "on-failure" || word == "onfailure") return RestartWhen::OnFailure;
  if (word == "never" || word == "no") return RestartWhen::Never;
  return std::nullopt;
}

void read_policy(const YamlNode& from, RestartWhen& out) {
  std::string when;
  if (!from.read(when)) return;
  const std::optional<RestartWhen> known = policy_of(when);
  if (known) out = *known;
  if (!known) from.wrong("expected always, on-failure or never, found " + in_quotes(when));
}

// What workloads/spec/workload_keys.h asks for, read from one mapping.
class YamlKeys {
 public:
  explicit YamlKeys(YamlNode from) : from_(std::move(from)) {}

  void name(const char* key, std::string& out) {
    const YamlNode at = from_.key(key);
    if (!at.present()) at.wrong("is missing: every workload has one");
    at.read(out);
  }
  void text(const char* key, std::string& out) { from_.key(key).read(out); }
  // In which capital letters say nothing.
  void word(const char* key, std::string& out) {
    if (from_.key(key).read(out)) out = lower_case(out);
  }
  void port(const char* key, std::uint16_t& out) { read_port(from_.key(key), out); }
  void own_ports(const char* key, std::uint16_t& main, bool& automatic, NamedPorts& named) {
    read_own_ports(from_.key(key), main, automatic, named);
  }
  void port_numbers(const char* key, NamedPorts& out) { read_port_numbers(from_.key(key), out); }
  void headers(const char* key, std::map<std::string, std::string>& out) {
    for (const auto& [name, value] : from_.key(key).entries(kHeadersMax)) {
      if (std::string& text = out[name]; !value.is_blank()) value.read(text);
    }
  }
  void networks(const char* key, std::vector<std::string>& out) {
    const YamlNode at = from_.key(key);
    for (const YamlNode& item : at.items(kAllowedNetworksMax, "a list of networks"))
      item.read(out.emplace_back());
    if (at.present() && out.empty()) at.wrong("is empty: list the networks, or remove the key");
  }
  void automatic(const char* key, bool& out) {
    const YamlNode at = from_.key(key);
    std::string written;
    if (!at.read(written)) return;
    out = lower_case(written) == "auto";
    if (!out && lower_case(written) != "none")
      at.wrong("expected auto or none, found " + in_quotes(written));
  }
  void weight(const char* key, std::uint32_t& out) {
    from_.key(key).read_number(out, 1U, kWeightMax);
  }
  void addresses(const char* key, std::vector<Address>& out) {
    for (const YamlNode& item : from_.key(key).items(kExternalMax, "a list of address:port")) {
      item.read_address(out.emplace_back());
    }
  }
  void routes(const char* key, std::vector<HttpRoute>& out) {
    for (const YamlNode& item : from_.key(key).items(kHttpRoutesMax, "a list of {host, path}")) {
      auto& [host, path, options] = out.emplace_back();
      item.foreign(kForeignRoute);
      YamlKeys in(item);
      in.word("host", host);
      in.text("path", path);
      route_option_keys(options, in);
      if (options.rewrite.size() > 2 && options.rewrite.ends_with('/')) options.rewrite.pop_back();
      if (host == "*") host.clear();
      if (path.size() > 2 && path.ends_with('/')) path.pop_back();
    }
  }
  void optional_count(const char* key, std::uint32_t& out) {
    from_.key(key).read_number<std::uint32_t>(out, 1, kCountMax);
  }
  void count(const char* key, std::uint32_t& out) { optional_count(key, out); }
  void optional_number(const char* key, std::uint32_t& out) {
    from_.key(key).read_number<std::uint32_t>(out, 0, kCountMax);
  }
  // One of the enumerators up to `last`; Nomad writes them with underscores.
  template <class Enum>
  void choice(const char* key, Enum& out, Enum last) {
    const YamlNode at = from_.key(key);
    std::string written;
    if (!at.read(written)) return;
    std::string word = lower_case(written);
    std::replace(word.begin(), word.end(), '_', '-');
    std::string all;
    for (int i = 0; i <= static_cast<int>(last); ++i) {
      out = static_cast<Enum>(i);
      if (to_text(out) == word) return;
      all += (i == 0 ? "" : out == last ? " or " : ", ") + std::string(to_text(out));
    }
    at.wrong("expected " + all + ", found " + in_quotes(written));
  }
  template <class Enum>
  void choice(const char* key, std::optional<Enum>& out, Enum last) {
    if (from_.key(key).present()) choice(key, out.emplace(), last);
  }
  void flag(const char* key, bool& out) { from_.key(key).read(out); }
  void duration(const char* key, Duration& out) { from_.key(key).read_duration(out); }
  void duration(const char* key, std::optional<Duration>& out) {
    if (Duration written{}; from_.key(key).read_duration(written)) out = written;
  }
  void optional_duration(const char* key, Duration& out) { duration(key, out); }
  void pause(const char* key, Duration& out, bool& never) {
    read_max_pause(from_.key(key), out, never);
  }
  void floating(const char* key, std::optional<FloatingAddress>& first,
                std::vector<FloatingAddress>& more) {
    read_floating_addresses(from_.key(key), first, more);
  }
  void grace(const char* key, Duration& out) {
    const YamlNode at = from_.key(key);
    if (at.read_seconds(out) && out == Duration::zero()) at.wrong("is 0: write 1 or more");
  }
  void cpu(const char* key, std::uint32_t& out) { from_.key(key).read_cpu(out); }
  void size(const char* key, std::uint64_t& out) { from_.key(key).read_size(out); }
  void policy(const char* key, RestartWhen& out) { read_policy(from_.key(key), out); }
  void command(const char* key, std::vector<std::string>& out) {
    read_command(from_.key(key), out);
  }
  void optional_command(const char* key, std::vector<std::string>& out) {
    if (from_.key(key).present()) read_command(from_.key(key), out);
  }
  void texts(const char* key, std::vector<std::string>& out) {
    read_items(from_.key(key), "a list of texts", out);
  }
  void variables(const char* key, std::map<std::string, std::string>& out,
                 std::map<std::string, std::string>& secrets,
                 std::map<std::string, std::string>& templates) {
    read_env(from_.key(key), out, secrets, &templates);
  }
  void secret(const char* key, std::string& out) { read_secret_name(from_.key(key), out); }
  void signal(const char* key, std::string& out) { read_signal(from_.key(key), out); }
  void files(const char* key, std::map<std::string, FileSpec>& out) {
    read_files(from_.key(key), out);
  }
  void artifacts(const char* key, Artifacts& out) { read_artifacts(from_.key(key), out); }
  void reaction(const char* key, OnFileChange& out) { read_reaction(from_.key(key), out); }
  void number(const char* key, std::uint32_t& out) { optional_number(key, out); }
  void number(const char* key, std::optional<std::uint32_t>& out) {
    if (std::uint32_t written = 0; from_.key(key).read_number<std::uint32_t>(written, 0, kCountMax))
      out = written;
  }
  void explicit_flag(const char* key, bool& out) { flag(key, out); }
  void flag(const char* key, std::optional<bool>& out) {
    if (bool written = false; from_.key(key).read(written)) out = written;
  }
  // A file that sets the delay means every restart, unless it says otherwise.
  void immediate(const char* key, Switch& out, Duration delay) {
    bool wanted = !from_.key("initialDelay").present();
    flag(key, wanted);
    if (wanted != (delay == kDefaultRestartDelay)) out = wanted ? Switch::On : Switch::Off;
  }
  void threshold(const char* key, Threshold& out) { read_threshold(from_.key(key), out); }
  void portion(const char* key, Portion& out) { read_portion(from_.key(key), out); }
  void portion(const char* key, std::optional<Portion>& out) {
    if (from_.key(key).present()) portion(key, out.emplace());
  }
  void gates(const char* key, std::vector<Gate>& out) { read_gates(from_.key(key), out); }
  void targets(const char* key, std::vector<ScaleTarget>& out) {
    read_targets(from_.key(key), out);
  }
  void zone(const char* key, std::string& out) { read_zone(from_.key(key), out); }
  void tolerations(const char* key, std::vector<Toleration>& out) {
    read_tolerations(from_.key(key), out);
  }
  void labels(const char* key, std::map<std::string, std::string>& out) {
    read_texts(from_.key(key), kLabelsMax, out);
  }
  void constraints(const char* key, std::vector<Constraint>& out) {
    read_constraints(from_.key(key), out);
  }
  void optional_constraints(const char* key, std::vector<Constraint>& out) {
    constraints(key, out);
  }

  void replica_count(std::uint32_t& replicas, bool& on_every_node) {
    read_copies(from_, replicas, on_every_node);
  }
  template <class Optional, class Members>
  void part(const char* key, Optional& out, Members members) {
    YamlKeys in(from_.key(key));
    if (in.from_.present()) members(out.emplace(), in);
  }
  void resources(const char* key, Resources& out) {
    const YamlNode at = from_.key(key);
    at.foreign(kForeignResources);
    YamlKeys in(at);
    resource_keys(out, in);
  }
  void limits(const char* key, Limits& out) {
    const YamlNode at = from_.key(key);
    at.foreign(kForeignLimits);
    YamlKeys in(at);
    limit_keys(out, in);
  }
  void restart(const char* key, RestartSpec& out) {
    const YamlNode at = from_.key(key);
    if (at.is_text()) return read_policy(at, out.when);  // restart: always
    YamlKeys in(at);
    at.foreign(kForeignRestart);
    restart_keys(out, in);
  }
  void fatal_probe(const char* key, BoxedOptional<ProbeSpec>& out) {
    probe(key, out);
    ProbeSpec unused;  // its keys are known also where the rest is wrong
    YamlKeys in(from_.key(key));
    if (in.from_.present()) fatal_probe_keys(out ? *out : unused, in);
  }
  void probe(const char* key, BoxedOptional<ProbeSpec>& out) {
    const YamlNode at = from_.key(key);
    if (!at.present()) return;
    at.foreign(kForeignProbe);
    ProbeSpec spec;
    if (read_probe(at, ProbeOwner::Workload, spec)) out = std::move(spec);
  }

 private:
  YamlNode from_;
};

void read_reschedule(const YamlNode& from, RestartSpec& out) {
  if (!from.present()) return;
  if (out.attempts != 0 || out.interval != Duration{0} || out.moves != 0) {
    from.wrong("says what restart.attempts, .interval and .moves say: remove one of the two");
  }
  if (!from.key("after").present()) from.wrong("has no after: write after how many restarts");
  out.moves = kRescheduleMoves;
  YamlKeys keys(from);
  reschedule_keys(out, keys);
}

// By a probe of its own port.
bool speaks_grpc(const WorkloadSpec& spec) {
  const auto does = [&](const BoxedOptional<ProbeSpec>& probe) {
    return probe && probe->kind == ProbeKind::Grpc &&
           (probe->port == 0 || probe->port == spec.port);
  };
  return does(spec.startup) || does(spec.liveness) || does(spec.readiness);
}

}  // namespace

void read_constraints(const YamlNode& from, std::vector<Constraint>& out) {
  for (const YamlNode& item :
       from.items(kConstraintsMax, "a list of constraints, such as [\"zone == a\"]")) {
    std::string text;
    if (!item.read(text)) continue;
    if (auto constraint = parse_constraint(text)) {
      out.push_back(std::move(*constraint));
    } else {
      item.wrong(constraint.error().text);
    }
  }
}

WorkloadSpec read_workload(const YamlNode& document) {
  WorkloadSpec spec;
  document.foreign(kForeign);
  document.key("service").foreign(kForeignService);
  add_foreign_key_hints(document);
  YamlKeys keys(document);
  workload_keys(spec, keys);
  complete_job(document, spec);
  spec.unit = with_service_suffix(std::move(spec.unit));
  read_reschedule(document.key("reschedule"), spec.restart);
  if (spec.group && !document.key("replicas").present()) spec.replicas = spec.group->standbys + 1;
  if (spec.port == 0 && !spec.auto_port) spec.port = first_port(spec.ports);
  if (spec.service && !document.key("service").key("protocol").present() && speaks_grpc(spec)) {
    spec.service->protocol = HttpVersion::Http2;
  }
  if (spec.driver == "podman" && document.has("killMode") && spec.kill_mode != KillMode::Mixed)
    document.key("killMode").wrong("only the first process of a container gets the stop signal");
  if (runs_nothing(spec) && !document.key("replicas").present()) spec.replicas = 0;
  const bool names_program = document.key("command").present() || !spec.unit.empty() ||
                             !spec.image.empty() || document.key("external").present();
  const bool is_probed = document.key("readiness").present() || document.key("liveness").present();
  if (!names_program && is_probed && !document.key("driver").present()) spec.driver = kNoDriver;
  const bool runs = names_program || spec.driver == "podman" || spec.driver == kNoDriver;
  if (!runs) read_command(document.key("command"), spec.command);  // says that it is missing
  return spec;
}

}  // namespace muster::workloads
