#include "workloads/spec/files_validation.h"

#include <algorithm>

#include "base/env_template.h"
#include "base/model/config_set.h"
#include "base/text.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

// Each of these three functions returns "" if nothing is wrong.
std::string secret_problem(const std::string& name) {
  return valid_name(name) ? ""
                          : in_quotes(name) + " is no name of a secret: write a-z, 0-9, - and .";
}

std::string source_problem(const FileSpec& file) {
  if (file.source == FileSource::Secret) return secret_problem(file.from);
  const std::string set(set_of(file.from));
  if (!valid_name(set)) {
    return in_quotes(file.from) +
           " is no file of a config set: write SET/FILE, such as web/nginx.conf, SET or "
           "SET/DIRECTORY/";
  }
  if (is_builtin_set(set)) return "set " + set + " is muster's own: no workload gets it";
  if (file.directory() == set + "/") return "";
  std::string_view below = std::string_view(file.from).substr(set.size() + 1);
  if (below.ends_with('/')) below.remove_suffix(1);
  const Status named = check_file_name(below);
  return named ? "" : named.error().text;
}

std::string file_problem(const WorkloadSpec& spec, const std::string& name, const FileSpec& file) {
  const bool is_directory = !file.directory().empty();
  const Status named = is_directory && name == "." ? Status() : check_file_name(name);
  if (!named) return named.error().text;
  const auto below = spec.files.lower_bound(name + "/");
  if (!is_directory && below != spec.files.end() && below->first.starts_with(name + "/")) {
    return "is a file, and the directory of " + in_quotes(below->first);
  }
  if (file.mode > 0777) return "its mode is beyond \"0777\"";
  if (file.allow_empty && file.source != FileSource::Template) return "allowEmpty is for templates";
  return "";
}

}  // namespace

std::vector<Problem> file_problems(const WorkloadSpec& spec) {
  std::vector<Problem> found;
  const auto add = [&](std::string path, std::string what) {
    if (!what.empty()) found.push_back({std::move(path), std::move(what)});
  };
  if (spec.files.size() > kFilesMax) add("files", "more than " + std::to_string(kFilesMax));
  for (const auto& [name, file] : spec.files) {
    add("files." + name, file_problem(spec, name, file));
    add("files." + name + "." + std::string(to_text(file.source)), source_problem(file));
  }
  for (const auto& [variable, secret] : spec.secret_env) {
    add("env." + variable, spec.env.contains(variable) ? "is there twice" : secret_problem(secret));
  }
  for (const auto& [variable, text] : spec.template_env) {
    const bool is_twice = spec.env.contains(variable) || spec.secret_env.contains(variable);
    const Status valid = check_env_template(text);
    if (text.find("$(" + std::string(kArtifactsVariable) + ")") != std::string::npos)
      add("env." + variable + ".template",
          "cannot have $(MUSTER_ARTIFACTS): use a variable of its own");
    add("env." + variable + ".template", is_twice ? "is there twice"
                                         : valid  ? ""
                                                  : valid.error().text);
  }
  if (!spec.validate_files.empty()) {
    if (spec.files.empty()) add("validateFiles", "there are no files");
    for (Problem& one : command_problems("validateFiles", spec.validate_files))
      found.push_back(std::move(one));
  }
  const auto& [reaction, signal] = spec.on_file_change;
  if (reaction != Reaction::Restart && spec.files.empty())
    add("onFileChange", "there are no files");
  if (reaction == Reaction::Signal) add("onFileChange.signal", signal_problem(signal));
  return found;
}

std::string signal_problem(const std::string& name) {
  if (std::ranges::count(kSignalNames, name) != 0) return "";
  return in_quotes(name) + " is not one of " + join(kSignalNames, ", ");
}

std::string mode_text(std::uint32_t mode) {
  return "0" + std::to_string(mode >> 6 & 7) + std::to_string(mode >> 3 & 7) +
         std::to_string(mode & 7);
}

}  // namespace muster::workloads
