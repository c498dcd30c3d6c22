// Caches the artifacts of workloads on a node's disk, within a size limit.
//
// A driver (files). fetch() blocks, and may run on several threads. The directory contains:
//
//     KEY/        the files of one list of artifacts; either complete and durable, or absent
//     KEY.N/      a download in progress; the same files may come from two URLs at once
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/model/artifact.h"
#include "workloads/artifacts/posix_verified_urls.h"

namespace muster::workloads {

class ArtifactCache {
 public:
  ArtifactCache(std::string directory, std::uint64_t bytes_max)
      : directory_(std::move(directory)), bytes_max_(bytes_max) {}

  enum class Need { Now, Ahead };
  // Returns when the files are in directory_of(). Errors are those of download() and
  // unpack_archive(), and name the artifact. Each URL is downloaded and verified once, even if the
  // files are already cached from another URL. `before_download` is called if anything must be
  // downloaded.
  [[nodiscard]] Status fetch(const Artifacts& artifacts, const DownloadSecrets& secrets, Need need,
                             const std::function<void()>& before_download);

  // Records that a running instance uses these files. If the cache has no record of verified URLs
  // for the files, as after an older release, these URLs become the record.
  void note_in_use(const Artifacts& artifacts);

  // Removes artifacts that have not been used for a week, and any unused artifacts while the disk
  // is more than 80 % full.
  void trim();

  // The next three functions do not wait for the disk.
  [[nodiscard]] std::string directory_of(const Artifacts& artifacts) const;
  // Keys in `in_use` are never evicted. `ahead` has the keys of prefetched artifacts. These are
  // evicted only to make room for a Need::Now fetch.
  void keep(std::set<std::string> in_use, std::set<std::string> ahead);
  void cancel() { cancelled_ = true; }  // cancels all current and future fetches

 private:
  struct Entry {
    std::uint64_t bytes = 0;
    std::filesystem::file_time_type used_at{};
    bool complete = false;
  };

  void load();  // with mutex_ held
  [[nodiscard]] bool is_cached(const std::string& key);
  [[nodiscard]] Status verify_urls(const std::string& key, const Artifacts& artifacts,
                                   const DownloadSecrets& secrets,
                                   const std::function<void()>& before_download);
  [[nodiscard]] Status fill(const std::string& key, const std::string& draft_key,
                            const Artifacts& artifacts, const DownloadSecrets& secrets, Need need);
  [[nodiscard]] Status reserve(const std::string& key, std::uint64_t bytes, Need need);
  // These two need mutex_ held. remove_oldest() returns false if every entry is needed, or was used
  // after `unused_since`.
  [[nodiscard]] bool remove_oldest(Need need, std::filesystem::file_time_type unused_since =
                                                  std::filesystem::file_time_type::max());
  void free_disk_space(std::uint64_t coming_bytes);

  const std::string directory_;
  const std::uint64_t bytes_max_;
  VerifiedUrls verified_{directory_ + "-urls"};
  std::atomic<bool> cancelled_ = false;
  std::atomic<std::uint64_t> drafts_ = 0;
  std::mutex mutex_;  // guards the next three; held during disk IO
  bool loaded_ = false;
  std::map<std::string, Entry> entries_;
  std::uint64_t bytes_ = 0;  // total of all entries
  std::mutex keep_mutex_;    // guards the next two
  std::set<std::string> in_use_;
  std::set<std::string> ahead_;
};

}  // namespace muster::workloads
