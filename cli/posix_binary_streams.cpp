#include "cli/posix_binary_streams.h"

#include <cerrno>
#include <csignal>
#include <system_error>

#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"

namespace muster::agent {
namespace {

tl::unexpected<Error> stream_error(const std::string& what) {
  return fail(Code::DataLoss, "cannot " + what + ": " + std::generic_category().message(errno));
}

}  // namespace

Result<std::string> read_binary_input(std::size_t bytes_max) {
  if (::isatty(STDIN_FILENO) == 1) {
    return fail(Code::InvalidArgument,
                "standard input is a terminal: redirect it from a file or a pipe");
  }
  std::string bytes;
  if (!read_up_to(STDIN_FILENO, bytes_max + 1, bytes)) return stream_error("read standard input");
  if (bytes.size() <= bytes_max) return bytes;
  return fail(Code::Exhausted,
              "standard input has more than " + std::to_string(bytes_max) + " bytes");
}

Status check_binary_output() {
  struct stat about {};
  if (::fstat(STDOUT_FILENO, &about) != 0) return stream_error("write to standard output");
  if (::isatty(STDOUT_FILENO) != 1) return {};
  return fail(Code::InvalidArgument,
              "standard output is a terminal: redirect it to a file or a pipe");
}

Status write_binary_output(std::string_view bytes) {
  std::signal(SIGPIPE, SIG_IGN);
  struct stat about {};
  if (!write_all(STDOUT_FILENO, bytes) || ::fstat(STDOUT_FILENO, &about) != 0 ||
      (S_ISREG(about.st_mode) && ::fsync(STDOUT_FILENO) != 0)) {
    return stream_error("write to standard output");
  }
  return {};
}

}  // namespace muster::agent
