#include "cli/posix_file_tree.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>

#include <fcntl.h>

#include "base/io/posix_file.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kEntriesMax = 16 * kFilesMax;  // directory symlinks can multiply the entries

// Returns why a directory entry is skipped unless the user names it explicitly, or an empty string
// if the entry is stored.
std::string why_left_out(const std::string& name, bool with_dot_files) {
  if (name == ".git" || name == ".hg" || name == ".svn") return "it belongs to version control";
  if (name == ".env" || name.starts_with(".env."))
    return "it may hold secrets, and viewers can read config sets; name it to store it";
  if (name.starts_with('.') && name.ends_with(".swp")) return "it is an editor's swap file";
  return name.starts_with('.') && !with_dot_files ? "its name begins with a dot" : "";
}

class TreeReader {
 public:
  explicit TreeReader(bool with_dot_files) : with_dot_files_(with_dot_files) {}

  Status add_file(const std::string& name, const std::string& path) {
    if (tree.files.size() == kFilesMax) return too_many();
    Result<std::string> bytes = read_bytes(path, kFileBytesMax);
    if (!bytes) return tl::unexpected(bytes.error());
    bytes_ += bytes->size();
    PutFile& file = tree.files.emplace_back(PutFile{name, std::move(*bytes)});
    if (bytes_ > kSetBytesMax) return check_files(tree.files);
    std::error_code error;
    const fs::file_status status = fs::status(path, error);
    if (path == "-" || !fs::is_regular_file(status)) return {};
    const auto mode = static_cast<std::uint32_t>(status.permissions());
    if ((mode & 07000) != 0) note(name, "is stored without its setuid, setgid and sticky bits");
    if ((mode & 0777) != kDefaultFileMode) file.mode = mode & 0777;
    return {};
  }

  // `prefix` is empty, or a name followed by a slash.
  Status add_directory(const std::string& prefix, const fs::path& directory) {
    std::error_code error;
    const fs::path real = fs::canonical(directory, error);
    if (!error && !within_.insert(real).second) {
      note(prefix, "is left out: it is a link to a directory that contains it");
      return {};
    }
    std::set<fs::path> entries;
    for (fs::directory_iterator at(directory, error), end; !error && at != end;
         at.increment(error)) {
      if (++entries_ > kEntriesMax) return too_many();
      entries.insert(at->path());
    }
    if (error)
      return fail(Code::InvalidArgument,
                  "cannot read all of " + directory.string() + ": " + error.message());
    if (entries.empty() && !prefix.empty()) note(prefix, "is left out: it is an empty directory");
    for (const fs::path& entry : entries) {
      if (Status added = add_entry(prefix + entry.filename().string(), entry); !added) return added;
    }
    within_.erase(real);
    return {};
  }

  FileTree tree;

 private:
  static Status too_many() {
    return fail(Code::InvalidArgument,
                "a config set has at most " + std::to_string(kFilesMax) + " files");
  }
  void note(const std::string& name, const std::string& what) {
    tree.notes.push_back(in_quotes(name) + " " + what);
  }

  Status add_entry(const std::string& name, const fs::path& path) {
    std::error_code error;
    const fs::file_status status = fs::status(path, error);
    const bool is_link = fs::is_symlink(path, error);
    std::string why = why_left_out(path.filename(), with_dot_files_);
    if (why.empty() && !fs::is_regular_file(status) && !fs::is_directory(status)) {
      if (!is_link && !fs::exists(status))
        return add_file(name, path);  // reports why the file cannot be read
      why = fs::exists(status) ? "it is neither a file nor a directory"
                               : "it is a link that leads nowhere";
    }
    if (!why.empty()) {
      note(name, "is left out: " + why);
      return {};
    }
    if (is_link)
      note(name, "is a link, and is stored as a copy of " +
                     in_quotes(fs::read_symlink(path, error).string()));
    if (is_link && (status.permissions() & fs::perms::others_read) == fs::perms::none)
      note(name, "is private on this machine, and viewers can read config sets");
    return fs::is_directory(status) ? add_directory(name + "/", path) : add_file(name, path);
  }

  const bool with_dot_files_;
  std::set<fs::path> within_;
  std::size_t entries_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace

Result<std::string> read_bytes(const std::string& path, std::size_t bytes_max) {
  const std::string name = path == "-" ? "stdin" : path;
  const Descriptor file(path == "-" ? ::dup(STDIN_FILENO)
                                    : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string bytes;
  if (!file.good() || !read_up_to(file.get(), bytes_max + 1, bytes)) {
    return fail(errno == ENOENT ? Code::NotFound : Code::InvalidArgument,
                "cannot read " + name + ": " + std::generic_category().message(errno));
  }
  if (bytes.size() <= bytes_max) return bytes;
  return fail(Code::InvalidArgument,
              name + " is too large: " +
                  (bytes_max == kFileBytesMax ? "a file has at most 4 MiB"
                                              : "a secret has at most 512 KiB"));
}

Result<FileTree> read_paths(const std::vector<std::string>& paths, bool with_dot_files) {
  TreeReader reader(with_dot_files);
  for (const std::string& written : paths) {
    if (written == "-")
      return fail(Code::InvalidArgument, "standard input needs a name: write NAME=-");
    std::error_code error;
    const std::size_t equals = fs::exists(written, error) ? written.npos : written.find('=');
    const bool is_named = equals != written.npos;
    const std::string path = is_named ? written.substr(equals + 1) : written;
    const std::string name =
        is_named ? written.substr(0, equals) : fs::path(path).filename().string();
    const bool is_directory = path != "-" && fs::is_directory(path, error);
    if (is_directory && !is_named && paths.size() > 1) {
      reader.tree.notes.push_back(
          "the files of " + in_quotes(path) +
          " are stored at the top of the config set; NAME=DIRECTORY keeps them in a directory");
    }
    const Status added = is_directory ? reader.add_directory(is_named ? name + "/" : "", path)
                                      : reader.add_file(name, path);
    if (!added) return tl::unexpected(added.error());
  }
  return check_files(reader.tree.files).map([&] { return std::move(reader.tree); });
}

}  // namespace muster::agent
