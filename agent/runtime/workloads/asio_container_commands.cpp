#include "agent/runtime/workloads/asio_container_commands.h"

#include <csignal>
#include <memory>
#include <utility>
#include <vector>

#include "agent/runtime/workloads/posix_exec_prober.h"
#include "workloads/process/posix_command.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_lineage.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

constexpr int kSweepsMax = 3;  // the processes found may start more meanwhile

std::uint64_t last_command = 0;  // shared by all objects, so that marks are unique

std::vector<workloads::ProcStat> marked_in(const std::string& group, const std::string& mark) {
  std::vector<workloads::ProcStat> found;
  for (const std::int64_t pid :
       group.empty() ? workloads::process_ids() : workloads::control_group_members(group)) {
    const auto stat = workloads::read_stat(pid);
    if (!stat) continue;
    workloads::read_environment(pid, [&](std::string_view name, std::string_view value) {
      if (name == kExecMarkVariable && value == mark) found.push_back(*stat);
    });
  }
  return found;
}

}  // namespace

using health::CheckResult;

std::uint64_t AsioContainerCommands::run(const std::string& container, std::string group,
                                         const Permitted<RunProbe>& permitted, Done done) {
  const RunProbe& order = permitted.order();
  const std::uint64_t id = ++last_command;
  if (commands_.size() >= at_once_) {
    done(CheckResult::NotMade, std::to_string(at_once_) + " programs run in containers already");
    return id;
  }
  const std::string mark = container + "/" + std::to_string(id);
  commands_.emplace(id,
                    Command{order.probe, order.timeout, std::move(done), std::move(group), mark});
  podman_.ask({"POST", "/containers/" + container + "/exec",
               workloads::create_exec(order.probe.command,
                                      {{"MUSTER_PROBE", "exec"}, {kExecMarkVariable, mark}})},
              [this, id](const PodmanAnswer& created) { begin(id, created); });
  return id;
}

void AsioContainerCommands::begin(std::uint64_t id, const PodmanAnswer& created) {
  const auto found = commands_.find(id);
  if (found == commands_.end()) return;
  Command& command = found->second;
  command.exec = workloads::read_id(created.body);
  if (!created.good() || command.exec.empty())
    return finish(id, CheckResult::NotMade, created.error);
  const auto output = std::make_shared<workloads::ExecOutput>();
  PodmanQuestion question{"POST", "/exec/" + command.exec + "/start",
                          R"({"Detach": false, "Tty": false})"};
  question.timeout = command.timeout;
  question.on_body = [output](std::string_view bytes) { output->append(bytes); };
  podman_.ask(std::move(question), [this, id, output](const PodmanAnswer& ended) {
    if (ended.status != 0 && !ended.good()) return finish(id, CheckResult::NotMade, ended.error);
    on_end(id, ended.status != 0, *output);
  });
}

// `in_time` is false if podman answered too late or not at all.
void AsioContainerCommands::on_end(std::uint64_t id, bool in_time,
                                   const workloads::ExecOutput& output) {
  const auto found = commands_.find(id);
  if (found == commands_.end()) return;
  const std::string exec = found->second.exec;
  podman_.ask({"GET", "/exec/" + exec + "/json"},
              [this, id, exec, in_time, output](const PodmanAnswer& answer) {
                const auto command = commands_.find(id);
                if (command == commands_.end()) return;
                const auto session = workloads::read_exec(answer.body);
                if (!answer.good() || !session)
                  return finish(id, CheckResult::NotMade, answer.error);
                if (session->running) kill(exec);
                const bool refused = session->exit_code == 126 || session->exit_code == 127;
                if (const std::string why = output.refusal(); refused && !why.empty()) {
                  return finish(id, CheckResult::NotMade, why);
                }
                if (session->running ? in_time : !session->ended && session->exit_code == 0) {
                  return finish(id, CheckResult::NotMade, "podman did not run it to its end");
                }
                const workloads::CommandEnd end{
                    in_time || !session->running, {session->exit_code, 0}, output.last_line()};
                const bool passed = end.in_time && session->exit_code == 0;
                finish(id, passed ? CheckResult::Passed : CheckResult::Failed,
                       text_of(end, command->second.probe));
              });
}

void AsioContainerCommands::cancel(std::uint64_t id) {
  const auto command = commands_.extract(id);
  if (command.empty() || command.mapped().exec.empty()) return;
  kill(command.mapped().exec);
  sweep(command.mapped().group, command.mapped().mark);
}

std::string AsioContainerCommands::new_mark(const std::string& container) {
  return container + "/" + std::to_string(++last_command);
}

void AsioContainerCommands::sweep(const std::string& group, const std::string& mark) {
  sweeping_.run([group, mark] {
    for (int round = 0; round < kSweepsMax; ++round) {
      const auto left = marked_in(group, mark);
      if (left.empty()) return;
      workloads::signal_each(left, SIGKILL);
    }
  });
}

// Sends the signal directly, because podman's API cannot kill an exec session.
void AsioContainerCommands::kill(const std::string& exec) {
  podman_.ask({"GET", "/exec/" + exec + "/json"}, [](const PodmanAnswer& answer) {
    const auto session = workloads::read_exec(answer.body);
    const auto begun =
        session && session->pid > 1 ? workloads::start_time_of(session->pid) : std::nullopt;
    if (begun) (void)workloads::signal_group(session->pid, *begun, SIGKILL);
  });
}

void AsioContainerCommands::finish(std::uint64_t id, CheckResult result, std::string text) {
  const auto command = commands_.extract(id);
  if (command.empty()) return;
  if (!command.mapped().exec.empty()) sweep(command.mapped().group, command.mapped().mark);
  command.mapped().done(result, std::move(text));
}

}  // namespace muster::agent
