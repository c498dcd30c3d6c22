// Writes the entries of an untrusted archive into a directory.
//
// A driver (files). Blocks; one thread. No link is followed when a file is created, so nothing is
// written outside the directory. The files are readable by all, and writable only by their owner.
// Errors: InvalidArgument if the archive is at fault, Exhausted if the disk is.
#pragma once

#include <cstdint>
#include <ctime>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/io/posix_file.h"

namespace muster::workloads {

// Called before the given number of bytes is written. An error aborts the operation.
using ReserveBytes = std::function<Status(std::uint64_t)>;

inline constexpr std::uint64_t kEntryBytes = 4096;  // disk overhead counted for each entry

[[nodiscard]] tl::unexpected<Error> bad_entry(const std::string& path, const std::string& what);

class TreeWriter {
 public:
  // `directory` must exist. An archive that exceeds `bytes_max` is rejected as an archive bomb.
  TreeWriter(std::string directory, std::uint64_t bytes_max, ReserveBytes reserve)
      : directory_(std::move(directory)), bytes_max_(bytes_max), reserve_(std::move(reserve)) {}

  struct File {
    std::uint64_t declared_bytes = 0;
    bool executable = false;
    std::time_t modified = 0;
  };
  using ReadPiece = std::function<Result<std::string_view>()>;  // empty at the end
  // A file or link replaces an earlier entry with the same path.
  [[nodiscard]] Status add_file(const std::string& path, const File& file, const ReadPiece& read);
  [[nodiscard]] Status add_link(const std::string& path, const std::string& target);
  [[nodiscard]] Status add_hard_link(const std::string& path, const std::string& other);
  [[nodiscard]] Status add_directory(const std::string& path);
  // Call this last, because a link may escape the directory through a link that is added later.
  [[nodiscard]] Status check_links() const;

 private:
  struct Place {
    Descriptor parent;
    std::string name;
  };
  [[nodiscard]] Result<Place> place_of(const std::string& path);  // creates missing parents
  [[nodiscard]] Result<Place> new_place(const std::string& path);
  [[nodiscard]] Status fits(std::uint64_t bytes) const;
  [[nodiscard]] Status count(std::uint64_t bytes);

  const std::string directory_;
  const std::uint64_t bytes_max_;
  const ReserveBytes reserve_;
  std::uint64_t written_ = 0;
};

}  // namespace muster::workloads
