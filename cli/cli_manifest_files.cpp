#include "cli/cli_manifest_files.h"

#include <filesystem>
#include <set>
#include <utility>

#include "base/problem.h"
#include "cli/cli_agent.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

Result<std::set<std::string>> manifest_paths_of(const std::string& path) {
  std::error_code error;
  if (path == "-" || !fs::is_directory(path, error)) return std::set{path};
  std::set<std::string> paths;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const std::string extension = lower_case(at->path().extension());
    const bool is_hidden = at->path().filename().string().starts_with('.');
    std::error_code unknown;  // reading the file reports the error later
    if ((extension == ".yaml" || extension == ".yml" || extension == ".json") && !is_hidden &&
        !at->is_directory(unknown))
      paths.insert(at->path());
  }
  if (error) return fail(Code::NotFound, "cannot read " + path + ": " + error.message());
  if (paths.empty()) return fail(Code::NotFound, path + " has no .yaml, .yml or .json file");
  return paths;
}

}  // namespace

Result<std::vector<workloads::ManifestFile>> read_manifest_files(
    const std::vector<std::string>& paths) {
  std::vector<workloads::ManifestFile> files;
  std::set<fs::path> seen;
  std::size_t bytes = 0;
  for (const std::string& given : paths) {
    const auto expanded = manifest_paths_of(given);
    if (!expanded) return tl::unexpected(expanded.error());
    for (const std::string& path : *expanded) {
      std::error_code unknown;
      const fs::path whole = fs::absolute(path, unknown).lexically_normal();
      if (!seen.insert(unknown ? fs::path(path) : whole).second) continue;
      auto text = read_input(path);
      if (!text) return tl::unexpected(text.error());
      bytes += text->size();
      files.push_back({input_name(path), std::move(*text)});
      if (bytes > kYamlBytesMax) return tl::unexpected(workloads::join_files(files).error());
    }
  }
  return files;
}

}  // namespace muster::agent
