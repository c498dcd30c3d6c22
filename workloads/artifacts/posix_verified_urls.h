// Remembers from which URLs the files in the artifact cache were verified.
//
// A driver (files); any thread. Its directory has one file for each key of the cache, with one line
// for each URL. What cannot be written is remembered until the agent ends.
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

  // Those that were not verified yet. An earlier release recorded no URLs, so if there is no record
  // of this key at all, these become its record. Pre: the cache has the key.
  [[nodiscard]] Artifacts unverified(const std::string& key, const Artifacts& artifacts);
  void add(const std::string& key, const Artifacts& artifacts);
  void forget(const std::string& key);

 private:
  [[nodiscard]] std::string lines_of(const std::string& key);

  const std::string directory_;
  std::mutex mutex_;  // never held while the disk is used
  std::map<std::string, std::string> lines_;
};

}  // namespace muster::workloads
