#include "agent/config/yaml_api.h"

#include <cstdlib>
#include <mutex>
#include <utility>

#include <malloc.h>

#include "base/io/yaml_reader.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

constexpr std::size_t kLargeBytes = std::size_t{64} << 10;

// malloc_trim() merges small free chunks into the top of a thread's heap, but does not return that
// top to the system. Freeing 64 KiB or more does both, unless the chunk was mapped by itself.
void return_free_memory() {
  void* volatile chunk = std::malloc(std::size_t{96} << 10);  // volatile: the call must stay
  std::free(chunk);
  malloc_trim(0);
}

// A large body takes many times its size while it is read. So one is read after the other, and what
// it took goes back to the system: the threads of the HTTP server would each keep it for ever.
Result<workloads::Manifest> parse_large(std::string_view body) {
  static std::mutex turn;
  const std::lock_guard lock(turn);
  auto specs = workloads::parse_manifest(workloads::split_files(body));
  return_free_memory();
  return specs;
}

}  // namespace

Result<ApplyManifest> parse_writes(std::string_view body) {
  const bool may_expand = body.find('&') != std::string_view::npos;  // through its anchors
  auto specs = body.size() > kLargeBytes || may_expand
                   ? parse_large(body)
                   : workloads::parse_manifest(workloads::split_files(body));
  if (!specs) return tl::unexpected<Error>(specs.error());
  ApplyManifest manifest{.origins = std::move(specs->origins)};
  for (WorkloadSpec& spec : specs->workloads) manifest.workloads.push_back({std::move(spec)});
  for (CheckSpec& spec : specs->checks) manifest.checks.push_back({std::move(spec)});
  return manifest;
}

Result<FileKind> kind_of_file(std::string_view text, const std::string& file) {
  const auto yaml = YamlFile::parse(text, file, YamlDialect::Shared);
  if (!yaml) return tl::unexpected<Error>(yaml.error());
  for (const YamlNode& document : yaml->documents()) {
    if (document.is_list()) return FileKind::Workloads;
    for (const char* key : {"name", "command", "driver", "unit", "image", "kind"}) {
      if (document.key(key).present()) return FileKind::Workloads;
    }
  }
  return FileKind::Configuration;
}

}  // namespace muster::agent
