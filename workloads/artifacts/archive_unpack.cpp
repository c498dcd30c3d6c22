#include "workloads/artifacts/archive_unpack.h"

#include <algorithm>
#include <clocale>
#include <filesystem>
#include <memory>
#include <system_error>
#include <vector>

#include <archive.h>
#include <archive_entry.h>

#include "base/problem.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

// The unpacked size may reach a fixed limit or a multiple of the archive's size, whichever is
// larger.
constexpr std::uint64_t kUnpackedBytesAlways = std::uint64_t{256} << 20;
constexpr std::uint64_t kUnpackedRatioMax = 100;
constexpr std::size_t kReadBytes = std::size_t{64} << 10;

// Switches this thread to UTF-8. In the "C" locale, libarchive returns only ASCII names.
class Utf8Locale {
 public:
  Utf8Locale() : own_(::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr)), before_(::uselocale(own_)) {}
  ~Utf8Locale() {
    ::uselocale(before_);
    if (own_ != nullptr) ::freelocale(own_);
  }
  Utf8Locale(const Utf8Locale&) = delete;
  Utf8Locale& operator=(const Utf8Locale&) = delete;

 private:
  locale_t own_;
  locale_t before_;
};

tl::unexpected<Error> unreadable(archive* from) {
  const char* why = archive_error_string(from);
  return fail(Code::InvalidArgument,
              "it cannot be unpacked: " + in_quotes(why != nullptr ? why : "it is damaged"));
}

Status write_entry(archive* from, archive_entry* entry, TreeWriter& tree,
                   std::vector<char>& buffer) {
  const char* const path = archive_entry_pathname(entry);
  if (path == nullptr) return fail(Code::InvalidArgument, "an entry has no readable name");
  if (const char* const other = archive_entry_hardlink(entry))
    return tree.add_hard_link(path, other);
  if (const char* const target = archive_entry_symlink(entry)) return tree.add_link(path, target);
  if (archive_entry_filetype(entry) == AE_IFDIR) return tree.add_directory(path);
  if (archive_entry_filetype(entry) != AE_IFREG)
    return bad_entry(path, "is no file, directory or link");
  const TreeWriter::File file{
      static_cast<std::uint64_t>(std::max<la_int64_t>(archive_entry_size(entry), 0)),
      (archive_entry_perm(entry) & 0111) != 0, archive_entry_mtime(entry)};
  return tree.add_file(path, file, [&]() -> Result<std::string_view> {
    const la_ssize_t got = archive_read_data(from, buffer.data(), buffer.size());
    if (got < 0) return unreadable(from);
    return std::string_view(buffer.data(), static_cast<std::size_t>(got));
  });
}

}  // namespace

Status unpack_archive(const std::string& file, const std::string& directory,
                      const ReserveBytes& reserve) {
  const Utf8Locale locale;
  const std::unique_ptr<archive, decltype(&archive_read_free)> from(archive_read_new(),
                                                                    archive_read_free);
  if (!from) return fail(Code::Exhausted, "out of memory");
  for (const auto support : {archive_read_support_format_tar, archive_read_support_format_zip,
                             archive_read_support_filter_gzip, archive_read_support_filter_xz,
                             archive_read_support_filter_bzip2, archive_read_support_filter_zstd})
    support(from.get());
  std::error_code error;
  const std::uint64_t size = fs::file_size(file, error);
  if (error || archive_read_open_filename(from.get(), file.c_str(), kReadBytes) != ARCHIVE_OK)
    return fail(Code::InvalidArgument, "it is no tar or zip archive: write unpack: false");
  TreeWriter tree(directory, std::max(kUnpackedBytesAlways, kUnpackedRatioMax * size), reserve);
  std::vector<char> buffer(kReadBytes);
  archive_entry* entry = nullptr;
  for (int read = 0; (read = archive_read_next_header(from.get(), &entry)) != ARCHIVE_EOF;) {
    if (read < ARCHIVE_WARN) return unreadable(from.get());
    if (Status written = write_entry(from.get(), entry, tree, buffer); !written) return written;
  }
  return tree.check_links();
}

}  // namespace muster::workloads
