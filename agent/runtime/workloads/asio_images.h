// Makes sure that a container image is on this node, in the wanted build, and that it can run on
// this CPU.
//
// A driver (podman). Called on the control thread, where callbacks run too.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/runtime/workloads/asio_podman.h"
#include "base/error.h"
#include "base/model/artifact.h"
#include "base/model/image_build.h"
#include "base/time.h"
#include "workloads/podman/podman_api.h"

namespace muster::agent {

class AsioImages {
 public:
  using Found = std::function<void(const Result<workloads::Image>&)>;

  // `pulls` is called when a pull from a registry starts.
  AsioImages(AsioPodman& podman, std::function<void(const std::string& image)> pulls)
      : podman_(podman), pulls_(std::move(pulls)) {}

  // Calls `then` when the image is available, which may take as long as a pull. It is the first of
  // `builds` that is for this machine, or else any build. For a revision that has yet to choose its
  // one build, the registry is asked for `latest`, and the build on this node is taken if that
  // fails. Concurrent requests for an image share one pull. Errors: NotFound (no such image, or an
  // unreachable registry), InvalidArgument (built for another CPU), Internal (podman does not
  // answer). `secret` is the workload's imagePullSecret, or empty.
  void need(const std::string& image, const std::string& secret, const DownloadSecrets& secrets,
            const ImageBuilds& builds, Found then);
  // The same with the secrets of set_secrets().
  void need_build(const std::string& image, const std::string& secret, const ImageBuilds& builds,
                  Found then) {
    need(image, secret, secrets_, builds, std::move(then));
  }
  void inspect(const std::string& name, Found then);  // pulls nothing
  void on_outcome(std::function<void(const std::string& image, bool is_here)> callback) {
    on_outcome_ = std::move(callback);
  }
  void set_secrets(DownloadSecrets secrets) { secrets_ = std::move(secrets); }

  // Pulls the missing images, and logs those that cannot be pulled. Call this periodically.
  // Only a coordinator of 0.12 sends `images`.
  void prefetch(const std::vector<std::string>& images, std::vector<Prefetch> wanted, Instant now);

 private:
  struct Wanted {
    std::string image;
    std::string id{};        // empty: any build
    bool is_latest = false;  // the registry is asked first
    auto operator<=>(const Wanted&) const = default;
  };
  struct Search {
    std::vector<std::string> references;  // that are left to pull, the last one first
    Result<std::string> login;            // X-Registry-Auth, or empty
    Status pulled{};                      // the outcome of the last pull
    std::vector<Found> waiting{};
  };
  void search(const Wanted& wanted, std::vector<std::string> references, const std::string& secret,
              const DownloadSecrets& secrets, Found then);
  void look(const Wanted& wanted);
  void pull(const Wanted& wanted);
  void answer(const Wanted& wanted, const Result<workloads::Image>& image);

  AsioPodman& podman_;
  std::function<void(const std::string&)> pulls_;
  std::function<void(const std::string&, bool)> on_outcome_;  // may be empty
  std::map<Wanted, Search> searches_;
  DownloadSecrets secrets_;
  std::map<std::string, Instant> inspected_at_;  // when each prefetched image was last inspected
};

}  // namespace muster::agent
