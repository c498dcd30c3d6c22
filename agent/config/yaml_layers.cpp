#include "agent/config/yaml_layers.h"

#include <algorithm>
#include <array>
#include <functional>

#include "agent/config/re2_filters.h"
#include "agent/config/shared_keys.h"
#include "base/quantity.h"
#include "workloads/spec/workload_check.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

constexpr std::size_t kCollectorsMax = 128;
constexpr std::size_t kLayersMax = 256;

constexpr std::string_view kSameOnAllNodes =
    "must be equal on all nodes at once, so it cannot be rolled out in steps: write it in "
    "muster.yaml";
constexpr std::string_view kPerNode = "belongs to each node: write it in the node's muster.yaml";
constexpr std::array kNotShared{
    ForeignKey{"cluster", kSameOnAllNodes},
    ForeignKey{"masters", kSameOnAllNodes},
    ForeignKey{"membership", kSameOnAllNodes},
    ForeignKey{"consensus", kSameOnAllNodes},
    ForeignKey{"gossip", kSameOnAllNodes},
    ForeignKey{"failover", kSameOnAllNodes},
    ForeignKey{"services", kSameOnAllNodes},
    ForeignKey{"alerts", "use `muster alerts apply` to configure alerting on all masters"},
    ForeignKey{"node",
               "belongs to each node; use `nodes` to select the nodes that a document applies to"},
    ForeignKey{"data_dir", kPerNode},
    ForeignKey{"run_dir", kPerNode},
    ForeignKey{"listen", kPerNode},
    ForeignKey{"join", kPerNode},
    ForeignKey{"role", kPerNode},
    ForeignKey{"identity", kPerNode},
    ForeignKey{"insecure", kPerNode},
    ForeignKey{"resources", kPerNode},
    ForeignKey{"secrets", kPerNode},
    ForeignKey{"dns", kPerNode},
    ForeignKey{"discovery", kPerNode},
    ForeignKey{"router", kPerNode},
    ForeignKey{"consul", kPerNode},
    ForeignKey{"status_page", kPerNode},
    ForeignKey{"podman", kPerNode},
    ForeignKey{"artifacts", kPerNode},
    ForeignKey{"leave_on_terminate", kPerNode},
    ForeignKey{"allow_workloads", kPerNode},
    ForeignKey{"allow_root_workloads", kPerNode}};
constexpr std::array kPortsAndPaths{
    ForeignKey{"listen", kPerNode}, ForeignKey{"web_config", kPerNode},
    ForeignKey{"procfs", kPerNode}, ForeignKey{"sysfs", kPerNode},
    ForeignKey{"rootfs", kPerNode}, ForeignKey{"textfile", kPerNode},
    ForeignKey{"dir", kPerNode},    ForeignKey{"passphrase_file", kPerNode}};

struct ReadKeys {
  YamlNode from;
  std::string path{};
  std::function<void(const std::string& path)> found{};

  [[nodiscard]] ReadKeys section(const std::string& key) const {
    return {from.key(key), path + key + ".", found};
  }
  [[nodiscard]] YamlNode at(const std::string& key) const {
    YamlNode node = from.key(key);
    if (found && node.present()) found(path + key);
    return node;
  }
  void text(const std::string& key, std::string& out) const { at(key).read(out); }
  void flag(const std::string& key, bool& out) const { at(key).read(out); }
  void size(const std::string& key, std::uint64_t& out) const { at(key).read_size(out); }
  void duration(const std::string& key, Duration& out) const { at(key).read_duration(out); }
  void count(const std::string& key, std::uint32_t& out, std::uint32_t most) const {
    at(key).read_number<std::uint32_t>(out, 1, most);
  }
  void names(const std::string& key, std::vector<std::string>& out) const {
    const YamlNode list = at(key);
    if (list.present()) out.clear();
    for (const YamlNode& item : list.items(kCollectorsMax, "a list of names of collectors")) {
      item.read(out.emplace_back());
    }
  }
  void pattern(const std::string& key, std::string& out) const {
    const YamlNode node = at(key);
    std::string written;
    if (!node.read(written)) return;
    const Status valid = check_pattern(written);
    if (!valid) return node.wrong(valid.error().text);
    out = written;
  }
};

struct ShowKeys {
  std::vector<Setting>* out;
  std::string path{};

  [[nodiscard]] ShowKeys section(const std::string& key) const { return {out, path + key + "."}; }
  void text(const std::string& key, const std::string& value) const {
    out->push_back({path + key, value, "default"});
  }
  void pattern(const std::string& key, const std::string& value) const { text(key, value); }
  void flag(const std::string& key, bool value) const { text(key, value ? "true" : "false"); }
  void size(const std::string& key, std::uint64_t value) const { text(key, size_text(value)); }
  void duration(const std::string& key, Duration value) const { text(key, duration_text(value)); }
  void count(const std::string& key, std::uint32_t value, std::uint32_t /*most*/) const {
    text(key, std::to_string(value));
  }
  void names(const std::string& key, const std::vector<std::string>& value) const {
    std::string all;
    for (const std::string& one : value) all += (all.empty() ? "" : ", ") + one;
    text(key, "[" + all + "]");
  }
};

std::vector<Problem> shared_problems(const Config& config) {
  std::vector<Problem> found = problems(config);
  std::erase_if(found, [](const Problem& one) {
    const std::string section = one.path.substr(0, one.path.find('.'));
    return std::find(kSharedSections.begin(), kSharedSections.end(), section) ==
           kSharedSections.end();
  });
  return found;
}

// Calls visit(document, node constraints, display name) for each valid YAML document.
Status each_document(const std::map<std::string, std::string>& files,
                     const std::function<void(const YamlNode&, std::vector<Constraint>,
                                              const std::string&)>& visit) {
  std::vector<Error> errors;
  std::size_t count = 0;
  for (const auto& [name, text] : files) {
    auto yaml = YamlFile::parse(text, name);
    if (!yaml) return tl::unexpected(yaml.error());
    const std::vector<YamlNode> documents = yaml->documents();
    if ((count += documents.size()) > kLayersMax) {
      return fail(Code::InvalidArgument,
                  "the config set agents has at most " + std::to_string(kLayersMax) + " documents");
    }
    for (std::size_t i = 0; i < documents.size(); ++i) {
      const YamlNode& document = documents[i];
      const std::size_t before = yaml->problem_count();
      document.foreign(kNotShared);
      Config alone;
      shared_keys(alone, ReadKeys{document});
      for (const char* section : {"metrics", "snapshots"})
        document.key(section).foreign(kPortsAndPaths);
      std::vector<Constraint> nodes;
      workloads::read_constraints(document.key("nodes"), nodes);
      if (yaml->problem_count() == before) yaml->add(document, shared_problems(alone));
      if (yaml->problem_count() != before) continue;
      visit(document, std::move(nodes),
            documents.size() == 1 ? name : name + ", document " + std::to_string(i + 1));
    }
    for (Error& error : yaml->finish()) errors.push_back(std::move(error));
  }
  return errors.empty() ? Status() : tl::unexpected(joined(errors));
}

}  // namespace

void read_shared(const YamlNode& root, Config& out) {
  shared_keys(out, ReadKeys{root});
  out.written.clear();
  for (const char* section : kSharedSections) {
    const YamlNode node = root.key(section);
    if (node.is_mapping())
      out.written.append(out.written.empty() ? "\"" : ", \"")
          .append(section)
          .append("\": ")
          .append(node.json());
  }
  out.written = "{" + out.written + "}";
}

Result<std::vector<configuration::Layer>> read_layers(
    const std::map<std::string, std::string>& files) {
  std::vector<configuration::Layer> layers;
  const Status read = each_document(
      files, [&](const YamlNode& document, std::vector<Constraint> nodes, const std::string&) {
        layers.push_back({std::move(nodes), document.json()});
      });
  if (!read) return tl::unexpected(read.error());
  return layers;
}

Result<LayeredConfig> apply_layers(const Config& own, const AgentsConfig& agents) {
  LayeredConfig out{own, {}};
  std::map<std::string, std::string> origins;
  const auto take = [&](const YamlNode& document, const std::string& origin) {
    shared_keys(out.config,
                ReadKeys{document, "", [&](const std::string& path) { origins[path] = origin; }});
  };
  NodeInfo node;
  node.name = own.node.name;
  node.zone = own.node.zone;
  node.labels = own.node.labels;
  const Status read = each_document(
      agents.files,
      [&](const YamlNode& document, const std::vector<Constraint>& nodes, const std::string& name) {
        if (configuration::applies_to(nodes, node))
          take(document, "agents " + std::to_string(agents.version) + ": " + name);
      });
  if (!read) return tl::unexpected(read.error());
  const auto file = YamlFile::parse(own.written, "own file");
  if (!file) return tl::unexpected(file.error());
  take(file->document(), "own file");
  for (const Problem& problem : shared_problems(out.config)) {
    return fail(Code::InvalidArgument,
                "with this node's own file and the other documents, " + to_error(problem).text);
  }
  shared_keys(out.config, ShowKeys{&out.settings});
  for (Setting& one : out.settings) {
    if (const auto origin = origins.find(one.key); origin != origins.end())
      one.from = origin->second;
  }
  return out;
}

}  // namespace muster::agent
