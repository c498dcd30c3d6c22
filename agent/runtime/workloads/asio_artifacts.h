// Downloads the artifacts that the instances of this node need, or may soon need.
//
// A driver (threads around workloads/artifacts). Called on the control thread. Callbacks run on
// that thread too, but never during a call to the driver.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/core/events.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/ids.h"
#include "base/io/posix_workers.h"
#include "workloads/artifacts/posix_artifact_cache.h"

namespace muster::agent {

class AsioArtifacts {
 public:
  using Then = std::function<void(const Status&)>;

  AsioArtifacts(asio::io_context& io, const WorkloadContext& context, Happened happened)
      : io_(io),
        happened_(std::move(happened)),
        cache_(context.artifacts_dir, context.artifacts_bytes_max) {}
  ~AsioArtifacts() { cache_.cancel(); }
  AsioArtifacts(const AsioArtifacts&) = delete;
  AsioArtifacts& operator=(const AsioArtifacts&) = delete;

  // Puts the directory of the workload's artifacts, if it has any, into `spec` and `env`.
  void add_directory(WorkloadSpec& spec, std::map<std::string, std::string>& env) const;
  // Calls `then` when the files are available. Concurrent requests share one download.
  // `downloading` is called first, unless the files are cached.
  void need(const Artifacts& artifacts, const DownloadSecrets& secrets, Then then,
            std::function<void()> downloading = {});
  // Keeps the artifacts in the cache for as long as the instance is on this node.
  void hold(InstanceId instance, const Artifacts& artifacts);
  void adopt(InstanceId instance,
             const Artifacts& artifacts);  // like hold(), for an instance that is already running
  void release(InstanceId instance);
  // Downloads one of the missing artifacts in `wanted`. Call this every few seconds.
  void prefetch(const std::vector<Prefetch>& wanted, const DownloadSecrets& secrets, Instant now);
  // Removes cached artifacts that are not worth keeping. Call this every few seconds, once all
  // instances of this node are known.
  void trim(Instant now);

 private:
  struct Fetch {
    std::vector<Then> waiting;
    std::vector<std::function<void()>> on_download;
    bool is_downloading = false;
  };
  void begin(const std::string& source, const Artifacts& artifacts, const DownloadSecrets& secrets,
             workloads::ArtifactCache::Need need);
  void report_download(const std::string& source);
  void finish(const std::string& source, const Status& status);
  void update_kept();

  asio::io_context& io_;
  Happened happened_;
  workloads::ArtifactCache cache_;
  std::map<std::string, Fetch> fetches_;  // by cache key and URLs
  std::map<InstanceId, std::string> held_;
  std::map<std::string, Instant> ahead_;  // prefetched sources, and when each is due again
  bool is_prefetching_ = false;
  Instant trim_at_{};     // kNever during a trim
  PosixWorkers workers_;  // destroyed before the members that it uses
};

}  // namespace muster::agent
