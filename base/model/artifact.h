// Files that a node downloads before it starts an instance.
//
// Plain values. They exist since 0.10.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/model/image_build.h"

namespace muster {

inline constexpr std::size_t kArtifactsMax = 16;  // per workload
inline constexpr std::size_t kArtifactHeadersMax = 16;
inline constexpr const char* kArtifactsVariable = "MUSTER_ARTIFACTS";

struct Artifact {
  std::string url;
  std::string sha256;  // checksum of the download, in lower-case hexadecimal
  bool unpack = false;
  std::map<std::string, std::string> headers{};
  std::map<std::string, std::string> secret_headers{};  // header name -> secret name
  bool operator==(const Artifact&) const = default;
};
using Artifacts = std::vector<Artifact>;

// The last segment of the URL's path, without decoding. It may be empty.
[[nodiscard]] inline std::string file_name_of(const Artifact& artifact) {
  const std::string path = artifact.url.substr(0, artifact.url.find_first_of("?#"));
  const std::size_t slash = path.rfind('/');
  return slash == path.find("//") + 1 ? "" : path.substr(slash + 1);
}

// What a node downloads in advance for an instance that it may have to take over.
struct Prefetch {
  Artifacts artifacts{};
  std::string image{};
  std::string image_pull_secret{};
  ImageBuilds image_builds{};  // those that are chosen already; since 0.13
  bool operator==(const Prefetch&) const = default;
};

// A download key is a short name for an image or for artifacts. A node uses it to report what it
// has downloaded. Two downloads may share a key, which at worst costs an extra download.
inline constexpr std::size_t kDownloadKeyBytes = 7;
inline constexpr std::size_t kDownloadKeysMax = 64;  // per node
[[nodiscard]] inline std::string download_key(const std::string& image) {
  return std::to_string(fnv1a64(image) % 900'000 + 100'000) + " ";
}
[[nodiscard]] inline std::string download_key(const Artifacts& artifacts) {
  std::string checksums;
  for (const Artifact& one : artifacts) checksums += one.sha256;
  return download_key(checksums);
}

using DownloadSecrets = std::map<std::string, std::string>;  // plaintext, by secret name

}  // namespace muster
