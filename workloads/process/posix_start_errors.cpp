#include "workloads/process/posix_start_errors.h"

#include <cerrno>
#include <system_error>

namespace muster::workloads {
namespace {

std::string system_text(int error) {
  return std::error_code(error, std::generic_category()).message();
}

Code code_of(int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR: return Code::NotFound;
    case EACCES:
    case EPERM:
    case EROFS:
    case ELOOP: return Code::PermissionDenied;
    case EAGAIN:
    case ENOMEM:
    case EMFILE:
    case ENFILE:
    case ENOSPC:
    case EDQUOT: return Code::Exhausted;
    case ENOEXEC:
    case E2BIG:
    case EISDIR: return Code::InvalidArgument;
    default: return Code::Internal;
  }
}

bool has_nul(const std::string& text) { return text.find('\0') != std::string::npos; }

}  // namespace

tl::unexpected<Error> start_error(const ProcessStart& start, Code code, const std::string& why) {
  if (start.instance == 0) return fail(code, why);
  return fail(code, "cannot start instance " + std::to_string(start.instance) + ": " + why);
}

tl::unexpected<Error> start_error(const ProcessStart& start, const std::string& what, int error) {
  return start_error(start, code_of(error), what + ": " + system_text(error));
}

Status check_start_strings(const ProcessStart& start) {
  const auto bad = [&](const std::string& why) {
    return start_error(start, Code::InvalidArgument, why);
  };
  if (start.command.empty() || start.command[0].empty()) return bad("its command is empty");
  for (const std::string& word : start.command) {
    if (has_nul(word)) return bad("its command holds a zero byte");
  }
  for (const auto& [name, value] : start.env) {
    if (name.empty() || name.find('=') != std::string::npos || has_nul(name) || has_nul(value)) {
      return bad("its environment variable \"" + name + "\" has no valid name or value");
    }
  }
  if (has_nul(start.working_dir) || has_nul(start.output_path)) {
    return bad("a path of it holds a zero byte");
  }
  return {};
}

}  // namespace muster::workloads
