// Is the image of a container here, and can it run here?
//
// A driver (podman). Called on the control thread, on which answers come too.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agent/runtime/workloads/asio_podman.h"
#include "base/error.h"
#include "base/model/artifact.h"
#include "base/time.h"

namespace muster::agent {

class AsioImages {
 public:
  using Then = std::function<void(const Status&)>;

  // `pulls` is called when a registry is asked for an image.
  AsioImages(AsioPodman& podman, std::function<void(const std::string& image)> pulls)
      : podman_(podman), pulls_(std::move(pulls)) {}

  // Answers when the image is here, which may take as long as a registry does: who asks for one
  // that is under way waits for the same. Errors: NotFound (nobody has it, a registry that cannot
  // be reached), InvalidArgument (for another CPU), Internal (podman does not answer).
  // `secret`: the workload's imagePullSecret, or empty.
  void need(const std::string& image, const std::string& secret, Then then) {
    need(image, secret, secrets_, std::move(then));
  }
  void need(const std::string& image, const std::string& secret, const DownloadSecrets& secrets,
            Then then);
  void on_outcome(std::function<void(const std::string& image, bool is_here)> tell) {
    tell_ = std::move(tell);
  }
  void set_secrets(DownloadSecrets secrets) { secrets_ = std::move(secrets); }

  // Pulls those that are not here, and notes what cannot be had. To be called again and again.
  void prefetch(const std::vector<std::string>& images, const std::vector<Prefetch>& others,
                Instant now);

 private:
  void look(const std::string& image, bool pulled);
  void pull(const std::string& image);
  void answer(const std::string& image, const Status& status);

  AsioPodman& podman_;
  std::function<void(const std::string&)> pulls_;
  std::function<void(const std::string&, bool)> tell_;  // may be empty
  std::map<std::string, std::vector<Then>> waiting_;    // by image; whoever is here is asked once
  std::map<std::string, Result<std::string>> logins_;   // of those: X-Registry-Auth, or empty
  DownloadSecrets secrets_;
  std::map<std::string, Instant> looked_;  // for those to be here ahead
};

}  // namespace muster::agent
