// Keeps the artifacts of workloads on a node's disk, within a size.
//
// A driver (files). fetch() blocks, and may run on several threads. Below its directory:
//
//     KEY/        the files of one list of artifacts; complete and durable, or absent
//     KEY.N/      while they are downloaded; the same files may come from two URLs at once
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
  // Returns when directory_of() has the files. Errors are those of download() and
  // unpack_archive(), and name the artifact. A URL is downloaded and verified once, even if
  // the files are cached from another one. `before_download` is called if anything is downloaded.
  [[nodiscard]] Status fetch(const Artifacts& artifacts, const DownloadSecrets& secrets, Need need,
                             const std::function<void()>& before_download);

  // A running instance has these files, so their URLs count as verified if no others are recorded.
  void note_in_use(const Artifacts& artifacts);

  // Removes what has not been used for a week, and unused artifacts while the disk is more than
  // 80 % full.
  void trim();

  // The next three do not wait for the disk.
  [[nodiscard]] std::string directory_of(const Artifacts& artifacts) const;
  // Keys that are never removed, and those that are not removed for Need::Ahead.
  void keep(std::set<std::string> in_use, std::set<std::string> ahead);
  void cancel() { cancelled_ = true; }  // all fetches, for ever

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
  // These two with mutex_ held. False: all are needed, or were used since.
  [[nodiscard]] bool remove_oldest(Need need, std::filesystem::file_time_type unused_since =
                                                  std::filesystem::file_time_type::max());
  void relieve_disk(std::uint64_t coming_bytes);

  const std::string directory_;
  const std::uint64_t bytes_max_;
  VerifiedUrls verified_{directory_ + "-urls"};
  std::atomic<bool> cancelled_ = false;
  std::atomic<std::uint64_t> drafts_ = 0;
  std::mutex mutex_;  // of the next three; held while the disk is used
  bool loaded_ = false;
  std::map<std::string, Entry> entries_;
  std::uint64_t bytes_ = 0;  // of all entries
  std::mutex keep_mutex_;    // of the next two
  std::set<std::string> in_use_;
  std::set<std::string> ahead_;
};

}  // namespace muster::workloads
