// Reads the files of workloads and checks that are applied together (yaml_workload.h).
#include <algorithm>
#include <map>
#include <utility>

#include "base/model/rollout_commands.h"
#include "base/quantity.h"
#include "base/wire/spec_size.h"
#include "workloads/spec/check_rules.h"
#include "workloads/spec/workload_check.h"
#include "workloads/spec/yaml_check.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::workloads {
namespace {

constexpr std::string_view kFileMarker = "--- # muster-file: ";
constexpr std::size_t kFileNameBytesMax = 512;  // of a longer name, only the end is kept
constexpr std::size_t kFilesWithProblemsMax = 100;
// Limits for all files together, with their aliases expanded. A single file never reaches them.
constexpr std::size_t kManifestValuesMax = 2 * kYamlValuesMax;
constexpr std::uint64_t kManifestBytesMax = std::uint64_t{8} << 20;

std::vector<YamlNode> objects_in(const YamlFile& file) {
  std::vector<YamlNode> objects;
  for (const YamlNode& document : file.documents()) {
    const std::vector<YamlNode> items =
        document.is_list() ? document.items(kYamlValuesMax, "a list") : std::vector{document};
    std::ranges::copy_if(items, std::back_inserter(objects),
                         [](const YamlNode& item) { return !item.has_only_x_keys(); });
  }
  return objects;
}

std::string marker_name(std::string name) {
  if (!valid_utf8(name) || !one_line_text(name) || name.size() > kFileNameBytesMax) {
    name.erase(0, name.size() - std::min(name.size(), kFileNameBytesMax));
    std::ranges::replace_if(
        name, [](char c) { return c < ' ' || c > '~'; }, '?');
  }
  return name;
}

class ManifestReader {
 public:
  // Returns false if no further files should be read.
  bool read(const ManifestFile& source) {
    auto file = YamlFile::parse(source.text, source.name, YamlDialect::Shared);
    if (!file) {  // stop, because the failed parse may have taken as long as the largest file
      errors_.push_back(file.error());
      return false;
    }
    const std::vector<YamlNode> objects = objects_in(*file);
    if (file->documents().empty()) manifest_.empty_files.push_back(source.name);
    const std::size_t room = kManifestDocumentsMax - count_;
    const bool fits = objects.size() <= room;
    if (!fits) {
      objects[room].wrong("more than " + std::to_string(kManifestDocumentsMax) +
                          " workloads and checks");
    }
    for (const YamlNode& object : objects) read_object(*file, object, source.name);
    count_ += objects.size();
    values_ += file->value_count();
    const std::vector<Error> errors = file->finish();
    if (!errors.empty()) errors_.push_back(joined(errors));
    if (values_ > kManifestValuesMax || bytes_ > kManifestBytesMax) {
      errors_.push_back({Code::InvalidArgument,
                         source.name + ": with aliases expanded, the files have more than " +
                             std::to_string(kManifestValuesMax) + " values or " +
                             size_text(kManifestBytesMax) + ": apply them in parts"});
      return false;
    }
    return fits && errors_.size() < kFilesWithProblemsMax;
  }

  Result<Manifest> finish(const std::string& first_file) && {
    if (!errors_.empty()) return tl::unexpected(joined(errors_));
    if (count_ == 0) {
      return fail(Code::InvalidArgument,
                  first_file + ":1:1: no workload in it: write at least name and command");
    }
    std::ranges::move(check_origins_, std::back_inserter(manifest_.origins));
    return std::move(manifest_);
  }

 private:
  void read_object(YamlFile& file, const YamlNode& object, const std::string& file_name) {
    const std::size_t before = file.problem_count();
    const bool is_check = is_check_document(object);
    const auto validate = [&](const auto& spec) {
      bytes_ += encoded_size(spec).stored_bytes();
      if (file.problem_count() == before) file.add(object, problems(spec));
      if (file.problem_count() != before) return;
      const auto [first, is_new] = files_of_.try_emplace({is_check, spec.name}, file_name);
      if (is_new) return;
      const std::string where =
          first->second == file_name ? "this file twice" : first->second + " too";
      file.add(object, {{"name", in_quotes(spec.name) + " is in " + where}});
    };
    is_check ? validate(manifest_.checks.emplace_back(read_check(object)))
             : validate(manifest_.workloads.emplace_back(read_workload(object)));
    (is_check ? check_origins_ : manifest_.origins).push_back(object.place());
  }

  Manifest manifest_;
  std::vector<std::string> check_origins_;
  // the file of each object, by kind and name
  std::map<std::pair<bool, std::string>, std::string> files_of_;
  std::vector<Error> errors_;  // at most one per file
  std::size_t count_ = 0;
  std::size_t values_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace

Result<Manifest> parse_manifest(const std::vector<ManifestFile>& files) {
  ManifestReader reader;
  for (const ManifestFile& file : files) {
    if (!reader.read(file)) break;
  }
  return std::move(reader).finish(files.empty() ? "body" : files.front().name);
}

Result<Manifest> parse_manifest(std::string_view text, const std::string& file) {
  return parse_manifest(std::vector<ManifestFile>{{file, std::string(text)}});
}

Result<std::string> join_files(const std::vector<ManifestFile>& files) {
  std::string body;
  for (const ManifestFile& file : files) {
    const bool has_byte_order_mark = file.text.starts_with("\xef\xbb\xbf");
    body.append(kFileMarker).append(marker_name(file.name)).append("\n");
    body.append(file.text, has_byte_order_mark ? 3 : 0).append("\n");
  }
  if (body.size() <= kYamlBytesMax) return body;
  if (files.size() == 1) return files.front().text;
  return fail(Code::Exhausted, "the files have more than " + size_text(kYamlBytesMax) +
                                   " together, which is the limit of one apply");
}

std::vector<ManifestFile> split_files(std::string_view body) {
  const std::string next_marker = "\n" + std::string(kFileMarker);
  std::vector<ManifestFile> files;
  while (!body.empty()) {
    ManifestFile& file = files.emplace_back(ManifestFile{"body", ""});
    const bool is_named = body.starts_with(kFileMarker);
    if (is_named) {
      const std::string_view line = body.substr(0, body.find('\n'));
      file.name = marker_name(std::string(line.substr(kFileMarker.size())));
      body.remove_prefix(std::min(body.size(), line.size() + 1));
    }
    const std::size_t end = std::min(body.size(), body.find(next_marker));
    file.text = body.substr(0, end);
    if (is_named && end == body.size() && file.text.ends_with('\n')) file.text.pop_back();
    body.remove_prefix(std::min(body.size(), end + 1));
  }
  return files;
}

Result<std::vector<WorkloadSpec>> parse_workloads(std::string_view text, const std::string& file) {
  auto manifest = parse_manifest(text, file);
  if (!manifest) return tl::unexpected<Error>(manifest.error());
  if (manifest->checks.empty()) return std::move(manifest->workloads);
  return fail(Code::InvalidArgument, file + ": " + manifest->checks.front().name +
                                         " is a check, and this takes only workloads");
}

}  // namespace muster::workloads
