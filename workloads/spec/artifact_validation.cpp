#include "workloads/spec/artifact_validation.h"

#include <algorithm>
#include <set>

#include "base/ids.h"
#include "base/percent.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kFileNameBytesMax = 255;

void add_secret_problem(const std::string& path, const std::string& name,
                        std::vector<Problem>& found) {
  if (!valid_name(name))
    found.push_back({path, in_quotes(name) + " is no name of a secret: write a-z, 0-9, - and ."});
}

bool names_its_registry(const std::string& image) {
  const std::string first = image.substr(0, image.find('/'));
  return first != image && (first == "localhost" || first.find_first_of(".:") != first.npos);
}

void add_header_problems(const std::string& path, const Artifact& artifact,
                         std::vector<Problem>& found) {
  if (artifact.headers.size() + artifact.secret_headers.size() > kArtifactHeadersMax)
    found.push_back({path, "more than " + std::to_string(kArtifactHeadersMax)});
  for (const auto* headers : {&artifact.headers, &artifact.secret_headers}) {
    for (const auto& [name, value] : *headers) {
      if (!valid_header(name, value))
        found.push_back({path, in_quotes(name) + " is not a header that HTTP can carry"});
      if (headers == &artifact.secret_headers) add_secret_problem(path, value, found);
    }
  }
}

void add_download_problems(const Artifacts& artifacts, std::vector<Problem>& found) {
  std::set<std::string> names;
  for (std::size_t i = 0; i < artifacts.size(); ++i) {
    const Artifact& one = artifacts[i];
    const std::string path = "artifacts[" + std::to_string(i) + "].";
    const std::string name = stored_name_of(one);
    ProbeSpec parsed;
    if (const Status url = parse_probe_url(one.url, parsed); !url) {
      found.push_back({path + "url", url.error().text});
    } else if (!one.unpack &&
               (name.empty() || name == "." || name == ".." || name.find('/') != name.npos ||
                !one_line_text(name) || name.size() > kFileNameBytesMax)) {
      found.push_back({path + "url", "must end with the file's name, unless unpack is true"});
    } else if (!one.unpack && !names.insert(name).second) {
      found.push_back({path + "url", "another artifact is called " + in_quotes(name) + " too"});
    }
    if (one.sha256.size() != 64 || one.sha256.find_first_not_of("0123456789abcdef") != name.npos)
      found.push_back({path + "sha256", "expected 64 hexadecimal digits, as `sha256sum` prints"});
    add_header_problems(path + "headers", one, found);
  }
}

}  // namespace

std::string stored_name_of(const Artifact& artifact) {
  const std::string written = file_name_of(artifact);
  return percent_decoded(written).value_or(written);
}

std::vector<Problem> artifact_problems(const WorkloadSpec& spec) {
  std::vector<Problem> found;
  if (!spec.image_pull_secret.empty())
    add_secret_problem("imagePullSecret", spec.image_pull_secret, found);
  // Otherwise podman would send the credentials to each registry that it searches.
  if (!spec.image_pull_secret.empty() && !spec.image.empty() && !names_its_registry(spec.image))
    found.push_back({"imagePullSecret",
                     "needs an image that names its registry, such as docker.io/" + spec.image});
  if (spec.artifacts.size() > kArtifactsMax)
    found.push_back({"artifacts", "more than " + std::to_string(kArtifactsMax)});
  if (!spec.artifacts.empty() && spec.command.empty() && spec.image.empty())
    found.push_back({"artifacts", "takes a command or an image that uses them"});
  const auto uses = [](const std::string& word) { return word.starts_with("$(MUSTER_ARTIFACTS)"); };
  if (spec.artifacts.empty() && std::ranges::any_of(spec.command, uses))
    found.push_back({"command", "uses $(MUSTER_ARTIFACTS), but there are no artifacts"});
  if (spec.artifacts.empty() && uses(spec.working_dir))
    found.push_back({"workingDir", "uses $(MUSTER_ARTIFACTS), but there are no artifacts"});
  add_download_problems(spec.artifacts, found);
  return found;
}

}  // namespace muster::workloads
