#include "agent/runtime/workloads/posix_unit_variables.h"

#include <cerrno>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>

#include "base/io/posix_file.h"
#include "configuration/posix_files.h"

namespace muster::agent {
namespace {

std::string variables_directory(const WorkloadContext& context) {
  return directory_of(context.outputs.directory) + "/units";
}

// Between double quotes, only the quote and the backslash need escaping: systemd.exec(5).
std::string variable_line(const std::string& name, const std::string& value) {
  std::string line = name + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') line += '\\';
    line += c;
  }
  return line + "\"\n";
}

Status variables_error(const char* verb, const std::string& path, int error) {
  return fail(Code::Internal, std::string("cannot ") + verb + " the variables in " + path + ": " +
                                  std::generic_category().message(error));
}

}  // namespace

std::string variables_file(const WorkloadContext& context, const std::string& unit) {
  return variables_directory(context) + "/" + unit;
}

std::string variables_file(const WorkloadContext& context, const std::string& unit,
                           const StartProcess& order) {
  if (!has_secret_variables(order.spec)) return variables_file(context, unit);
  return configuration::PosixFiles::own_file(context.files_dir, order.instance);
}

Status write_variables(const std::string& file, const StartProcess& order) {
  std::string text;
  for (const auto& [name, value] : order.env) {
    if (order.spec.env.contains(name)) text += variable_line(name, value);
  }
  if (::mkdir(directory_of(file).c_str(), 0700) != 0 && errno != EEXIST) {
    return variables_error("write", file, errno);
  }
  const Descriptor out(
      ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!out.good() || !write_all(out.get(), text)) return variables_error("write", file, errno);
  return {};
}

Status remove_variables(const std::string& file) {
  if (::unlink(file.c_str()) == 0 || errno == ENOENT) return {};
  return variables_error("remove", file, errno);
}

Status remove_left_variables(const WorkloadContext& context) {
  const std::string directory = variables_directory(context);
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    const std::filesystem::path unit = "/run/systemd/transient" / at->path().filename();
    if (::access(unit.c_str(), F_OK) == 0) continue;
    if (Status removed = remove_variables(at->path()); !removed) return removed;
  }
  if (!error || error == std::errc::no_such_file_or_directory) return {};
  return variables_error("list", directory, error.value());
}

}  // namespace muster::agent
