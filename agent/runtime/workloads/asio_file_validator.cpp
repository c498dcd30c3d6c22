#include "agent/runtime/workloads/asio_file_validator.h"

#include <filesystem>
#include <utility>

#include <asio/post.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "configuration/validation_output.h"

namespace muster::agent {
namespace {

constexpr std::chrono::seconds kValidationTimeout{30};
constexpr int kPodmanFailed = 125;               // the exit status of podman's own errors
constexpr std::size_t kWholeOutputBytes = 8192;  // from this size on, CommandEnd::head is truncated

void redirect(WriteFiles& order, const std::string& directory) {
  const std::string own =
      std::exchange(order.variables.at(configuration::kFilesVariable), directory);
  for (std::string& argument : order.spec.validate_files)
    configuration::replace_all(argument, own, directory);
  for (auto& [name, value] : order.env) {
    if (!is_secret_variable(order.spec, name)) configuration::replace_all(value, own, directory);
  }
}

// Runs the command in a new container, because the instance may not have one yet. Secrets stay off
// the command line: podman takes a variable without a value from its own environment.
void wrap_in_podman(RunProbe& validation, const std::string& socket) {
  const WorkloadSpec spec = std::exchange(validation.spec, {});
  std::vector<std::string> arguments{"podman",
                                     "--url=unix://" + socket,
                                     "run",
                                     "--rm",
                                     "--pull=never",
                                     "--timeout=" + std::to_string(kValidationTimeout.count()),
                                     "--entrypoint=" + spec.validate_files.front()};
  for (auto& [name, value] : std::exchange(validation.env, {})) {
    const bool is_secret = is_secret_variable(spec, name);
    arguments.push_back("--env=" + name + (is_secret ? "" : "=" + value));
    if (name == configuration::kFilesVariable || name == kArtifactsVariable)
      arguments.push_back(
          std::string("--volume=").append(value).append(":").append(value).append(":ro,exec,z"));
    if (is_secret) validation.env[name] = std::move(value);
  }
  for (const std::string& volume : spec.volumes) arguments.push_back("--volume=" + volume);
  if (!spec.user.empty()) arguments.push_back("--user=" + spec.user);
  if (!spec.working_dir.empty()) arguments.push_back("--workdir=" + spec.working_dir);
  if (spec.limits.memory_bytes != 0)
    arguments.push_back("--memory=" + std::to_string(spec.limits.memory_bytes));
  arguments.push_back(spec.image);
  arguments.insert(arguments.end(), spec.validate_files.begin() + 1, spec.validate_files.end());
  validation.probe.command = std::move(arguments);
}

std::vector<std::string> secrets_of(const WriteFiles& order) {
  std::vector<std::string> secrets;
  for (const auto& [name, value] : configuration::secrets_in(order.cache, order.pins))
    secrets.push_back(value);
  return secrets;
}

// If the output is long, only its last line is known.
std::string output_of(const workloads::CommandEnd& end) {
  return end.head.size() < kWholeOutputBytes ? end.head : end.last_line;
}

Status verdict_of(const Result<workloads::CommandEnd>& end, const WriteFiles& order) {
  if (!end) {
    const bool is_transient =
        end.error().code == Code::Exhausted || end.error().code == Code::Internal;
    return fail(is_transient ? Code::Internal : Code::InvalidArgument,
                "validateFiles: " + end.error().text);
  }
  if (end->in_time && end->exit == workloads::Exit{}) return {};
  const std::string output = configuration::summary_of_output(
      output_of(*end), order.variables.at(configuration::kFilesVariable), secrets_of(order));
  const std::string how =
      !end->in_time ? "did not end within " + std::to_string(kValidationTimeout.count()) + "s"
      : end->exit.signal != 0 ? "ended with signal " + std::to_string(end->exit.signal)
                              : "failed with exit " + std::to_string(end->exit.code);
  const bool of_podman = order.spec.driver == "podman" && end->exit.code == kPodmanFailed;
  return fail(of_podman ? Code::Internal : Code::InvalidArgument,
              "validateFiles " + how + (output.empty() ? "" : ": " + output));
}

}  // namespace

AsioFileValidator::AsioFileValidator(asio::io_context& io, const WorkloadContext& context)
    : io_(io),
      directory_(context.files_dir + "/staged"),
      podman_(context.podman),
      gate_(context.gate),
      files_(context, directory_),
      commands_(context) {
  std::error_code error;
  std::filesystem::remove_all(directory_, error);  // leftovers of an agent that died
  if (error) say(Level::Warning, "cannot remove " + directory_ + ": " + error.message());
}

void AsioFileValidator::validate(WriteFiles order, std::map<std::string, std::string> node,
                                 Done done) {
  const InstanceId number = ++last_;
  redirect(order, directory_ + "/" + std::to_string(number));
  thread_.run(
      [this, number, order = std::move(order), node = std::move(node), done = std::move(done)] {
        const Status written = files_.write(number, order, files_.compose(order, node)).status;
        if (!written) return finish(number, fail(Code::Internal, written.error().text), done);
        asio::post(io_, [this, number, order, done] { run(number, order, done); });
      });
}

void AsioFileValidator::run(InstanceId number, const WriteFiles& order, const Done& done) {
  RunProbe validation;
  validation.instance = order.instance;
  validation.timeout = kValidationTimeout;
  validation.probe.command = order.spec.validate_files;
  validation.spec = order.spec;
  validation.env = order.env;
  if (order.spec.driver == "podman") wrap_in_podman(validation, podman_);
  const auto permitted = gate_->program(std::move(validation));
  if (!permitted)
    return finish(number, fail(Code::Internal, "validateFiles: " + permitted.error().text), done);
  commands_.run(*permitted, workloads::CommandKind::Probe,
                [this, number, order, done](const Result<workloads::CommandEnd>& end) {
                  finish(number, verdict_of(end, order), done);
                });
}

void AsioFileValidator::finish(InstanceId number, const Status& verdict, const Done& done) {
  thread_.run(
      [this, number] {
        if (const Status gone = files_.directory().remove(number); !gone)
          say(Level::Warning, gone.error().text);
      },
      [verdict, done] { done(verdict); });
}

}  // namespace muster::agent
