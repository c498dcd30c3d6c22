#include "workloads/process/posix_tool_output.h"

#include <cerrno>

#include <sys/mman.h>
#include <sys/wait.h>

#include "base/io/posix_file.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {

std::string tool_output_of(const std::vector<std::string>& command) {
  constexpr std::size_t kPrintedBytesMax = std::size_t{4} << 20;
  const Descriptor output(::memfd_create("muster-printed", MFD_CLOEXEC));
  ProcessStart start;
  start.command = {"timeout", "5"};
  start.command.insert(start.command.end(), command.begin(), command.end());
  start.output = output.get();
  const auto process = output.good() ? start_process(start) : fail(Code::Exhausted, "");
  int status = 1;
  while (process && ::waitpid(static_cast<pid_t>(process->pid), &status, 0) < 0 && errno == EINTR)
    continue;
  std::string text;
  const bool read = status == 0 && ::lseek(output.get(), 0, SEEK_SET) == 0 &&
                    read_up_to(output.get(), kPrintedBytesMax, text);
  return read && text.size() < kPrintedBytesMax ? text : "";
}

}  // namespace muster::workloads
