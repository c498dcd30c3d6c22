#include "base/io/posix_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>

namespace muster {

bool read_up_to(int file, std::size_t most, std::string& into) {
  constexpr std::size_t kFirstBytes = 4096;
  into.clear();
  std::size_t filled = 0;
  while (filled < most) {
    if (filled == into.size()) into.resize(std::min(most, std::max(kFirstBytes, 2 * filled)));
    const ssize_t got = ::read(file, into.data() + filled, into.size() - filled);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return false;
    if (got == 0) break;
    filled += static_cast<std::size_t>(got);
  }
  into.resize(filled);
  return true;
}

bool write_all(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = ::write(file, bytes.data(), bytes.size());
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote <= 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(wrote));
  }
  return true;
}

bool replace_file(const std::string& path, std::string_view bytes) {
  const std::string draft = path + ".new";
  const Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640));
  return file.good() && write_all(file.get(), bytes) && ::fsync(file.get()) == 0 &&
         ::rename(draft.c_str(), path.c_str()) == 0 && sync_directory(directory_of(path));
}

std::string ca_file_or_default(const std::string& given) {
  static const std::string found = []() -> const char* {
    if (::access("/usr/lib/ssl/certs", F_OK) == 0) return "";
    for (const char* path :
         {"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem", "/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/cert.pem"}) {
      if (::access(path, R_OK) == 0) return path;
    }
    return "";
  }();
  return given.empty() ? found : given;
}

std::chrono::seconds ca_cache_lifetime(const std::string& given) {
  constexpr std::chrono::seconds kLongest{60};
  const std::string file = ca_file_or_default(given);
  struct stat status {};
  if (::stat(file.empty() ? "/etc/ssl/certs/ca-certificates.crt" : file.c_str(), &status) != 0)
    return kLongest;
  const auto age = std::chrono::system_clock::now() -
                   std::chrono::system_clock::from_time_t(status.st_ctime + 1);
  return std::min(std::chrono::floor<std::chrono::seconds>(std::chrono::abs(age)), kLongest);
}

bool read_file(const std::string& path, std::size_t most, std::string& into) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return false;
  if (!S_ISREG(status.st_mode)) {  // opening a device may set something off
    errno = S_ISDIR(status.st_mode) ? EISDIR : EINVAL;
    return false;
  }
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  return file.good() && read_up_to(file.get(), most, into);
}

std::string directory_of(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path().string();
  return parent.empty() ? "." : parent;
}

bool sync_directory(const std::string& directory) {
  const Descriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return opened.good() && ::fsync(opened.get()) == 0;
}

}  // namespace muster
