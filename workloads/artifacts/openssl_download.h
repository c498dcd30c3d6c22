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

// The same for all lists that give the same files, from wherever they are downloaded.
[[nodiscard]] std::string cache_key_of(const Artifacts& artifacts);

// Stands for its URL and checksum together, without showing the URL.
[[nodiscard]] std::string source_key_of(const Artifact& artifact);

// Its URL without the query, which may hold a signature.
[[nodiscard]] std::string shown_url(const Artifact& artifact);

// Into this open file. Exhausted: another try may work, as when the server is down. NotFound:
// the server refuses. InvalidArgument: the checksum differs.
[[nodiscard]] Status download(const Artifact& artifact, const DownloadSecrets& secrets, int file,
                              const ReserveBytes& reserve, const std::atomic<bool>& cancelled);

}  // namespace muster::workloads
