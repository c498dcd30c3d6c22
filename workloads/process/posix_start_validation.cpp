#include "workloads/process/posix_start_validation.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "workloads/process/posix_user.h"

namespace muster::workloads {
namespace {

// A disk is nearly full if its free space is below both the byte and the percent limit.
constexpr std::uint64_t kFreeBytesMin = std::uint64_t{64} << 20;
constexpr std::uint64_t kFreePercentMin = 2;
constexpr std::uint64_t kFreeInodesMin = 32;

enum class Found { Missing, NotExecutable, Perhaps };

Found examine_path(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0)
    return errno == ENOENT || errno == ENOTDIR ? Found::Missing : Found::Perhaps;
  return (found.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) == 0 ? Found::NotExecutable
                                                              : Found::Perhaps;
}

bool has_unexpanded_variable(const std::string& path) {
  return path.find("$(") != std::string::npos;
}

}  // namespace

Status check_start(const ProcessStart& start) {
  if (const auto user = find_user(start.user); !user && user.error().code == Code::NotFound)
    return tl::unexpected(user.error());
  const std::string& directory = start.working_dir;
  if (has_unexpanded_variable(directory)) return {};
  if (!directory.empty() && examine_path(directory) == Found::Missing)
    return fail(Code::NotFound, "there is no working directory " + directory);
  const std::string& name = start.command.front();
  const std::string base = directory + "/";
  Found best = Found::Missing;
  for (const std::string& candidate : find_candidates(start)) {
    if (has_unexpanded_variable(candidate)) return {};
    best = std::max(best, examine_path(candidate.starts_with('/') ? candidate : base + candidate));
  }
  if (best == Found::Missing) return fail(Code::NotFound, "there is no command " + name);
  if (best == Found::NotExecutable)
    return fail(Code::PermissionDenied, name + " is not executable");
  return {};
}

std::string missing_dependency_of(const std::string& program) {
  constexpr std::size_t kLineBytesMax = 256;  // the kernel reads no more of a #! line
  const Descriptor file(::open(program.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.good()) return errno == ENOENT || errno == ENOTDIR ? "" : "what it needs to run";
  std::string line(kLineBytesMax, '\0');
  const ssize_t got = ::pread(file.get(), line.data(), line.size(), 0);
  line.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  if (!line.starts_with("#!")) return "the loader that it was built for";
  line = line.substr(2, line.find('\n') - 2);
  if (line.ends_with('\r')) {
    return "the interpreter of its first line, which ends with a carriage return (save it with "
           "Unix line ends)";
  }
  line.erase(0, line.find_first_not_of(" \t"));
  return "its interpreter " + line.substr(0, line.find_first_of(" \t"));
}

std::string directory_trouble(const std::string& directory, bool was_full) {
  const std::string its = "its state directory " + directory;
  struct statvfs found {};
  if (::access(directory.c_str(), W_OK) != 0 || ::statvfs(directory.c_str(), &found) != 0)
    return its + " cannot be written: " + std::generic_category().message(errno);
  // A file system that has given up after an error may still be mounted for writing.
  const Descriptor probe(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (!probe.good() && (errno == EROFS || errno == EIO))
    return its + " cannot be written: " + std::generic_category().message(errno);
  const bool root = ::geteuid() == 0;
  const std::uint64_t margin = was_full ? 2 : 1;
  constexpr std::uint64_t kKeptByExt4 = 4096;  // blocks, at most, that root cannot use either
  const std::uint64_t for_root =
      found.f_bfree - std::min<std::uint64_t>(found.f_bfree, kKeptByExt4);
  const std::uint64_t free =
      std::max<std::uint64_t>(found.f_bavail, root ? for_root : 0) * found.f_frsize;
  const std::uint64_t size = std::uint64_t{found.f_blocks} * found.f_frsize;
  if (free < margin * std::min(kFreeBytesMin, size / 100 * kFreePercentMin))
    return its + " is full, or nearly";
  if (found.f_files != 0 && (root ? found.f_ffree : found.f_favail) < margin * kFreeInodesMin)
    return its + " has no free inodes, or nearly";
  return "";
}

}  // namespace muster::workloads
