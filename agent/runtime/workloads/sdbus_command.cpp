#include "agent/runtime/workloads/sdbus_command.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <vector>

#include <systemd/sd-bus.h>

#include "agent/runtime/workloads/posix_unit_variables.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

constexpr std::uint64_t kMicrosPerPercent = 10'000;  // one percent of a second

// Appends unit properties to a message, and remembers the first error.
class Properties {
 public:
  explicit Properties(sd_bus_message* message) : message_(message) {}

  void text(const char* name, const std::string& value) {
    note(sd_bus_message_append(message_, "(sv)", name, "s", value.c_str()));
  }
  void flag(const char* name, bool value) {
    note(sd_bus_message_append(message_, "(sv)", name, "b", value ? 1 : 0));
  }
  // 0 keeps systemd's default, which is usually no limit.
  void number(const char* name, std::uint64_t value) {
    if (value != 0) note(sd_bus_message_append(message_, "(sv)", name, "t", value));
  }
  template <class Fill>
  void other(const char* name, const char* type, const Fill& fill) {
    note(sd_bus_message_open_container(message_, 'r', "sv"));
    note(sd_bus_message_append(message_, "s", name));
    note(sd_bus_message_open_container(message_, 'v', type));
    fill();
    note(sd_bus_message_close_container(message_));
    note(sd_bus_message_close_container(message_));
  }
  void texts(const std::vector<std::string>& values) {
    std::vector<char*> list;
    list.reserve(values.size() + 1);
    for (const std::string& value : values) list.push_back(const_cast<char*>(value.c_str()));
    list.push_back(nullptr);
    note(sd_bus_message_append_strv(message_, list.data()));
  }
  void note(int done) {
    if (done < 0 && failed_ >= 0) failed_ = done;
  }
  [[nodiscard]] int failed() const { return failed_; }
  [[nodiscard]] sd_bus_message* message() const { return message_; }

 private:
  sd_bus_message* message_;
  int failed_ = 0;
};

// The longest grace period. systemd waits this long after SIGTERM, and then sends SIGKILL if no
// agent has done so.
std::uint64_t longest_grace_micros(const WorkloadSpec& spec) {
  Duration longest = std::max(stop_grace_of(spec), Duration(std::chrono::milliseconds(1)));
  for (const auto* probe : {&spec.startup, &spec.liveness}) {
    if (*probe) longest = std::max(longest, (*probe)->termination_grace);
  }
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(longest);
  return static_cast<std::uint64_t>(micros.count());
}

// systemd accepts a bare name or an absolute path, but not a relative path.
std::string program_of(const WorkloadSpec& spec) {
  const std::string& program = spec.command.front();
  if (program.starts_with('/') || program.find('/') == std::string::npos) return program;
  return spec.working_dir + "/" + program;
}

// systemd writes the unit to a file, and reads it back at its next reload. In version 252, that
// alters ExecStart arguments that contain $ or ;. It also marks a unit with ExecStartEx as
// bad-setting, so that it can no longer be started by hand. Use ExecStartEx only for such
// arguments: a refused start is better than running a different command.
void add_command(Properties& out, const WorkloadSpec& spec) {
  const std::string program = program_of(spec);
  const auto has_special_character = [](const std::string& argument) {
    return argument.find_first_of("$;") != std::string::npos;
  };
  const bool ex = has_special_character(program) ||
                  std::any_of(spec.command.begin(), spec.command.end(), has_special_character);
  out.other(ex ? "ExecStartEx" : "ExecStart", ex ? "a(sasas)" : "a(sasb)", [&] {
    out.note(sd_bus_message_open_container(out.message(), 'a', ex ? "(sasas)" : "(sasb)"));
    out.note(sd_bus_message_open_container(out.message(), 'r', ex ? "sasas" : "sasb"));
    out.note(sd_bus_message_append(out.message(), "s", program.c_str()));
    out.texts(spec.command);
    if (ex) {
      out.texts({"no-env-expand"});
    } else {
      out.note(sd_bus_message_append(out.message(), "b", 0));  // its failure is not ignored
    }
    out.note(sd_bus_message_close_container(out.message()));
    out.note(sd_bus_message_close_container(out.message()));
  });
}

void add_execution(Properties& out, const WorkloadSpec& spec) {
  add_command(out, spec);
  // systemd forgets a successful unit at once. A job must stay until an agent has seen its result.
  if (spec.restart.when != RestartWhen::Always) out.flag("RemainAfterExit", true);
  if (spec.dynamic_user) {
    out.flag("DynamicUser", true);
  } else {
    out.text("User", spec.user.empty() ? "root" : spec.user);  // with its HOME and LOGNAME
  }
  out.flag("IgnoreSIGPIPE", false);  // as for a process
  if (spec.working_dir.empty()) return;
  // systemd rejects a path with "..".
  out.text("WorkingDirectory", std::filesystem::path(spec.working_dir).lexically_normal());
}

void add_environment(Properties& out, const std::string& unit, const StartProcess& order,
                     const WorkloadContext& context) {
  std::map<std::string, std::string> all = order.env;
  all.insert(context.env.begin(), context.env.end());
  std::vector<std::string> variables;
  variables.reserve(all.size());
  for (const auto& [name, value] : all) {
    if (order.spec.env.contains(name)) continue;
    variables.push_back(std::string(name).append("=").append(value));
  }
  out.other("Environment", "as", [&] { out.texts(variables); });
  if (!order.spec.env.empty()) {
    out.note(sd_bus_message_append(out.message(), "(sv)", "EnvironmentFiles", "a(sb)", 1,
                                   variables_file(context, unit, order).c_str(), 0));
  }
  // The same fields as in the agent's own log (agent/runtime/host/journal_fields.h).
  out.other("LogExtraFields", "aay", [&] {
    out.note(sd_bus_message_open_container(out.message(), 'a', "ay"));
    for (const std::string& field : {"MUSTER_WORKLOAD=" + order.spec.name,
                                     "MUSTER_INSTANCE=" + std::to_string(order.instance)}) {
      out.note(sd_bus_message_append_array(out.message(), 'y', field.data(), field.size()));
    }
    out.note(sd_bus_message_close_container(out.message()));
  });
}

void add_limits(Properties& out, const WorkloadSpec& spec) {
  out.number("MemoryMax", spec.limits.memory_bytes);
  if (spec.limits.memory_bytes != 0) {  // no swap beyond the limit, as for a process
    out.note(sd_bus_message_append(out.message(), "(sv)", "MemorySwapMax", "t", std::uint64_t{0}));
  }
  // Round up: systemd stores whole percents, and would truncate the rest at its next reload.
  const std::uint64_t percents = (std::uint64_t{spec.limits.cpu_millis} + 9) / 10;
  out.number("CPUQuotaPerSecUSec", percents * kMicrosPerPercent);
  out.number("TasksMax", spec.limits.pids);
  out.flag("Delegate", spec.delegate);
}

// Mounts empty directories over the hidden paths, and binds the shown paths into them.
void add_isolation(Properties& out, const StartProcess& order, const WorkloadContext& context) {
  const workloads::MountIsolation isolation = isolation_for(context, order.env);
  const auto there = [](const std::string& path) {
    std::error_code error;
    return std::filesystem::exists(path, error);
  };
  const NodeAction run_as_root{NodeAction::Kind::Run};
  if (!context.gate->allows(run_as_root)) out.flag("NoNewPrivileges", true);
  out.other("TemporaryFileSystem", "a(ss)", [&] {
    out.note(sd_bus_message_open_container(out.message(), 'a', "(ss)"));
    for (const std::string& path : isolation.hidden) {
      if (path == "/" || !there(path)) continue;
      out.note(sd_bus_message_append(out.message(), "(ss)", path.c_str(), "ro,mode=0755"));
    }
    out.note(sd_bus_message_close_container(out.message()));
  });
  std::vector<std::string> executable = isolation.shown;
  std::erase_if(executable,
                [&](const std::string& path) { return !workloads::needs_exec(isolation, path); });
  if (!executable.empty()) out.other("ExecPaths", "as", [&] { out.texts(executable); });
  out.other("BindPaths", "a(ssbt)", [&] {
    out.note(sd_bus_message_open_container(out.message(), 'a', "(ssbt)"));
    for (const std::string& path : isolation.shown) {
      if (!there(path)) continue;
      out.note(sd_bus_message_append(out.message(), "(ssbt)", path.c_str(), path.c_str(), 1,
                                     std::uint64_t{0}));
    }
    out.note(sd_bus_message_close_container(out.message()));
  });
}

}  // namespace

int append_command(sd_bus_message* message, const std::string& unit, const StartProcess& order,
                   const WorkloadContext& context) {
  Properties out(message);
  out.note(sd_bus_message_append(message, "ss", unit.c_str(), "replace"));
  out.note(sd_bus_message_open_container(message, 'a', "(sv)"));
  out.text("Description", "instance " + std::to_string(order.instance) + " of " + order.spec.name +
                              ", a workload of muster");
  out.text("Type", "exec");  // so that its start fails when the command cannot be executed
  // A shutdown then leaves it to the agent, which first waits for its replacement.
  out.other("Before", "as", [&] { out.texts({"muster.service"}); });
  add_execution(out, order.spec);
  add_environment(out, unit, order, context);
  add_limits(out, order.spec);
  out.number("TimeoutStopUSec", longest_grace_micros(order.spec));
  if (const std::string& signal = order.spec.stop_signal; !signal.empty())
    out.note(sd_bus_message_append(message, "(sv)", "KillSignal", "i",
                                   workloads::signal_number(signal)));
  if (order.spec.kill_mode == KillMode::Mixed) out.text("KillMode", "mixed");
  add_isolation(out, order, context);
  out.note(sd_bus_message_close_container(message));
  out.note(sd_bus_message_append(message, "a(sa(sv))", 0));
  return out.failed();
}

}  // namespace muster::agent
