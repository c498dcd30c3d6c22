#include "agent/runtime/workloads/posix_workload_context.h"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/runtime/host/spdlog_journal.h"
#include "base/hosts.h"
#include "base/ids.h"
#include "base/io/posix_file.h"
#include "base/io/posix_lane.h"
#include "configuration/composed_files.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPublicCaBytesMax = std::size_t{256} << 10;

// A directory below data_dir that workloads can see. It holds no secrets.
std::string public_directory(const Config& config) { return config.data_dir + "/public"; }
std::string public_ca_path(const Config& config) { return public_directory(config) + "/ca.pem"; }

std::string real(const std::string& path) {
  std::error_code error;
  const std::string found = fs::weakly_canonical(path, error);
  return error ? path : found;
}

// Identifies the directory by device and inode, because an agent in a container may use the same
// path. A reboot may renumber the devices, so the first ID is stored. A copy of the directory has
// another inode or time of birth, and gets its own.
std::string id_of(const std::string& data_dir) {
  struct stat info {};
  if (::stat(data_dir.c_str(), &info) != 0) return {};
  char text[17];
  const std::string path = data_dir + "/agent_id";
  struct statx born {};
  if (::statx(AT_FDCWD, data_dir.c_str(), 0, STATX_BTIME, &born) != 0 ||
      (born.stx_mask & STATX_BTIME) == 0)
    born = {};
  const std::string inode = " " + std::to_string(info.st_ino) + " " +
                            std::to_string(born.stx_btime.tv_sec) + "." +
                            std::to_string(born.stx_btime.tv_nsec) + "\n";
  if (std::string stored; read_file(path, 128, stored) &&
                          stored.find_first_not_of("0123456789abcdef") == sizeof text - 1 &&
                          stored.substr(sizeof text - 1) == inode)
    return stored.substr(0, sizeof text - 1);
  std::snprintf(text, sizeof text, "%016llx",
                static_cast<unsigned long long>(
                    fnv1a64(std::to_string(info.st_dev) + ":" + std::to_string(info.st_ino))));
  if (!replace_file(path, text + inode)) say(Level::Warning, path + " cannot be written");
  return text;
}

// muster.service passes the directory, which only root may use.
std::string lease_unit_directory() {
  const char* const directory = ::secure_getenv("MUSTER_LEASE_UNIT");
  return directory != nullptr && ::geteuid() == 0 ? directory : "";
}

workloads::MountIsolation base_isolation(const Config& config) {
  workloads::MountIsolation result;
  const std::string data = real(config.data_dir);
  const auto hide = [&](const std::string& directory) {
    if (directory.empty()) return;
    result.hidden.push_back(real(directory));
    result.kept.push_back(result.hidden.back());
  };
  result.hidden.push_back(data);
  hide(config.identity.dir);
  hide(config.snapshots.dir);
  hide(lease_unit_directory());
  for (const char* own : {"/identity", "/logs", "/snapshots", "/artifacts"})
    result.kept.push_back(data + own);
  result.shown.push_back(real(public_directory(config)));
  if (!config.metrics.textfile_directory.empty()) {
    result.shown.push_back(real(config.metrics.textfile_directory));
  }
  return result;
}

// In the form that `muster --address` accepts.
std::string http_address(const Config& config, const std::string& host) {
  const Address here{host, config.listen.http_port};
  return (config.secured() ? "https://" : "") + here.text();
}

// muster.service passes the socket, which only root may use. Null if there is none.
std::shared_ptr<workloads::Launcher> launcher_named_by(const char* variable) {
  const char* const socket = ::secure_getenv(variable);
  if (socket == nullptr || *socket == '\0' || ::geteuid() != 0) return nullptr;
  return std::make_shared<workloads::Launcher>(std::string(socket));
}

// Returns the path at which this agent sees a file of the node. An agent that is not root has no
// launcher to open the file. Its sandbox replaces some directories, and its unit mounts the node's
// originals below MUSTER_NODE_FILES.
std::string outside_sandbox(const std::string& path) {
  const char* const node_files = ::secure_getenv("MUSTER_NODE_FILES");
  for (const char* replaced : {"/dev/", "/tmp/", "/var/tmp/"}) {
    if (node_files != nullptr && path.starts_with(replaced)) return node_files + path;
  }
  return path;
}

void add_launchers(WorkloadContext& context) {
  context.launcher = launcher_named_by("MUSTER_LAUNCHER");
  context.root_launcher = context.launcher ? launcher_named_by("MUSTER_ROOT_LAUNCHER") : nullptr;
  if (!context.launcher) {
    context.launcher = std::make_shared<workloads::Launcher>(
        workloads::find_control_groups("muster-" + context.agent_id));
  }
  if (!context.root_launcher) context.root_launcher = context.launcher;
}

}  // namespace

std::map<std::string, std::string> present_volumes(const Config& config) {
  std::map<std::string, std::string> volumes = config.node.volumes;
  if (volumes.empty()) return volumes;
  std::map<std::string, bool> found;
  PosixLane lane(Duration{0});
  for (const auto& volume : volumes) {
    lane.run([&found, volume]() -> PosixLane::Finish {
      std::error_code error;
      return [&found, name = volume.first, is_there = fs::is_directory(volume.second, error)] {
        found[name] = is_there;
      };
    });
  }
  lane.close(std::chrono::seconds(1));
  std::erase_if(volumes, [&](const auto& volume) {
    const auto answer = found.find(volume.first);
    if (answer != found.end() && answer->second) return false;
    say(Level::Warning,
        "node.volumes." + volume.first + ": " + volume.second +
            (answer == found.end() ? " does not answer; this node offers that volume all the same"
                                   : " is no directory, so this node does not offer that volume"));
    return answer != found.end();
  });
  return volumes;
}

workloads::MountIsolation isolation_for(const WorkloadContext& context,
                                        const std::map<std::string, std::string>& env) {
  workloads::MountIsolation result = context.isolation;
  for (const char* variable : {configuration::kFilesVariable, kArtifactsVariable}) {
    if (const auto found = env.find(variable); found != env.end())
      result.shown.push_back(found->second);
  }
  return result;
}

health::AsioProber::OpenAs opener_for(const WorkloadContext& context) {
  return [launcher = context.root_launcher](const Permit& permit, OpenFor purpose,
                                            const std::string& path, int stop) {
    return launcher->open(permit, purpose, outside_sandbox(path), stop);
  };
}

ProgramRights rights_of(const Config& config) {
  return {config.allow_workloads, config.allow_root_workloads};
}

WorkloadContext context_for_check_try(const Config& config) {
  WorkloadContext result;
  result.cluster = config.cluster;
  result.node = config.node.name;
  result.agent_id = "try";
  result.isolation = base_isolation(config);
  result.gate->set_rights(rights_of(config));
  return result;
}

WorkloadContext workload_context(const Config& config) {
  WorkloadContext result;
  result.cluster = config.cluster;
  result.node = config.node.name;
  result.address = config.advertised_host();
  result.data_dir = config.data_dir;
  result.artifacts_dir = real(config.data_dir) + "/artifacts";
  result.artifacts_bytes_max = config.artifacts.max_bytes;
  result.watchdog = config.failover.watchdog;
  result.lease_unit = lease_unit_directory();
  result.agent_id = id_of(config.data_dir);
  result.env["MUSTER_HTTP_ADDRESS"] =
      http_address(config, local_connect_host(config.listen.address));
  result.container_http_address = http_address(config, config.advertised_host());
  if (config.secured()) result.env["MUSTER_CA"] = public_ca_path(config);
  add_launchers(result);
  result.isolation = base_isolation(config);
  result.files_dir = real(config.run_dir) + "/" + result.agent_id;
  result.isolation.hidden.push_back(result.files_dir);
  result.isolation.kept.push_back(result.files_dir + "/");
  result.gate->set_rights(rights_of(config));
  result.volumes = present_volumes(config);
  for (const auto& volume : config.node.volumes) {
    if (!result.volumes.contains(volume.first)) result.missing_volumes.insert(volume);
  }
  result.outputs = {config.data_dir + "/logs", config.logs.max_bytes,
                    static_cast<int>(config.logs.keep)};
  result.podman = config.podman.socket;
  result.ended_outputs = {config.logs.keep_ended, config.logs.max_ended_bytes};
  return result;
}

Status publish_ca_certificates(const Config& config) {
  if (!config.secured()) return {};
  const auto failed = [&] {
    return fail(Code::Internal, "workloads do not see the CAs' certificates in " +
                                    public_ca_path(config) + ": " +
                                    std::error_code(errno, std::generic_category()).message());
  };
  std::string wanted;
  std::string there;
  const std::string path = public_ca_path(config);
  const Descriptor source(::open((config.identity.dir + "/ca.pem").c_str(), O_RDONLY | O_CLOEXEC));
  if (!source.good() || !read_up_to(source.get(), kPublicCaBytesMax, wanted)) return failed();
  const Descriptor old(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (old.good() && read_up_to(old.get(), kPublicCaBytesMax, there) && there == wanted) return {};

  if (::mkdir(public_directory(config).c_str(), 0755) != 0 && errno != EEXIST) return failed();
  const std::string fresh = path + ".new";
  const Descriptor file(
      ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644));
  // The agent's umask may be stricter than what workloads need.
  if (!file.good() || !write_all(file.get(), wanted) || ::fchmod(file.get(), 0644) != 0 ||
      ::chmod(public_directory(config).c_str(), 0755) != 0 ||
      ::rename(fresh.c_str(), path.c_str()) != 0) {
    return failed();
  }
  return {};
}

const std::string* add_volumes(const std::map<std::string, std::string>& volumes,
                               const WorkloadSpec& spec, std::map<std::string, std::string>& env) {
  for (const std::string& name : spec.host_volumes) {
    const auto volume = volumes.find(name);
    if (volume == volumes.end()) return &name;
    std::string variable = "MUSTER_VOLUME_";
    for (const char c : name) {
      variable += c == '-' || c == '.' ? '_' : c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
    }
    env[variable] = volume->second;
  }
  return nullptr;
}

}  // namespace muster::agent
