#include "agent/config/yaml_layers.h"

#include <algorithm>
#include <functional>
#include <set>

#include "agent/config/setting_table.h"
#include "agent/config/yaml_settings.h"
#include "base/quantity.h"
#include "workloads/spec/workload_check.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

constexpr std::size_t kLayersMax = 256;

bool is_shared_section(std::string_view section) {
  return std::ranges::count(setting_table::kSharedSections, section) != 0;
}

// Returns the advice for a user who puts a setting of this scope into the config set, if any.
std::string_view scope_advice(setting_table::Scope scope) {
  using setting_table::Scope;
  switch (scope) {
    case Scope::PerNode: return "belongs to each node: write it in the node's muster.yaml";
    case Scope::SameOnAllNodes:
      return "must be equal on all nodes at once, so it cannot be rolled out in steps: write it in "
             "muster.yaml";
    case Scope::DescribesNode:
      return "belongs to each node; use `nodes` to select the nodes that a document applies to";
    case Scope::Alerting: return "use `muster alerts apply` to configure alerting on all masters";
    case Scope::Shared:
    case Scope::Local: break;
  }
  return {};
}

// The keys that the config set must not have, each with its advice.
struct UnsharedKeys {
  std::vector<ForeignKey> top_level;
  std::vector<ForeignKey> nested;             // keys inside mixed_sections
  std::set<std::string_view> mixed_sections;  // these also have shared settings
};

UnsharedKeys find_unshared_keys() {
  UnsharedKeys keys;
  Config config;
  for (const setting_table::Row& row : setting_table::rows(config)) {
    const std::string_view advice = scope_advice(row.scope);
    if (advice.empty()) continue;
    if (!is_shared_section(row.section())) {
      keys.top_level.push_back({row.section(), advice});
      continue;
    }
    const std::string_view rest = row.key.substr(row.section().size() + 1);
    keys.nested.push_back({rest.substr(0, rest.find('.')), advice});
    keys.mixed_sections.insert(row.section());
  }
  return keys;
}

// Reads only the shared settings of a document of the config set.
Config read_shared_settings(const YamlNode& document) {
  static const UnsharedKeys unshared = find_unshared_keys();
  Config config;
  for (const auto& row : setting_table::shared_rows(config)) read_setting(document, row);
  document.foreign(unshared.top_level);
  for (const std::string_view section : unshared.mixed_sections)
    document.key(section).foreign(unshared.nested);
  return config;
}

// Formats a value as it is written in a file. Has the formats that shared settings use.
struct SharedValueText {
  std::string operator()(setting_table::Text value) const { return *value.member; }
  std::string operator()(setting_table::Pattern value) const { return *value.member; }
  std::string operator()(setting_table::Flag value) const {
    return *value.member ? "true" : "false";
  }
  std::string operator()(setting_table::Size value) const { return size_text(*value.member); }
  std::string operator()(setting_table::Time value) const { return duration_text(*value.member); }
  std::string operator()(setting_table::Count value) const { return std::to_string(*value.member); }
  std::string operator()(setting_table::CollectorNames value) const {
    std::string all;
    for (const std::string& one : *value.member) all += (all.empty() ? "" : ", ") + one;
    return "[" + all + "]";
  }
  template <class Format>
  std::string operator()(Format /*value*/) const {
    CHECK(false);  // a shared setting needs an overload for its format
    return {};
  }
};

std::vector<Problem> shared_problems(const Config& config) {
  std::vector<Problem> found = problems(config);
  std::erase_if(found, [](const Problem& one) {
    return !is_shared_section(one.path.substr(0, one.path.find('.')));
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
      const Config alone = read_shared_settings(document);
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

std::string shared_sections_json(const YamlNode& root) {
  std::string json;
  for (const std::string_view section : setting_table::kSharedSections) {
    const YamlNode node = root.key(section);
    if (node.is_mapping())
      json.append(json.empty() ? "\"" : ", \"").append(section).append("\": ").append(node.json());
  }
  return "{" + json + "}";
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
  const setting_table::Rows shared = setting_table::shared_rows(out.config);
  std::map<std::string_view, std::string> origins;
  const auto take = [&](const YamlNode& document, const std::string& origin) {
    for (const setting_table::Row& row : shared) {
      if (read_setting(document, row)) origins[row.key] = origin;
    }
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
  for (const setting_table::Row& row : shared) {
    const auto origin = origins.find(row.key);
    out.settings.push_back({std::string(row.key), std::visit(SharedValueText{}, row.format),
                            origin == origins.end() ? "default" : origin->second});
  }
  return out;
}

}  // namespace muster::agent
