#include "agent/runtime/workloads/posix_instance_files.h"

#include "configuration/mustache_render.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {
namespace {

// A user name from a container image has no meaning on the node.
std::string owner_of(const WorkloadSpec& spec) {
  return spec.driver == "podman" && !workloads::user_number(spec.user) ? "" : spec.user;
}

// Runs chown through the launcher, which has CAP_CHOWN. muster.service does not.
configuration::ChangeOwner chown_by_launcher(const WorkloadContext& context,
                                             const std::string& directory) {
  return [launcher = context.launcher,
          group = "muster-probe-" + context.agent_id +
                  (directory == context.files_dir ? "-files" : "-staged")](
             const std::string& owner, const std::vector<std::string>& paths) -> Status {
    workloads::Launch launch;
    launch.start.command = {"chown", "--no-dereference", owner, "--"};
    launch.start.command.insert(launch.start.command.end(), paths.begin(), paths.end());
    launch.group = group;
    launch.timeout = std::chrono::seconds(10);
    const auto ran = launcher->launch(std::move(launch));
    if (ran && ran->end.in_time && ran->end.exit == workloads::Exit{}) return {};
    return fail(Code::Internal, "cannot give files to " + owner + ": " +
                                    (ran ? ran->end.last_line : ran.error().text));
  };
}

}  // namespace

PosixInstanceFiles::PosixInstanceFiles(const WorkloadContext& context, const std::string& directory)
    : closed_(context.files_closed),
      files_(directory, closed_, chown_by_launcher(context, directory)) {}

std::vector<configuration::ComposedFile> PosixInstanceFiles::compose(
    const WriteFiles& order, const std::map<std::string, std::string>& node) const {
  auto files = configuration::compose(order.spec.files, order.pins, order.cache, node,
                                      configuration::render_template, order.variables);
  const bool unknown =
      order.spec.dynamic_user || (order.spec.driver == "podman" && owner_of(order.spec).empty());
  for (configuration::ComposedFile& one : files) {
    // The user is unknown, so all users get access. Only the instance can reach the directory.
    if (unknown && closed_ && !one.has_own_mode)
      one.mode |= (one.mode & 0500) >> 3 | (one.mode & 0500) >> 6;
  }
  return files;
}

configuration::WriteResult PosixInstanceFiles::write(
    InstanceId number, const WriteFiles& order,
    const std::vector<configuration::ComposedFile>& files, bool hold) {
  std::string versions;
  for (const Pin& pin : order.pins) versions += config_item_name(pin) + "\n";
  return files_.write(number, owner_of(order.spec), files, versions, hold);
}

}  // namespace muster::agent
