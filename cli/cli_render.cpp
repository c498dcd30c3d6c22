// `muster config render`: prints a workload's files as a node would render them. Changes nothing.
#include <algorithm>
#include <cstdio>
#include <set>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_config.h"
#include "cli/cli_output.h"
#include "cli/cli_series.h"
#include "cli/dtl_lines.h"
#include "cli/posix_file_tree.h"
#include "configuration/mustache_render.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct RenderArguments {
  std::string workload;
  std::string node;
  std::vector<std::string> paths;
};

// Fetches the data that a template refers to. Missing data is returned as null. Any other error is
// stored in `failure`.
class TemplateDataReader {
 public:
  TemplateDataReader(const Target& target, Meant meant)
      : client_(target), meant_(std::move(meant)) {}

  Blob bytes(const std::string& path) { return found(client_.get(path)); }
  json of_node(const std::string& path) {
    const Blob answer = found(ask_agent(meant_, path));
    return answer ? read_json(*answer) : json();
  }

  configuration::Sources sources() {
    return {
        [this](const std::string& key) { return bytes("/v1/kv/" + percent_encoded(key) + "?raw"); },
        [this](const std::string& name) {
          return bytes("/v1/secrets/" + name) ? configuration::concealed(name) : nullptr;
        },
        [this](const std::string& name) { return instances(name); }, names()};
  }

  Status failure;

 private:
  Blob found(Result<std::string> answer) {
    if (answer) return std::make_shared<const std::string>(std::move(*answer));
    if (answer.error().code != Code::NotFound) failure = tl::unexpected(answer.error());
    return nullptr;
  }

  std::vector<configuration::ServiceInstance> instances(const std::string& service) {
    std::vector<configuration::ServiceInstance> all;
    for (const json& one : objects(of_node("/v1/services/" + service), "endpoints")) {
      if (text(one, "state") != "ready" && !yes(one, "published")) continue;
      all.push_back({{text(one, "address"), static_cast<std::uint16_t>(number(one, "port"))},
                     text(one, "node"),
                     text(one, "workload"),
                     static_cast<std::uint32_t>(number(one, "weight")),
                     static_cast<InstanceId>(number(one, "instance"))});
      const json& ports = field(one, "ports");
      for (const auto& port : ports.items())
        all.back().ports.push_back(
            {port.key(), static_cast<std::uint16_t>(number(ports, port.key().c_str()))});
      if (field(one, "index").is_number())
        all.back().index = static_cast<std::uint32_t>(number(one, "index"));
    }
    return all;
  }

  std::map<std::string, std::string> names() {
    NodeInfo info;
    info.name = meant_.node;
    const Blob nodes = bytes("/v1/nodes");
    for (const json& one : objects(nodes ? read_json(*nodes) : json(), "nodes")) {
      if (text(one, "name") != info.name) continue;
      info.zone = text(one, "zone");
      info.rpc = parse_address(text(one, "rpc")).value_or(Address{});
      const json& labels = field(one, one.contains("own_labels") ? "own_labels" : "labels");
      for (const auto& label : labels.items())
        info.labels[label.key()] = text(labels, label.key().c_str());
    }
    return configuration::node_names(info);
  }

  AgentClient client_;
  Meant meant_;
};

bool substitutes_for(const PutFile& local, const FileSpec& file) {
  return file.source != FileSource::Secret &&
         (file.from == local.name ||
          file.from == std::string(set_of(file.from)) + "/" + local.name);
}

using Files = std::map<std::string, FileSpec>;

// Returns the workload's files, with each directory expanded to the files in the newest version of
// its config set.
Files files_of(const Target& target, const WorkloadSpec& spec) {
  std::set<Pin> pins;
  for (const auto& [name, file] : spec.files) {
    if (file.directory().empty()) continue;
    const std::string set(set_of(file.from));
    // An error is ignored: the directory then stays in the list, and reading it reports the error.
    const auto answer = AgentClient(target).get("/v1/config/" + set);
    for (const json& one : objects(answer ? read_json(*answer) : json(), "files"))
      pins.insert({file.source, set + "/" + text(one, "name"), 1});
  }
  return single_files(spec.files, {pins.begin(), pins.end()});
}

Status check_used(const std::vector<PutFile>& local, const WorkloadSpec& spec, const Files& files) {
  for (const PutFile& one : local) {
    const auto uses = [&](const auto& file) { return substitutes_for(one, file.second); };
    if (std::ranges::any_of(files, uses)) return {};
  }
  if (local.empty()) return {};
  return fail(Code::NotFound, spec.name + " uses no file " + in_quotes(local.front().name) +
                                  " of a config set: name the file to replace, as NAME=FILE");
}

Result<std::string> file_text(const FileSpec& file, const std::vector<PutFile>& local,
                              TemplateDataReader& reader, configuration::Sources sources) {
  const std::string set(set_of(file.from));
  const std::string name = file.from.substr(std::min(file.from.size(), set.size() + 1));
  const bool secret = file.source == FileSource::Secret;
  Blob bytes = secret ? sources.secret(file.from)
                      : reader.bytes("/v1/config/" + set + "?file=" + percent_encoded(name));
  for (const PutFile& one : local) {
    if (substitutes_for(one, file)) bytes = std::make_shared<const std::string>(one.bytes);
  }
  if (!bytes)
    return fail(Code::NotFound, (secret ? "there is no secret " : "there is no file ") + file.from);
  sources.allow_empty = file.allow_empty;
  return file.source == FileSource::Template ? configuration::render_template(*bytes, sources)
                                             : *bytes;
}

void print_file(const json& file, const std::string& node) {
  std::printf("==> %s <==\n", text(file, "name").c_str());
  if (!field(file, "content").is_string()) {
    std::printf("stays as it is: %s\n", text(file, "kept").c_str());
    return;
  }
  const auto content = file["content"].get<std::string>();
  print_lines(content + (content.ends_with('\n') ? "" : "\n"));
  const json& difference = field(file, "difference");
  if (!difference.is_string()) std::printf("--- %s has no such file\n", node.c_str());
  if (difference.is_string())
    print_lines(difference == "" ? "unchanged on " + node + "\n" : difference.get<std::string>());
}

Exit render_files(const Target& target, const RenderArguments& from) {
  const auto local = from.paths.empty() ? FileTree() : read_paths(from.paths);
  if (!local) return complain(local.error(), Exit::BadConfiguration);
  const auto specs = AgentClient(target)
                         .get("/v1/workloads/" + percent_encoded(from.workload))
                         .and_then([&](const std::string& answer) {
                           return workloads::parse_workloads(
                               write_json(field(read_json(answer), "spec")), from.workload);
                         });
  const Files wanted = specs ? files_of(target, specs->front()) : Files();
  const auto meant =
      specs.and_then([&](const auto& all) { return check_used(local->files, all.front(), wanted); })
          .and_then([&] { return agent_of(target, from.node); });
  if (!meant) return complain(meant.error(), exit_of(meant.error().code));
  TemplateDataReader reader(target, *meant);
  const std::vector<json> instances =
      objects(reader.of_node("/v1/files/" + specs->front().name), "instances");
  const auto current = contents_in(instances.empty() ? json() : instances.back());
  configuration::Sources sources = reader.sources();
  sources.variables =
      configuration::example_variables(specs->front(), sources.node, "/run/muster/AGENT/INSTANCE");
  const json variables = instances.empty() ? json() : field(instances.back(), "variables");
  for (const auto& one : variables.items())
    sources.variables[one.key()] = text(variables, one.key().c_str());
  json files = json::array();
  bool all_rendered = true;
  for (const auto& [name, file] : wanted) {
    const Result<std::string> rendered = file_text(file, local->files, reader, sources);
    if (!reader.failure)
      return complain(reader.failure.error(), exit_of(reader.failure.error().code));
    all_rendered = all_rendered && rendered;
    const auto old = current.find(name);
    files.push_back(
        {{"name", name},
         {"content", rendered ? json(*rendered) : json()},
         {"kept", rendered ? "" : rendered.error().text},
         {"difference", rendered && old != current.end()
                            ? json(unified_difference(from.node + "/" + name, old->second,
                                                      "rendered/" + name, *rendered))
                            : json()}});
  }
  if (target.json()) say_json(write_json({{"files", files}}) + "\n");
  if (!target.json() && files.empty())
    std::printf("workload %s has no files\n", from.workload.c_str());
  for (const json& file : target.json() ? json::array() : files) print_file(file, from.node);
  return all_rendered ? Exit::Done : Exit::Failed;
}

}  // namespace

void add_render(CLI::App& config, Chosen& chosen) {
  const auto from = std::make_shared<RenderArguments>();
  CLI::App* command =
      add_command(config, chosen, "render", "Print a workload's files as a node would render them",
                  from, render_files);
  command->add_option("workload", from->workload, "")->type_name(kWorkloadName)->required();
  command->add_option("--node", from->node, "the node to render for")
      ->type_name(kNodeName)
      ->required();
  command
      ->add_option("--with", from->paths,
                   "use this file instead of the stored one with that name; or NAME=FILE")
      ->type_name("FILE");
}

}  // namespace muster::agent
