// Records the URLs from which the files in the artifact cache were verified.
//
// A driver (files); any thread. The directory has one file per cache key, with one line per URL. A
// record that cannot be written stays in memory until the agent exits.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "base/model/artifact.h"

namespace muster::workloads {

class VerifiedUrls {
 public:
  explicit VerifiedUrls(std::string directory) : directory_(std::move(directory)) {}

  // Returns the artifacts whose URLs are not verified yet. Caches written by older releases have no
  // records, so if `key` has none, `artifacts` become its record. Pre: the cache has the key.
  [[nodiscard]] Artifacts unverified(const std::string& key, const Artifacts& artifacts);
  void add(const std::string& key, const Artifacts& artifacts);
  void forget(const std::string& key);

 private:
  [[nodiscard]] std::string lines_of(const std::string& key);

  const std::string directory_;
  std::mutex mutex_;  // never held during disk IO
  std::map<std::string, std::string> lines_;
};

}  // namespace muster::workloads
