// Downloads an artifact, and verifies its checksum.
//
// A driver (OpenSSL; libcurl through base/io/curl_proxy.h). Blocks; any thread. Uses the proxy that
// the environment names.
#pragma once

#include <atomic>
#include <string>

#include "base/error.h"
#include "base/model/artifact.h"
#include "workloads/artifacts/archive_unpack.h"

namespace muster::workloads {

// Lists of artifacts that produce the same files have the same key, regardless of their URLs.
[[nodiscard]] std::string cache_key_of(const Artifacts& artifacts);

// A hash of the artifact's URL and checksum, which does not reveal the URL.
[[nodiscard]] std::string source_key_of(const Artifact& artifact);

// The URL without its query string, which may hold a signature.
[[nodiscard]] std::string shown_url(const Artifact& artifact);

// Downloads into the open descriptor `file`. Exhausted: a retry may work, as when the server is
// down. NotFound: the server refuses the request. InvalidArgument: the checksum differs.
[[nodiscard]] Status download(const Artifact& artifact, const DownloadSecrets& secrets, int file,
                              const ReserveBytes& reserve, const std::atomic<bool>& cancelled);

}  // namespace muster::workloads
