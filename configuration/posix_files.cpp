#include "configuration/posix_files.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <random>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/wire/protobuf_codec.h"
#include "workloads/process/posix_user.h"

namespace muster::configuration {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kSupplyPrefix = "supply-";

tl::unexpected<Error> cannot(const char* verb, const std::string& what, int error = errno) {
  return fail(Code::Internal, std::string("cannot ") + verb + " " + what + ": " +
                                  std::generic_category().message(error) + " (run_dir)");
}

// With this mode whatever the umask is; those above it for everybody.
Status make_path(const std::string& path, mode_t mode) {
  if (::access(path.c_str(), F_OK) == 0) return {};
  if (Status above = make_path(directory_of(path), 0755); !above) return above;
  if (::mkdir(path.c_str(), mode) != 0 && errno != EEXIST) return cannot("make", path);
  return ::chmod(path.c_str(), mode) == 0 ? Status() : cannot("make", path);
}

// A new file; `path` is what errors call it.
Status write_new(const std::string& fresh, const std::string& path, std::string_view bytes,
                 mode_t mode = 0600) {
  ::unlink(fresh.c_str());
  const Descriptor file(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.good() && write_all(file.get(), bytes) && ::fchmod(file.get(), mode) == 0) {
    return {};
  }
  const int error = errno;
  ::unlink(fresh.c_str());
  return cannot("write", path, error);
}

Status put_in_place(const std::string& fresh, const std::string& path) {
  return ::rename(fresh.c_str(), path.c_str()) == 0 ? Status() : cannot("write", path);
}

bool holds(const std::string& path, const std::string& bytes, mode_t mode = 0600) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0 || info.st_mode != (S_IFREG | mode)) return false;
  std::string there;
  return read_file(path, bytes.size() + 1, there) && there == bytes;
}

// With the directories above it that become empty.
Status remove_below(const std::string& home, const std::string& name) {
  std::string path = home + "/" + name;
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return cannot("remove", path);
  do {
    path = directory_of(path);
  } while (path != home && ::rmdir(path.c_str()) == 0);
  return {};
}

std::set<std::string> names_in(const std::vector<Composed>& files) {
  std::set<std::string> names;
  for (const Composed& file : files) names.insert(file.name);
  return names;
}

std::vector<std::string> names_in(const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    names.push_back(at->path().filename());
  }
  return names;
}

}  // namespace

Status PosixFiles::open() {
  if (Status made = make_path(directory_ + "/own", 0700); !made) return made;
  if (::chmod(directory_.c_str(), closed_ ? 0700 : 0755) != 0) return cannot("make", directory_);
  std::string there;
  if (read_file(own("salt"), 64, there) && !there.empty()) {
    salt_ = there;
    return {};
  }
  std::random_device entropy;
  while (salt_.size() < 32) salt_ += static_cast<char>(entropy());
  return {};
}

bool PosixFiles::is_in_memory() const {
  struct statfs info {};
  return ::statfs(directory_.c_str(), &info) == 0 &&
         (info.f_type == TMPFS_MAGIC || info.f_type == RAMFS_MAGIC);
}

Status PosixFiles::give(const workloads::User& owner, const std::vector<std::string>& paths) const {
  for (const std::string& path : paths) {
    if (::lchown(path.c_str(), owner.uid, owner.gid) == 0) continue;
    if (errno != EPERM || !give_) return cannot("give files to", owner.name);
    return give_(std::to_string(owner.uid) + ":" + std::to_string(owner.gid), paths);
  }
  return {};
}

std::optional<std::set<std::string>> PosixFiles::names_of(InstanceId instance) const {
  std::string text;
  if (!read_file(own("names-" + std::to_string(instance)), kFileBytesMax, text))
    return std::nullopt;
  std::set<std::string> names;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) names.insert(line);
  return names;
}

bool PosixFiles::has_already(InstanceId instance, const std::vector<Composed>& files) const {
  return names_of(instance) == names_in(files) &&
         std::ranges::all_of(files, [&](const Composed& file) {
           return file.bytes && holds(home_of(instance) + "/" + file.name, **file.bytes, file.mode);
         });
}

Written PosixFiles::write(InstanceId instance, const std::string& user,
                          const std::vector<Composed>& files, const std::string& versions,
                          bool hold) {
  const std::string home = home_of(instance);
  Status done = open().and_then([&] { return make_path(home, 0755); });
  if (done && !holds(own("salt"), salt_)) done = write_new(own("salt"), own("salt"), salt_);
  const Result<workloads::User> owner = workloads::find_user(user);
  if (!owner) done = fail(Code::Internal, owner.error().text);
  const auto fresh = [&](std::size_t i) { return own("new-" + std::to_string(i)); };
  const std::string noted = own("versions-" + std::to_string(instance));
  const bool all_made = std::all_of(files.begin(), files.end(),
                                    [](const Composed& one) { return one.bytes.has_value(); });
  const bool same_versions = holds(noted, versions);
  const bool held = hold || (!all_made && !same_versions && ::access(noted.c_str(), F_OK) == 0);
  if (done && !held && all_made && !same_versions) done = write_new(noted, noted, versions);
  std::vector<const Composed*> others;
  std::vector<std::string> written;
  for (const Composed& file : files) {
    const std::string path = home + "/" + file.name;
    if (!done || held || !file.bytes || holds(path, **file.bytes, file.mode)) continue;
    done = write_new(fresh(others.size()), path, **file.bytes, file.mode);
    written.push_back(fresh(others.size()));
    others.push_back(&file);
  }
  if (done && owner->change) done = give(*owner, written);
  const std::optional<std::set<std::string>> before = names_of(instance);
  std::set<std::string> names = names_in(files);
  Written out{.complete = true};
  if (done && !held && all_made && before != names) {
    std::string text;
    for (const std::string& name : names) text += name + "\n";
    const std::string record = own("names-" + std::to_string(instance));
    done = write_new(own("new"), record, text);
    for (const std::string& name : before.value_or(names)) {
      if (!done || names.contains(name)) continue;
      done = remove_below(home, name);
      out.changed.push_back(name);
    }
    if (done) done = put_in_place(own("new"), record);
  }
  if ((!done || held) && before) names = *before;
  for (std::size_t i = 0; i < others.size(); ++i) {
    const std::string path = home + "/" + others[i]->name;
    std::error_code ignored;  // the rename reports it
    if (done && fs::is_directory(fs::symlink_status(path, ignored))) fs::remove_all(path, ignored);
    if (done) done = make_path(directory_of(path), 0755);
    if (done) done = put_in_place(fresh(i), path);
    if (done) out.changed.push_back(others[i]->name);
    if (!done) ::unlink(fresh(i).c_str());
  }
  out.whole = done;
  std::string all = salt_;
  for (const Composed& file : files) {
    if (!file.bytes && out.whole) {
      out.whole = fail(file.bytes.error().code, file.name + ": " + file.bytes.error().text);
    }
    if (file.bytes && done && !held && file.shown) out.shown[file.name] = file.shown;
  }
  const std::string directory = home + "/";
  for (const std::string& name : names) {
    std::string there;
    if (!read_file(directory + name, kRenderedBytesMax + 1, there)) out.complete = false;
    all += std::to_string(fnv1a64(there)) + " ";
  }
  out.complete = out.complete && (done || !files.empty());
  out.digest = fnv1a64(all + salt_) | 1;
  return out;
}

std::string PosixFiles::own_file(const std::string& directory, InstanceId instance) {
  return directory + "/own/of-" + std::to_string(instance);
}

// As the target of a link, which takes no block.
void PosixFiles::note_seen(const std::string& directory, InstanceId instance,
                           std::uint64_t digest) {
  const std::string path = directory + "/own/seen-" + std::to_string(instance);
  std::error_code none;
  fs::remove(path, none);
  fs::create_symlink(std::to_string(digest), path, none);
}

std::uint64_t PosixFiles::seen(InstanceId instance) const {
  std::error_code none;
  const std::string text = fs::read_symlink(own("seen-" + std::to_string(instance)), none);
  std::uint64_t digest = 0;
  std::from_chars(text.data(), text.data() + text.size(), digest);
  return digest;
}

Status PosixFiles::remove(InstanceId instance) {
  for (const std::string& path :
       {own_file(directory_, instance), own("versions-" + std::to_string(instance)),
        own("seen-" + std::to_string(instance)), own("names-" + std::to_string(instance)),
        home_of(instance)}) {
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return cannot("remove", path, error.value());
  }
  return {};
}

std::set<InstanceId> PosixFiles::instances() const {
  std::set<InstanceId> ids;
  for (const std::string& name : names_in(directory_)) {
    InstanceId id = 0;
    std::from_chars(name.data(), name.data() + name.size(), id);
    if (id != 0) ids.insert(id);
  }
  return ids;
}

Status PosixFiles::keep(const ConfigUpdate& news) {
  const auto path_of = [&](const std::string& name) {
    return own(std::string(kSupplyPrefix) + std::to_string(fnv1a64(name)));
  };
  for (const std::string& name : news.gone) ::unlink(path_of(name).c_str());
  Status kept = open();
  for (const auto& [name, supply] : news.changed) {
    ConfigUpdate one;
    one.changed.put(name, supply);
    const std::string path = path_of(name);
    const Status done = write_new(own("new"), path, encode(rpc::Frame(one))).and_then([&] {
      return put_in_place(own("new"), path);
    });
    if (done) continue;
    ::unlink(path.c_str());  // the next agent must not go back to it
    kept = done;
  }
  return kept;
}

Supplies PosixFiles::kept() const {
  Supplies all;
  for (const std::string& file : names_in(own(""))) {
    std::string bytes;
    if (!file.starts_with(kSupplyPrefix) || !read_file(own(file), 2 * kFileBytesMax, bytes))
      continue;
    const Result<rpc::Frame> frame = decode_frame(bytes);
    const auto* news = frame ? get_if<ConfigUpdate>(&*frame) : nullptr;
    if (news == nullptr) continue;
    for (const auto& [name, supply] : news->changed) all.put(name, supply);
  }
  return all;
}

}  // namespace muster::configuration
