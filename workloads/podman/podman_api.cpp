#include "workloads/podman/podman_api.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/percent.h"
#include "base/problem.h"
#include "base/text.h"
#include "workloads/spec/container.h"

namespace muster::workloads {
namespace {

using nlohmann::json;

constexpr const char* kAgent = "muster.agent";
constexpr const char* kCluster = "muster.cluster";
constexpr const char* kWorkload = "muster.workload";
constexpr const char* kInstance = "muster.instance";
constexpr const char* kToken = "muster.token";
constexpr std::uint64_t kPeriodMicros = 100'000;  // the kernel's default CPU quota period
constexpr std::size_t kErrorBytesMax = 400;
constexpr std::size_t kTailBytes = 4096;
constexpr std::size_t kHeadBytes = 8;
// A log size that is never reached. When a log reaches log_size_max of containers.conf, conmon
// replaces the pipe with a file. Only an explicit size overrides that setting.
constexpr std::int64_t kEndlessBytes = std::int64_t{1} << 62;
constexpr int kSignalled = 128;
constexpr int kSignalMax = 64;
// Errors that mean that a resource is exhausted for now, or is held by a process that may soon
// exit.
constexpr std::array kTransientStartErrors{
    "address already in use", "port is already allocated",        "no space left on device",
    "cannot allocate memory", "resource temporarily unavailable", "too many open files"};

// The JSON is untrusted: a value that is missing or has the wrong type reads as empty.
const json& at(const json& from, const char* key) {
  static const json nothing;
  const auto found = from.is_object() ? from.find(key) : from.end();
  return from.is_object() && found != from.end() ? *found : nothing;
}
std::string text(const json& from, const char* key) {
  const json& value = at(from, key);
  if (value.is_number_integer()) return std::to_string(value.get<std::int64_t>());
  return value.is_string() ? value.get<std::string>() : std::string();
}
std::int64_t number(const json& from, const char* key) {
  const json& value = at(from, key);
  return value.is_number_integer() ? value.get<std::int64_t>() : 0;
}
int small(const json& from, const char* key) {
  return static_cast<int>(std::clamp<std::int64_t>(number(from, key), -1, 1 << 16));
}
bool flag(const json& from, const char* key) { return at(from, key) == true; }

InstanceId instance_in(const std::string& value) {
  const bool digits = !value.empty() && value.size() < 20 &&
                      value.find_first_not_of("0123456789") == std::string::npos;
  return digits ? std::stoull(value) : 0;
}

InstanceId instance_of(const json& labels) { return instance_in(text(labels, kInstance)); }

json limits_of(const Limits& limits, bool has_cgroup_v2) {
  json out = json::object();
  if (limits.memory_bytes != 0) {
    // "swap" is memory and swap together; podman would make it twice the limit.
    out["memory"] = {{"limit", limits.memory_bytes}, {"swap", limits.memory_bytes}};
    if (has_cgroup_v2) out["unified"] = {{"memory.oom.group", "1"}};
  }
  if (limits.cpu_millis != 0) {
    out["cpu"] = {{"period", kPeriodMicros}, {"quota", limits.cpu_millis * kPeriodMicros / 1000}};
  }
  if (limits.pids != 0) out["pids"] = {{"limit", limits.pids}};
  return out;
}

json ports_of(const WorkloadSpec& spec) {
  json out = json::array();
  for (const PublishedPort& port : published_ports(spec)) {
    out.push_back({{"host_ip", port.address},
                   {"host_port", port.node},
                   {"container_port", port.container},
                   {"protocol", port.udp ? "udp" : "tcp"}});
  }
  return out;
}

// The directory with the instance's files is mounted with `exec`, because the files may be scripts
// and /run may be mounted noexec.
json mounts_of(const WorkloadSpec& spec, const std::map<std::string, std::string>& env) {
  const auto files = env.find("MUSTER_FILES");
  json out = json::array();
  for (const std::string& text : spec.volumes) {
    const auto volume = parse_volume(text);
    if (!volume) continue;
    json options = volume->options;
    options.push_back("rbind");
    options.push_back("rslave");  // later mounts of the node appear in the container
    if (files != env.end() && files->second == volume->source) options.push_back("exec");
    out.push_back({{"type", "bind"},
                   {"source", volume->source},
                   {"destination", volume->target},
                   {"options", std::move(options)}});
  }
  return out;
}

// Each attempt has new random ids, which would make the same error look different.
std::string without_ids(std::string_view text) {
  constexpr std::size_t kIdLength = 32;
  std::string out;
  std::size_t run = 0;
  for (const char c : text) {
    const bool hex = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    if (!hex && run >= kIdLength) out.replace(out.size() - run, run, "ID");
    run = hex ? run + 1 : 0;
    out += c;
  }
  if (run >= kIdLength) out.replace(out.size() - run, run, "ID");
  return out;
}

std::string sanitized_message(std::string_view message) {
  std::string line = without_ids(message);
  std::replace_if(
      line.begin(), line.end(), [](char c) { return c == '\n' || c == '\t' || c == '\r'; }, ' ');
  line.erase(0, line.find_first_not_of(' '));
  line.resize(std::min(line.size(), kErrorBytesMax));
  line.resize(utf8_length(line));
  line.erase(line.find_last_not_of(" .") + 1);
  return one_line_text(line) ? line : in_quotes(line);
}

// Some programs, such as RabbitMQ, name their data after the host.
std::string host_name_of(bool keeps_data, const ContainerMark& mark,
                         const std::map<std::string, std::string>& env) {
  constexpr std::size_t kNameBytesMax = 40;  // leaves room for the number
  constexpr std::size_t kHostNameBytesMax = 63;
  std::string name = mark.workload.substr(0, kNameBytesMax);
  if (!keeps_data) return name + "-" + std::to_string(mark.instance);
  auto own = env.find("MUSTER_INDEX");
  if (own == env.end()) own = env.find("MUSTER_NODE");
  return own == env.end() ? name : (name + "-" + own->second).substr(0, kHostNameBytesMax);
}

}  // namespace

std::string container_name(const std::string& agent, const std::string& workload,
                           InstanceId instance) {
  return "muster-" + workload + "-" + std::to_string(instance) + "-" + agent;
}

std::string create_container(const WorkloadSpec& spec, const ContainerMark& mark,
                             const std::map<std::string, std::string>& env,
                             const std::string& output, const ContainerHost& host) {
  ContainerMark first = mark;  // of the instances that have had its own volumes
  if (host.volume_owner != 0) first.instance = host.volume_owner;
  json body{{"name", container_name(mark.agent, mark.workload, mark.instance)},
            {"hostname", host_name_of(has_data_volume(spec), first, env)},
            {"utsns", {{"nsmode", "private"}}},
            {"image", host.image_id.empty() ? spec.image : host.image_id},
            {"raw_image_name", spec.image},
            {"env", env},
            {"labels",
             {{kAgent, mark.agent},
              {kCluster, mark.cluster},
              {kWorkload, mark.workload},
              {kInstance, std::to_string(mark.instance)},
              {kToken, mark.token}}},
            {"portmappings", ports_of(spec)},
            {"mounts", mounts_of(spec, env)},
            {"resource_limits", limits_of(spec.limits, host.has_cgroup_v2)},
            // Disable the image's health check: only the workload's probes count.
            {"healthconfig", {{"Test", {"NONE"}}}}};
  if (!spec.command.empty()) body["command"] = spec.command;
  if (!host.name_servers.empty()) body["dns_server"] = host.name_servers;
  for (const std::string& directory : host.own_volumes) {
    const std::string name = "muster-" + mark.agent + "-" + std::to_string(host.volume_owner) +
                             "-" + std::to_string(fnv1a64(directory));
    body["volumes"].push_back({{"Name", name}, {"Dest", directory}});
  }
  if (spec.stop_grace) {  // also for a shutdown of the machine, in which systemd stops the
                          // container
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*spec.stop_grace).count();
    body["stop_timeout"] = seconds;
    body["annotations"]["org.systemd.property.TimeoutStopUSec"] =
        "uint64 " + std::to_string(seconds * 1'000'000);
  }
  if (!spec.user.empty()) body["user"] = spec.user;
  if (!spec.working_dir.empty()) body["work_dir"] = spec.working_dir;
  if (output.empty()) {
    body["log_configuration"] = {{"driver", "none"}};
  } else {
    body["log_configuration"] = {{"driver", "k8s-file"}, {"path", output}, {"size", kEndlessBytes}};
  }
  return write_json(body);
}

std::optional<Container> read_container(std::string_view text_of) {
  const json read = read_json(text_of);
  const json& state = at(read, "State");
  const json& config = at(read, "Config");
  const json& labels = at(config, "Labels");
  Container out;
  out.id = text(read, "Id");
  out.status = text(state, "Status");
  if (out.id.empty() || out.status.empty()) return std::nullopt;
  out.mark = {text(labels, kAgent), text(labels, kCluster), text(labels, kWorkload),
              instance_of(labels), text(labels, kToken)};
  out.pid = std::max<std::int64_t>(number(state, "Pid"), 0);
  out.exit_code = small(state, "ExitCode");
  out.oom_killed = flag(state, "OOMKilled");
  out.stop_signal = text(config, "StopSignal");
  out.stop_timeout = at(config, "StopTimeout").is_number_integer()
                         ? std::chrono::seconds(std::max(small(config, "StopTimeout"), 0))
                         : kDefaultContainerStopGrace;
  out.image_id = text(read, "Image");
  return out;
}

std::optional<ContainerNetwork> read_network(std::string_view text_of) {
  const json read = read_json(text_of);
  for (const json& one : at(read, "subnets")) {
    const auto subnet = parse_prefix(text(one, "subnet"));
    const auto gateway = parse_ip(text(one, "gateway"));
    if (subnet && gateway && !gateway->six)
      return ContainerNetwork{text(read, "network_interface"), *subnet, *gateway};
  }
  return std::nullopt;
}

ContainerEnd how_it_ended(int code, int signal) {
  if (signal != 0) return {true, "signal " + std::to_string(signal)};
  std::string how = "exit " + std::to_string(code);
  if (code > kSignalled && code <= kSignalled + kSignalMax) {
    how += " (as after signal " + std::to_string(code - kSignalled) + ")";
  }
  return {code != 0, std::move(how)};
}

std::string own_containers_query(const std::string& agent) {
  const json filters{{"label", {std::string(kAgent) + "=" + agent}}};
  return "all=true&filters=" + url_component(write_json(filters));
}

std::optional<std::vector<ListedContainer>> read_containers(std::string_view text_of) {
  const json read = read_json(text_of);
  if (!read.is_array()) return std::nullopt;
  std::vector<ListedContainer> out;
  for (const json& one : read) {
    if (std::string id = text(one, "Id"); !id.empty()) {
      out.push_back({std::move(id), instance_of(at(one, "Labels"))});
    }
  }
  return out;
}

Image read_image(std::string_view text_of) {
  const json read = read_json(text_of);
  Image image{text(read, "Id"), text(read, "Digest"), text(read, "Architecture"), {}};
  const auto is_local = [](const json& name) {
    return name.is_string() && name.get<std::string>().starts_with("localhost/");
  };
  const json& names = at(read, "RepoTags");
  if (names.is_array() && !names.empty() && std::ranges::all_of(names, is_local))
    image.digest.clear();
  for (const auto& one : at(at(read, "Config"), "Volumes").items()) {
    if (one.key().starts_with('/') && one_line_text(one.key())) image.volumes.push_back(one.key());
  }
  return image;
}

std::string_view repository_of(std::string_view image) {
  image = image.substr(0, image.find('@'));
  return image.substr(0, image.find(':', image.rfind('/') + 1));
}

bool names_latest(std::string_view image) {
  const std::string_view version = image.substr(repository_of(image).size());
  return version.empty() || version == ":latest";
}

std::vector<std::string> volumes_to_keep(const WorkloadSpec& spec,
                                         std::vector<std::string> of_image) {
  if (spec.job) return {};
  for (const std::string& one : spec.volumes) {
    const auto volume = parse_volume(one);
    std::erase_if(of_image, [&](const std::string& directory) {
      return volume && trim_end(volume->target, "/") == trim_end(directory, "/");
    });
  }
  return of_image;
}

bool runs_on(std::string_view architecture, std::string_view machine) {
  using Pair = std::pair<std::string_view, std::string_view>;
  constexpr std::array kRuns{
      Pair{"amd64", "x86_64"},  Pair{"386", "x86_64"},         Pair{"386", "i686"},
      Pair{"arm64", "aarch64"}, Pair{"arm", "aarch64"},        Pair{"arm", "armv7l"},
      Pair{"arm", "armv6l"},    Pair{"riscv64", "riscv64"},    Pair{"ppc64le", "ppc64le"},
      Pair{"s390x", "s390x"},   Pair{"loong64", "loongarch64"}};
  const bool known = std::any_of(kRuns.begin(), kRuns.end(),
                                 [&](const Pair& one) { return one.second == machine; });
  return architecture.empty() || !known ||
         std::find(kRuns.begin(), kRuns.end(), Pair{architecture, machine}) != kRuns.end();
}

Error pull_error(std::string message) {
  constexpr std::array kTransient{"dial tcp",        "connection refused", "connection reset",
                                  "timeout",         "deadline exceeded",  "EOF",
                                  "status: 5",       "from registry 5",    "toomanyrequests",
                                  "no space left",   "too many requests",  "Too Many Requests",
                                  "StatusCode: 429", "status: 429",        "from registry 429"};
  const bool is_transient =
      std::any_of(kTransient.begin(), kTransient.end(),
                  [&](const char* words) { return message.find(words) != std::string::npos; });
  return {is_transient ? Code::Exhausted : Code::NotFound, std::move(message)};
}

Status read_pull(std::string_view lines) {
  bool pulled = false;
  while (!lines.empty()) {
    const std::size_t end = std::min(lines.find('\n'), lines.size());
    const json step = read_json(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 1, lines.size()));
    if (const std::string error = text(step, "error"); !error.empty()) {
      return tl::unexpected(pull_error(sanitized_message(error)));
    }
    pulled = pulled || !text(step, "id").empty();
  }
  if (pulled) return {};
  return fail(Code::Exhausted, "podman's answer broke off");
}

std::string create_exec(const std::vector<std::string>& command,
                        const std::map<std::string, std::string>& env) {
  json variables = json::array();
  for (const auto& [name, value] : env) {
    std::string variable = name;
    variable += "=" + value;
    variables.push_back(std::move(variable));
  }
  return write_json({{"Cmd", command},
                     {"Env", std::move(variables)},
                     {"AttachStdout", true},
                     {"AttachStderr", true}});
}

std::string read_id(std::string_view text_of) { return text(read_json(text_of), "Id"); }

std::optional<Exec> read_exec(std::string_view text_of) {
  const json read = read_json(text_of);
  if (!at(read, "Running").is_boolean()) return std::nullopt;
  return Exec{flag(read, "Running"), std::max<std::int64_t>(number(read, "Pid"), 0),
              small(read, "ExitCode"), flag(read, "CanRemove")};
}

std::string podman_error(int status, std::string_view body) {
  const std::string message = sanitized_message(text(read_json(body), "message"));
  return message.empty() ? "podman answers " + std::to_string(status) : message;
}

Error start_error(const std::string& message) {
  const bool is_transient =
      std::any_of(kTransientStartErrors.begin(), kTransientStartErrors.end(),
                  [&](const char* words) { return message.find(words) != std::string::npos; });
  return {is_transient ? Code::Exhausted : Code::InvalidArgument, message};
}

void ExecOutput::append(std::string_view bytes) {
  while (!bytes.empty()) {
    if (left_ == 0) {
      const std::size_t missing = std::min(kHeadBytes - head_.size(), bytes.size());
      head_.append(bytes.substr(0, missing));
      bytes.remove_prefix(missing);
      if (head_.size() < kHeadBytes) return;
      for (std::size_t i = 4; i < kHeadBytes; ++i) {
        left_ = left_ << 8 | static_cast<unsigned char>(head_[i]);
      }
      head_.clear();
      continue;
    }
    const std::size_t taken = std::min<std::size_t>(left_, bytes.size());
    tail_.append(bytes.substr(0, taken));
    if (tail_.size() > kTailBytes) tail_.erase(0, tail_.size() - kTailBytes);
    left_ -= static_cast<std::uint32_t>(taken);
    bytes.remove_prefix(taken);
  }
}

std::string ExecOutput::refusal() const {
  const std::size_t by_runtime = tail_.find(": OCI ");
  if (!tail_.starts_with("Error: ") || by_runtime == tail_.npos) return {};
  return muster::last_line(std::string_view(tail_).substr(0, by_runtime));
}

std::string ExecOutput::last_line() const { return muster::last_line(tail_); }

}  // namespace muster::workloads
