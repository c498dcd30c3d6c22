#include "workloads/process/posix_machine.h"

#include <filesystem>
#include <system_error>

#include <sys/utsname.h>

namespace muster::workloads {

std::string machine() {
  std::error_code error;
  std::filesystem::directory_iterator entry("/proc/sys/fs/binfmt_misc", error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    if (entry->path().filename().string().starts_with("qemu-")) return {};
  }
  utsname names{};
  return ::uname(&names) == 0 ? names.machine : "";
}

}  // namespace muster::workloads
