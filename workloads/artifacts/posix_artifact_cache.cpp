#include "workloads/artifacts/posix_artifact_cache.h"

#include <cerrno>
#include <chrono>
#include <system_error>
#include <tuple>

#include <fcntl.h>
#include <sys/stat.h>

#include "base/io/posix_file.h"
#include "base/quantity.h"
#include "workloads/artifacts/openssl_download.h"
#include "workloads/spec/artifact_validation.h"

namespace muster::workloads {
namespace {

namespace fs = std::filesystem;

// Free space reserved for the agent's own state, which is on the same disk.
constexpr std::uint64_t kFreeBytesKept = std::uint64_t{128} << 20;
constexpr std::uint64_t kDiskPercentMax = 80;  // above this, unused artifacts are evicted
constexpr auto kUnusedKeptFor = std::chrono::hours(7 * 24);

// Computes disk usage as df does.
bool would_exceed_disk_limit(const std::string& directory, std::uint64_t bytes) {
  std::error_code error;
  const fs::space_info disk = fs::space(directory, error);
  const std::uint64_t used = disk.capacity - disk.free;
  return !error && used + bytes > (used + disk.available) / 100 * kDiskPercentMax;
}

std::uint64_t bytes_below(const fs::path& directory) {
  std::uint64_t bytes = kEntryBytes;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    bytes +=
        kEntryBytes + (fs::is_regular_file(at->symlink_status(error)) ? at->file_size(error) : 0);
  }
  return bytes;
}

bool make_public_directory(const std::string& path) {
  return (::mkdir(path.c_str(), 0755) == 0 || errno == EEXIST) && ::chmod(path.c_str(), 0755) == 0;
}

Status cache_failure(const std::string& path) {
  return fail(Code::Exhausted,
              "cannot write " + path + ": " + std::generic_category().message(errno));
}

Status artifact_failure(const Artifact& artifact, const Error& error) {
  return fail(error.code, "artifact " + shown_url(artifact) + ": " + error.text);
}

}  // namespace

std::string ArtifactCache::directory_of(const Artifacts& artifacts) const {
  return directory_ + "/" + cache_key_of(artifacts);
}

void ArtifactCache::keep(std::set<std::string> in_use, std::set<std::string> ahead) {
  const std::lock_guard lock(keep_mutex_);
  in_use_ = std::move(in_use);
  ahead_ = std::move(ahead);
}

void ArtifactCache::load() {
  if (std::exchange(loaded_, true)) return;
  std::error_code error;
  for (fs::directory_iterator at(directory_, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code ignored;
    if (at->path().has_extension()) {  // left by an agent that exited mid-operation
      fs::remove_all(at->path(), ignored);
      continue;
    }
    const Entry entry{bytes_below(at->path()), at->last_write_time(ignored), true};
    entries_[at->path().filename()] = entry;
    bytes_ += entry.bytes;
  }
}

// Takes no lock, so that a failover never waits for another download. A key that is needed now is
// protected by in_use_.
bool ArtifactCache::is_cached(const std::string& key) {
  const std::string path = directory_ + "/" + key;
  // The modification time records the last use. On a read-only disk, only test for existence.
  return ::utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0 || ::access(path.c_str(), F_OK) == 0;
}

bool ArtifactCache::remove_oldest(Need need, fs::file_time_type unused_since) {
  std::error_code error;
  std::unique_lock keeping(keep_mutex_);
  auto needed = in_use_;
  if (need == Need::Ahead) needed.insert(ahead_.begin(), ahead_.end());
  keeping.unlock();
  auto oldest = entries_.end();
  for (auto one = entries_.begin(); one != entries_.end(); ++one) {
    if (!one->second.complete || needed.contains(one->first)) continue;
    one->second.used_at = fs::last_write_time(directory_ + "/" + one->first, error);
    if (oldest == entries_.end() || one->second.used_at < oldest->second.used_at) oldest = one;
  }
  if (oldest == entries_.end() || oldest->second.used_at > unused_since) return false;
  const std::string path = directory_ + "/" + oldest->first;
  fs::rename(path, path + ".old", error);  // a partly removed entry must not look complete
  if (error && error != std::errc::no_such_file_or_directory) return false;
  keeping.lock();  // never held during disk IO, because the control thread takes it
  const bool is_needed_now = in_use_.contains(oldest->first);
  keeping.unlock();
  if (is_needed_now) {
    fs::rename(path + ".old", path, error);
    if (!error) return true;
  }
  fs::remove_all(path + ".old", error);
  bytes_ -= oldest->second.bytes;
  verified_.forget(oldest->first);
  entries_.erase(oldest);
  return true;
}

void ArtifactCache::free_disk_space(std::uint64_t coming_bytes) {
  while (would_exceed_disk_limit(directory_, coming_bytes) && remove_oldest(Need::Ahead)) {
  }
}

void ArtifactCache::trim() {
  const std::lock_guard lock(mutex_);
  load();
  std::unique_lock keeping(keep_mutex_);
  const std::set<std::string> in_use = in_use_;
  keeping.unlock();
  for (const std::string& key : in_use) std::ignore = is_cached(key);  // updates the time of use
  while (remove_oldest(Need::Ahead, fs::file_time_type::clock::now() - kUnusedKeptFor)) {
  }
  free_disk_space(0);
}

Status ArtifactCache::reserve(const std::string& key, std::uint64_t bytes, Need need) {
  if (cancelled_) return fail(Code::Exhausted, "the agent is stopping");
  const std::lock_guard lock(mutex_);
  const std::string limit = "artifacts.max_bytes, " + size_text(bytes_max_);
  if (entries_[key].bytes + bytes > bytes_max_)
    return fail(Code::InvalidArgument, "it needs more than " + limit);
  while (bytes_ + bytes > bytes_max_) {
    if (!remove_oldest(need))
      return fail(Code::Exhausted, "it does not fit beside the artifacts in use into " + limit);
  }
  free_disk_space(bytes);
  for (std::error_code error; fs::space(directory_, error).available < kFreeBytesKept + bytes;) {
    if (!remove_oldest(need)) return fail(Code::Exhausted, directory_ + " is nearly full");
  }
  entries_[key].bytes += bytes;
  bytes_ += bytes;
  return {};
}

Status ArtifactCache::fill(const std::string& key, const std::string& draft_key,
                           const Artifacts& artifacts, const DownloadSecrets& secrets, Need need) {
  const std::string draft = directory_ + "/" + draft_key;
  const std::string files = draft + "/files";
  const std::string file = draft + "/download";
  for (const std::string* path : {&directory_, &draft, &files}) {
    if (!make_public_directory(*path)) return cache_failure(*path);
  }
  const ReserveBytes reserve_draft = [&](std::uint64_t bytes) {
    return ::access((directory_ + "/" + key).c_str(), F_OK) == 0
               ? fail(Code::Conflict, "another download was faster")
               : reserve(draft_key, bytes, need);
  };
  for (const Artifact& one : artifacts) {
    const Descriptor opened(::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!opened.good() || ::fchmod(opened.get(), 0755) != 0) return cache_failure(file);
    const Status done =
        download(one, secrets, opened.get(), reserve_draft, cancelled_).and_then([&] {
          const std::string named = files + "/" + stored_name_of(one);
          if (one.unpack) return unpack_archive(file, files, reserve_draft);
          return ::rename(file.c_str(), named.c_str()) == 0 ? Status() : cache_failure(named);
        });
    if (!done) return artifact_failure(one, done.error());
    std::error_code is_renamed;
    const std::uint64_t archive_bytes = fs::file_size(file, is_renamed);
    if (is_renamed || ::unlink(file.c_str()) != 0) continue;
    const std::lock_guard lock(mutex_);
    entries_[draft_key].bytes -= archive_bytes;
    bytes_ -= archive_bytes;
  }
  verified_.add(key, artifacts);
  const Descriptor written(::open(files.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::string path = directory_ + "/" + key;
  if (::syncfs(written.get()) != 0 || ::rename(files.c_str(), path.c_str()) != 0)
    return cache_failure(path);
  return {};
}

Status ArtifactCache::verify_urls(const std::string& key, const Artifacts& artifacts,
                                  const DownloadSecrets& secrets,
                                  const std::function<void()>& before_download) {
  const Artifacts unverified = verified_.unverified(key, artifacts);
  if (unverified.empty()) return {};
  before_download();
  const Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  if (!nowhere.good()) return cache_failure("/dev/null");
  for (const Artifact& one : unverified) {
    std::uint64_t total = 0;
    const ReserveBytes count = [&](std::uint64_t bytes) {
      total += bytes;
      return total <= bytes_max_
                 ? Status()
                 : fail(Code::InvalidArgument, "wrong checksum: it is larger than the cached file");
    };
    if (const Status done = download(one, secrets, nowhere.get(), count, cancelled_); !done)
      return artifact_failure(one, done.error());
    verified_.add(key, {one});
  }
  return {};
}

void ArtifactCache::note_in_use(const Artifacts& artifacts) {
  const std::string key = cache_key_of(artifacts);
  if (is_cached(key)) std::ignore = verified_.unverified(key, artifacts);
}

Status ArtifactCache::fetch(const Artifacts& artifacts, const DownloadSecrets& secrets, Need need,
                            const std::function<void()>& before_download) {
  const std::string key = cache_key_of(artifacts);
  if (is_cached(key)) return verify_urls(key, artifacts, secrets, before_download);
  before_download();
  std::unique_lock lock(mutex_);
  load();
  const bool is_back = is_cached(key);  // remove_oldest() may have undone an eviction
  lock.unlock();
  if (is_back) return verify_urls(key, artifacts, secrets, [] {});
  const std::string draft_key = key + "." + std::to_string(++drafts_);
  Status filled = fill(key, draft_key, artifacts, secrets, need);
  std::error_code ignored;
  fs::remove_all(directory_ + "/" + draft_key, ignored);
  const Entry entry{filled ? bytes_below(directory_ + "/" + key) : 0, {}, true};
  lock.lock();
  bytes_ -= entries_[draft_key].bytes;
  entries_.erase(draft_key);
  if (filled) bytes_ += entry.bytes - std::exchange(entries_[key], entry).bytes;
  lock.unlock();
  if (filled || !is_cached(key)) return filled;
  return verify_urls(key, artifacts, secrets, [] {});  // another download was faster
}

}  // namespace muster::workloads
