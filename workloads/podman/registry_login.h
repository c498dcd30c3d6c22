// Converts a workload's imagePullSecret into the credentials that podman needs for a pull.
//
// Pure. Error messages never contain any part of the secret.
#pragma once

#include <string>

#include "base/error.h"
#include "base/model/artifact.h"

namespace muster::workloads {

// Returns the value of the X-Registry-Auth header. The secret `name` holds USER:PASSWORD, or an
// auth.json as written by `podman login` and `docker login`. Exhausted: the secret is not in
// `secrets`. InvalidArgument: it has neither format, or no entry for the image.
[[nodiscard]] Result<std::string> registry_login(const std::string& image, const std::string& name,
                                                 const DownloadSecrets& secrets);

}  // namespace muster::workloads
