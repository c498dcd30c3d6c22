#include "workloads/logs/posix_logs.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kBlockBytes = 64 * 1024;

Descriptor open_file(const std::string& path, int flags) {
  return Descriptor(::open(path.c_str(), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0640));
}

tl::unexpected<Error> file_error(const std::string& verb, const std::string& path, int error) {
  const Code code = error == ENOENT || error == ENOTDIR ? Code::NotFound
                    : error == EACCES || error == EPERM || error == ELOOP || error == EROFS
                        ? Code::PermissionDenied
                    : error == ENOSPC || error == EDQUOT || error == EFBIG || error == EMFILE
                        ? Code::Exhausted
                        : Code::Internal;
  return fail(code, "cannot " + verb + " the output file " + path + ": " +
                        std::error_code(error, std::generic_category()).message());
}

std::string rotated(const std::string& path, int age) {
  return age == 0 ? path : path + "." + std::to_string(age);
}

// To the first line that begins at `offset` or later.
void seek_line(int file, std::uint64_t offset) {
  std::vector<char> block(kBlockBytes);
  const ssize_t got = ::pread(file, block.data(), block.size(), static_cast<off_t>(offset - 1));
  const std::size_t end =
      std::string_view(block.data(), got < 0 ? 0 : static_cast<std::size_t>(got)).find('\n');
  ::lseek(file, static_cast<off_t>(offset + (end == std::string_view::npos ? 0 : end)), SEEK_SET);
}

// Copies all that is in `from`, to the moment before it returns, or `left` bytes of it.
Status copy(int from, const std::string& from_path, const std::string& to_path,
            std::uint64_t left) {
  const Descriptor to = open_file(to_path, O_WRONLY | O_CREAT | O_TRUNC);
  if (to.get() < 0) return file_error("make", to_path, errno);
  std::vector<char> block(kBlockBytes);
  while (true) {
    const ssize_t got = ::read(from, block.data(), std::min<std::uint64_t>(block.size(), left));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return file_error("read", from_path, errno);
    if (got == 0) return {};
    left -= static_cast<std::uint64_t>(got);
    if (!write_all(to.get(), {block.data(), static_cast<std::size_t>(got)})) {
      return file_error("write", to_path, errno);
    }
  }
}

}  // namespace

Status rotate_if_larger(const std::string& path, std::uint64_t max_bytes, int keep,
                        std::uint64_t kept_bytes_max) {
  struct stat info {};
  const bool small =
      ::lstat(path.c_str(), &info) == 0
          ? S_ISREG(info.st_mode) && static_cast<std::uint64_t>(info.st_size) <= max_bytes
          : errno == ENOENT;
  if (small) return {};  // as nearly all are
  const Descriptor file = open_file(path, O_RDWR);
  if (file.get() < 0) {
    if (errno == ENOENT) return {};
    return file_error("rotate", path, errno);
  }
  if (::fstat(file.get(), &info) != 0) return file_error("rotate", path, errno);
  if (!S_ISREG(info.st_mode)) {
    return fail(Code::PermissionDenied, "the output file " + path + " is not a regular file");
  }
  if (static_cast<std::uint64_t>(info.st_size) <= max_bytes) return {};

  if (keep > 0) {
    const std::string fresh = path + ".new";
    ::unlink(rotated(path, keep).c_str());  // first: a full disk needs its space for the copy
    const auto size = static_cast<std::uint64_t>(info.st_size);
    if (size > kept_bytes_max) seek_line(file.get(), size - kept_bytes_max);
    if (Status copied = copy(file.get(), path, fresh, kept_bytes_max); !copied) {
      ::unlink(fresh.c_str());
      return copied;
    }
    for (int age = keep; age > 1; --age) {
      const std::string from = rotated(path, age - 1);
      if (::rename(from.c_str(), rotated(path, age).c_str()) != 0 && errno != ENOENT) {
        return file_error("rename", from, errno);
      }
    }
    if (::rename(fresh.c_str(), rotated(path, 1).c_str()) != 0) {
      return file_error("rename", fresh, errno);
    }
  }
  if (::ftruncate(file.get(), 0) != 0) return file_error("cut", path, errno);
  return {};
}

}  // namespace muster::workloads
