#include "base/io/posix_open.h"

#include <cerrno>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

namespace muster {
namespace {

Opened opened_or_error(int number) { return {Descriptor(number), number < 0 ? errno : 0}; }

Opened connect_socket(const std::string& path) {
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  path.copy(to.sun_path, sizeof to.sun_path - 1);
  Opened socket = opened_or_error(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket.error == 0 &&
      ::connect(socket.descriptor.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0)
    return opened_or_error(-1);
  return socket;
}

}  // namespace

Opened open_path(OpenFor purpose, const std::string& path) {
  if (purpose == OpenFor::Connect) return connect_socket(path);
  if (purpose == OpenFor::Stat) return opened_or_error(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return opened_or_error(-1);
  if (!S_ISREG(status.st_mode)) return {Descriptor(), S_ISDIR(status.st_mode) ? EISDIR : EINVAL};
  return opened_or_error(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
}

}  // namespace muster
