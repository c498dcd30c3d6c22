// The build of a container image that a revision of a workload runs.
//
// Plain values. A tag can be pushed again, so the first node that starts a revision reports what it
// has found under the tag, and all others run that. Since 0.13.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace muster {

struct ImageBuild {
  std::string machine;  // `uname -m` of the nodes that it is for
  // The digest of its configuration, which is the same wherever the image is copied. Empty if any
  // build will do: the image was chosen before 0.13.
  std::string id{};
  std::string digest{};      // of its manifest in a registry; empty if it was built locally
  bool has_volumes = false;  // it declares a VOLUME that the workload does not mount
  bool operator==(const ImageBuild&) const = default;
};
using ImageBuilds = std::vector<ImageBuild>;  // one for each kind of machine
inline constexpr std::uint32_t kImageBuildsMax = 8;
// Among the builds of a revision that runs only one, which those from before 0.13 do not. It is for
// no machine.
inline const ImageBuild kOneBuildMark{};

struct RevisionBuild {
  std::uint64_t revision = 0;
  ImageBuild build;
  bool operator==(const RevisionBuild&) const = default;
};

}  // namespace muster
