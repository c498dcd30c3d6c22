#include "workloads/artifacts/posix_tree_writer.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>

#include "base/problem.h"
#include "base/quantity.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPathPartsMax = 100;

tl::unexpected<Error> entry_write_error(const std::string& path) {
  const int error = errno;
  const bool is_local = error == ENOSPC || error == EDQUOT || error == EIO || error == EROFS ||
                        error == EMFILE || error == ENFILE || error == ENOMEM;
  return fail(is_local ? Code::Exhausted : Code::InvalidArgument,
              "its entry " + in_quotes(path) +
                  " cannot be written: " + std::generic_category().message(error));
}

}  // namespace

tl::unexpected<Error> bad_entry(const std::string& path, const std::string& what) {
  return fail(Code::InvalidArgument, "its entry " + in_quotes(path) + " " + what);
}

Status TreeWriter::fits(std::uint64_t bytes) const {
  if (bytes <= bytes_max_ - written_) return {};
  return fail(Code::InvalidArgument, "it unpacks to more than " + size_text(bytes_max_) +
                                         ", and is refused as an archive bomb");
}

Status TreeWriter::count(std::uint64_t bytes) {
  return fits(bytes).and_then([&] {
    written_ += bytes;
    return reserve_(bytes);
  });
}

Result<TreeWriter::Place> TreeWriter::place_of(const std::string& path) {
  std::vector<std::string> parts;
  for (const fs::path& part : fs::path(path)) {
    if (part.is_absolute() || part == "..") return bad_entry(path, "leaves the directory");
    if (!part.empty() && part != ".") parts.push_back(part);
  }
  if (parts.size() > kPathPartsMax) return bad_entry(path, "is nested too deeply");
  constexpr int kFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  Place place{Descriptor(::open(directory_.c_str(), kFlags)), parts.empty() ? "" : parts.back()};
  if (!place.parent.good()) return entry_write_error(path);
  for (std::size_t i = 0; i + 1 < parts.size(); ++i) {
    const bool is_new = ::mkdirat(place.parent.get(), parts[i].c_str(), 0755) == 0;
    if (!is_new && errno != EEXIST) return entry_write_error(path);
    Descriptor next(::openat(place.parent.get(), parts[i].c_str(), kFlags));
    if (!next.good() && (errno == ENOTDIR || errno == ELOOP))
      return bad_entry(path, "lies below a link or a file");
    if (!next.good() || (is_new && ::fchmod(next.get(), 0755) != 0)) return entry_write_error(path);
    if (Status counted = is_new ? count(kEntryBytes) : Status(); !counted)
      return tl::unexpected(counted.error());
    place.parent = std::move(next);
  }
  return place;
}

Result<TreeWriter::Place> TreeWriter::new_place(const std::string& path) {
  Result<Place> place = count(kEntryBytes).and_then([&] { return place_of(path); });
  if (place) ::unlinkat(place->parent.get(), place->name.c_str(), 0);
  return place;
}

Status TreeWriter::add_directory(const std::string& path) {
  // An existing directory counts too, so that an archive of only directories reaches the limit.
  return count(kEntryBytes)
      .and_then([&] { return place_of(fs::path(path) / "x"); })
      .map([](const Place& /*made*/) {});
}

Status TreeWriter::add_link(const std::string& path, const std::string& target) {
  return new_place(path).and_then([&](const Place& place) {
    return ::symlinkat(target.c_str(), place.parent.get(), place.name.c_str()) == 0
               ? Status()
               : entry_write_error(path);
  });
}

Status TreeWriter::add_hard_link(const std::string& path, const std::string& other) {
  const Result<Place> source = place_of(other);
  if (!source) return tl::unexpected(source.error());
  // GNU tar writes a hard link to itself for a file that was listed twice.
  if (fs::path(path).lexically_normal() == fs::path(other).lexically_normal())
    return count(kEntryBytes);
  return new_place(path).and_then([&](const Place& place) {
    const int linked = ::linkat(source->parent.get(), source->name.c_str(), place.parent.get(),
                                place.name.c_str(), 0);
    return linked == 0 ? Status() : entry_write_error(path);
  });
}

Status TreeWriter::add_file(const std::string& path, const File& file, const ReadPiece& read) {
  const Result<Place> place = fits(file.declared_bytes).and_then([&] { return new_place(path); });
  if (!place) return tl::unexpected(place.error());
  const Descriptor created(::openat(place->parent.get(), place->name.c_str(),
                                    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!created.good()) return entry_write_error(path);
  std::uint64_t missing = file.declared_bytes;
  while (true) {
    const Result<std::string_view> piece = read();
    if (!piece) return tl::unexpected(piece.error());
    if (piece->empty()) break;
    if (Status counted = count(piece->size()); !counted) return counted;
    if (!write_all(created.get(), *piece)) return entry_write_error(path);
    missing -= std::min<std::uint64_t>(missing, piece->size());
  }
  // libarchive returns no data for a sparse file that is a single hole.
  if (Status counted = count(missing); !counted) return counted;
  if (missing != 0 && ::ftruncate(created.get(), static_cast<off_t>(file.declared_bytes)) != 0)
    return entry_write_error(path);
  // Keep the modification time: Python compares it with the time stored in compiled bytecode.
  const std::array<timespec, 2> times{{{file.modified, 0}, {file.modified, 0}}};
  if (::fchmod(created.get(), file.executable ? 0755 : 0644) != 0 ||
      ::futimens(created.get(), times.data()) != 0)
    return entry_write_error(path);
  return {};
}

Status TreeWriter::check_links() const {
  std::error_code error;
  const fs::path root = fs::canonical(directory_, error);
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end;
       at.increment(error)) {
    if (!at->is_symlink(error)) continue;
    std::error_code loop;
    const fs::path written = fs::read_symlink(at->path(), loop);
    const fs::path target = fs::weakly_canonical(at->path().parent_path() / written, loop);
    if (loop || written.is_absolute() || *target.lexically_relative(root).begin() == "..")
      return bad_entry(at->path().lexically_relative(root), "is a link that leaves the directory");
  }
  if (error) return fail(Code::Exhausted, "its files cannot be read: " + error.message());
  return {};
}

}  // namespace muster::workloads
