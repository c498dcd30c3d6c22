#include "agent/runtime/workloads/posix_surroundings.h"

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
#include "configuration/copy_files.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kAuthoritiesBytesMax = std::size_t{256} << 10;

// Below data_dir, and seen there by workloads. It holds nothing that is secret.
std::string public_directory(const Config& config) { return config.data_dir + "/public"; }
std::string public_authorities(const Config& config) {
  return public_directory(config) + "/ca.pem";
}

std::string real(const std::string& path) {
  std::error_code error;
  const std::string found = fs::weakly_canonical(path, error);
  return error ? path : found;
}

// The directory itself and not its name, which a container's agent may have as well.
std::string id_of(const std::string& data_dir) {
  struct stat info {};
  if (::stat(data_dir.c_str(), &info) != 0) return {};
  char text[17];
  std::snprintf(text, sizeof text, "%016llx",
                static_cast<unsigned long long>(
                    fnv1a64(std::to_string(info.st_dev) + ":" + std::to_string(info.st_ino))));
  return text;
}

// muster.service names it, and it is root's alone.
std::string lease_unit_directory() {
  const char* const directory = ::secure_getenv("MUSTER_LEASE_UNIT");
  return directory != nullptr && ::geteuid() == 0 ? directory : "";
}

workloads::MountIsolation seclusion(const Config& config) {
  workloads::MountIsolation made;
  const std::string data = real(config.data_dir);
  const auto hide = [&](const std::string& directory) {
    if (directory.empty()) return;
    made.hidden.push_back(real(directory));
    made.kept.push_back(made.hidden.back());
  };
  made.hidden.push_back(data);
  hide(config.identity.dir);
  hide(config.snapshots.dir);
  hide(lease_unit_directory());
  for (const char* own : {"/identity", "/logs", "/snapshots", "/artifacts"})
    made.kept.push_back(data + own);
  made.shown.push_back(real(public_directory(config)));
  if (!config.metrics.textfile_directory.empty()) {
    made.shown.push_back(real(config.metrics.textfile_directory));
  }
  return made;
}

// As `muster --address` takes it.
std::string http_address(const Config& config, const std::string& host) {
  const Address here{host, config.listen.http_port};
  return (config.secured() ? "https://" : "") + here.text();
}

// muster.service names the socket, which is root's alone. Null: there is none.
std::shared_ptr<workloads::Launcher> launcher_named_by(const char* variable) {
  const char* const socket = ::secure_getenv(variable);
  if (socket == nullptr || *socket == '\0' || ::geteuid() != 0) return nullptr;
  return std::make_shared<workloads::Launcher>(std::string(socket));
}

// An agent that is not root has no launcher. Its unit mounts there what its sandbox replaces.
std::string outside_sandbox(const std::string& path) {
  const char* const copies = ::secure_getenv("MUSTER_NODE_FILES");
  for (const char* replaced : {"/dev/", "/tmp/", "/var/tmp/"}) {
    if (copies != nullptr && path.starts_with(replaced)) return copies + path;
  }
  return path;
}

void add_launchers(Surroundings& around) {
  around.launcher = launcher_named_by("MUSTER_LAUNCHER");
  around.root_launcher = around.launcher ? launcher_named_by("MUSTER_ROOT_LAUNCHER") : nullptr;
  if (!around.launcher) {
    around.launcher = std::make_shared<workloads::Launcher>(
        workloads::find_control_groups("muster-" + around.agent_id));
  }
  if (!around.root_launcher) around.root_launcher = around.launcher;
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

workloads::MountIsolation seclusion_for(const Surroundings& around,
                                        const std::map<std::string, std::string>& env) {
  workloads::MountIsolation made = around.seclusion;
  for (const char* variable : {configuration::kFilesVariable, kArtifactsVariable}) {
    if (const auto found = env.find(variable); found != env.end())
      made.shown.push_back(found->second);
  }
  return made;
}

health::AsioProber::OpenAs opener_for(const Surroundings& around) {
  return [launcher = around.root_launcher](const Permit& permit, OpenFor purpose,
                                           const std::string& path, int stop) {
    return launcher->open(permit, purpose, outside_sandbox(path), stop);
  };
}

ProgramRights rights_of(const Config& config) {
  return {config.allow_workloads, config.allow_root_workloads};
}

Surroundings trial_surroundings(const Config& config) {
  Surroundings made;
  made.cluster = config.cluster;
  made.node = config.node.name;
  made.agent_id = "try";
  made.seclusion = seclusion(config);
  made.gate->set_rights(rights_of(config));
  return made;
}

Surroundings surroundings(const Config& config) {
  Surroundings made;
  made.cluster = config.cluster;
  made.node = config.node.name;
  made.address = config.advertised_host();
  made.data_dir = config.data_dir;
  made.artifacts_dir = real(config.data_dir) + "/artifacts";
  made.artifacts_bytes_max = config.artifacts.max_bytes;
  made.watchdog = config.failover.watchdog;
  made.lease_unit = lease_unit_directory();
  made.agent_id = id_of(config.data_dir);
  made.env["MUSTER_HTTP_ADDRESS"] = http_address(config, reached_here(config.listen.address));
  made.container_http_address = http_address(config, config.advertised_host());
  if (config.secured()) made.env["MUSTER_CA"] = public_authorities(config);
  add_launchers(made);
  made.seclusion = seclusion(config);
  made.files_dir = real(config.run_dir) + "/" + made.agent_id;
  made.seclusion.hidden.push_back(made.files_dir);
  made.seclusion.kept.push_back(made.files_dir + "/");
  made.gate->set_rights(rights_of(config));
  made.volumes = present_volumes(config);
  made.outputs = {config.data_dir + "/logs", config.logs.max_bytes,
                  static_cast<int>(config.logs.keep)};
  made.podman = config.podman.socket;
  made.ended_outputs = {config.logs.keep_ended, config.logs.max_ended_bytes};
  return made;
}

Status publish_authorities(const Config& config) {
  if (!config.secured()) return {};
  const auto failed = [&] {
    return fail(Code::Internal, "workloads do not see the CAs' certificates in " +
                                    public_authorities(config) + ": " +
                                    std::error_code(errno, std::generic_category()).message());
  };
  std::string wanted;
  std::string there;
  const std::string path = public_authorities(config);
  const Descriptor source(::open((config.identity.dir + "/ca.pem").c_str(), O_RDONLY | O_CLOEXEC));
  if (!source.good() || !read_up_to(source.get(), kAuthoritiesBytesMax, wanted)) return failed();
  const Descriptor old(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (old.good() && read_up_to(old.get(), kAuthoritiesBytesMax, there) && there == wanted)
    return {};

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

}  // namespace muster::agent
