// Gets the artifacts that the instances of this node need, or may soon need.
//
// A driver (threads around workloads/artifacts). Called on the control thread, on which answers
// come too, never from within a call.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_surroundings.h"
#include "base/ids.h"
#include "base/io/posix_workers.h"
#include "workloads/artifacts/posix_artifact_cache.h"

namespace muster::agent {

class AsioArtifacts {
 public:
  using Then = std::function<void(const Status&)>;

  AsioArtifacts(asio::io_context& io, const Surroundings& around, Happened happened)
      : io_(io),
        happened_(std::move(happened)),
        cache_(around.artifacts_dir, around.artifacts_bytes_max) {}
  ~AsioArtifacts() { cache_.cancel(); }
  AsioArtifacts(const AsioArtifacts&) = delete;
  AsioArtifacts& operator=(const AsioArtifacts&) = delete;

  [[nodiscard]] std::string directory_of(const Artifacts& artifacts) const {
    return cache_.directory_of(artifacts);
  }
  // Answers when the files are there. Who asks during a download waits for the same one.
  // `downloading` is called before, unless they are cached.
  void need(const Artifacts& artifacts, const DownloadSecrets& secrets, Then then,
            std::function<void()> downloading = {});
  // They stay in the cache for as long as the instance is on this node.
  void hold(InstanceId instance, const Artifacts& artifacts);
  void adopt(InstanceId instance,
             const Artifacts& artifacts);  // the same for one that runs already
  void release(InstanceId instance);
  // Downloads one of those that are missing. To be called every few seconds.
  void prefetch(const std::vector<Prefetch>& wanted, const DownloadSecrets& secrets, Instant now);
  // Likewise, once all instances of this node are known: removes those that are not worth keeping.
  void trim(Instant now);

 private:
  struct Fetch {
    std::vector<Then> waiting;
    std::vector<std::function<void()>> to_tell;
    bool is_downloading = false;
  };
  void begin(const std::string& source, const Artifacts& artifacts, const DownloadSecrets& secrets,
             workloads::ArtifactCache::Need need);
  void tell_of_download(const std::string& source);
  void finish(const std::string& source, const Status& status);
  void update_kept();

  asio::io_context& io_;
  Happened happened_;
  workloads::ArtifactCache cache_;
  std::map<std::string, Fetch> fetches_;  // by cache key and URLs
  std::map<InstanceId, std::string> held_;
  std::map<std::string, Instant> ahead_;  // and when each is looked for next
  bool is_prefetching_ = false;
  Instant trim_at_{};     // kNever while that is under way
  PosixWorkers workers_;  // end before what they use
};

}  // namespace muster::agent
