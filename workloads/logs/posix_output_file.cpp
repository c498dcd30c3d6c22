#include "workloads/logs/posix_output_file.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace muster::workloads {

bool OutputFile::open() {
  struct stat on_disk {};
  struct stat ours {};
  const bool same = file_.good() && ::stat(path_.c_str(), &on_disk) == 0 &&
                    ::fstat(file_.get(), &ours) == 0 && on_disk.st_ino == ours.st_ino &&
                    on_disk.st_dev == ours.st_dev;
  if (!same) {
    file_ = Descriptor(::open(
        path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0640));
    if (!file_.good() || ::fstat(file_.get(), &ours) != 0) return false;
    if (!S_ISREG(ours.st_mode)) {
      errno = EINVAL;
      file_.reset();
      return false;
    }
  }
  size_ = static_cast<std::uint64_t>(ours.st_size);  // another process may have truncated it
  return true;
}

void OutputFile::rotate() {
  const auto aged = [this](int age) {
    return age == 0 ? path_ : path_ + "." + std::to_string(age);
  };
  ::unlink(aged(keep_).c_str());
  for (int age = keep_; age > 0; --age) ::rename(aged(age - 1).c_str(), aged(age).c_str());
  file_.reset();
}

bool OutputFile::write(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!open()) return false;
    const std::uint64_t room = size_ < max_bytes_ ? max_bytes_ - size_ : 0;
    std::size_t take = bytes.size();
    if (take > room) {
      const auto end = room > 0 ? bytes.rfind('\n', room - 1) : std::string_view::npos;
      take = end != std::string_view::npos ? end + 1 : size_ == 0 ? std::size_t{room} : 0;
    }
    if (take > 0 && !write_all(file_.get(), bytes.substr(0, take))) return false;
    bytes.remove_prefix(take);
    if (!bytes.empty()) rotate();
  }
  return true;
}

bool OutputFile::put(std::string_view bytes) {
  if (write(bytes)) return true;
  error_ = errno;
  return false;
}

bool OutputFile::append(std::string_view bytes) {
  const int before = std::exchange(error_, 0);
  if (lost_ > 0) {
    const std::string gap = "muster: " + std::to_string(lost_) +
                            " bytes of output are lost here: " +
                            std::error_code(before, std::generic_category()).message() + "\n";
    if (!put(gap)) {
      lost_ += bytes.size();
      return true;  // the loss was already reported
    }
    lost_ = 0;
  }
  if (put(bytes)) return true;
  lost_ += bytes.size();
  return before != 0;
}

}  // namespace muster::workloads
