#include "agent/config/posix_alert_attachment.h"

#include <algorithm>
#include <filesystem>
#include <span>

#include <glob.h>
#include <nlohmann/json.hpp>

#include "base/io/yaml_reader.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

bool has_relative_path(const nlohmann::json& value, bool is_path) {
  if (value.is_string())
    return is_path && value != "" && !value.get<std::string>().starts_with('/');
  if (!value.is_structured()) return false;
  for (auto one = value.begin(); one != value.end(); ++one) {
    const std::string key = value.is_object() ? one.key() : "";
    // Skip these subtrees: the user chooses their keys, so a key such as "files" is no path there.
    if (key == "rules" || key == "payload" || key == "details" || key == "headers" ||
        key.find("match") != key.npos) {
      continue;
    }
    const bool child_is_path =
        value.is_array() ? is_path : key.ends_with("_file") || key == "files";
    if (has_relative_path(*one, child_is_path)) return true;
  }
  return false;
}

std::string glob_escaped(const std::string& path) {
  std::string out;
  for (const char c : path) {
    if (std::string_view("*?[\\").find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

// Escapes like JSON, and also escapes DEL, which YAML does not allow unescaped.
std::string yaml_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  for (std::size_t at = out.find('\x7f'); at != out.npos; at = out.find('\x7f', at))
    out.replace(at, 1, "\\u007f");
  return out;
}

// A file that matches several patterns is listed at its last position, because later template
// definitions override earlier ones.
std::vector<std::string> template_paths(const YamlNode& patterns, const std::string& directory,
                                        std::vector<std::string>& advice) {
  std::vector<std::string> paths;
  for (const YamlNode& item : patterns.items(kYamlKeysMax, "a list")) {
    std::string pattern;
    if (item.is_blank() || !item.read(pattern)) continue;
    if (!pattern.starts_with('/')) pattern.insert(0, glob_escaped(directory) + "/");
    const std::vector<std::string> found = files_matching(pattern);
    if (found.empty()) advice.push_back(item.remark("no file matches " + pattern));
    for (const std::string& one : found) {
      std::erase(paths, one);
      paths.push_back(one);
    }
  }
  return paths;
}

}  // namespace

std::vector<std::string> files_matching(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> files;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): without GLOB_TILDE it shares nothing
  if (::glob(pattern.c_str(), GLOB_MARK, nullptr, &found) == 0) {
    for (const std::string_view one : std::span(found.gl_pathv, found.gl_pathc)) {
      if (!one.ends_with('/')) files.emplace_back(one);
    }
  }
  ::globfree(&found);
  return files;
}

AttachedAlertText with_attachment(std::string text, const std::string& name,
                                  const std::string& path) {
  namespace fs = std::filesystem;
  AttachedAlertText out{std::move(text)};
  // Syntax errors are reported later, when the configuration is read.
  const auto file = YamlFile::parse(out.text, name, YamlDialect::Extended);
  if (!file || file->documents().size() != 1) return out;
  const YamlNode root = file->document();
  const YamlNode patterns = root.key("templates");
  const bool needs_directory = has_relative_path(read_json(root.json(true)), false);
  if (!patterns.is_list() && !needs_directory) return out;
  std::error_code failure;
  const fs::path directory = fs::absolute(path, failure).lexically_normal().parent_path();
  if (failure) out.problems.push_back({Code::Internal, name + ": " + failure.message()});
  const bool has_no_line_feed = out.text.find('\n') == std::string::npos;
  if (has_no_line_feed) std::ranges::replace(out.text, '\r', '\n');
  out.text += out.text.ends_with('\n') ? "---\n" : "\n---\n";
  if (needs_directory) out.text += "directory: " + yaml_string(directory.string()) + "\n";
  out.text += "template_files:\n";
  for (const std::string& one : template_paths(patterns, directory.string(), out.advice)) {
    Result<std::string> source = read_yaml_text(one);
    if (source && !valid_utf8(*source))
      source = fail(Code::InvalidArgument, one + " is not UTF-8 text: save it as UTF-8");
    if (!source) {
      out.problems.push_back({Code::InvalidArgument, patterns.remark(source.error().text)});
      continue;
    }
    const std::string prefix = directory.string() + "/";
    const std::string shown = one.starts_with(prefix) ? one.substr(prefix.size()) : one;
    out.text += "  " + yaml_string(shown) + ": " + yaml_string(*source) + "\n";
  }
  return out;
}

}  // namespace muster::agent
