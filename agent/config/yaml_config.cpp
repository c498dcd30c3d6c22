#include "agent/config/yaml_config.h"

#include <fstream>

#include "agent/config/setting_table.h"
#include "agent/config/yaml_layers.h"
#include "agent/config/yaml_settings.h"
#include "base/io/yaml_reader.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

Config read_config(const YamlNode& root, const ConfigContext& context) {
  Config config;
  config.node.name = lower_case(context.hostname.empty() ? own_hostname() : context.hostname);
  for (const setting_table::Row& row : setting_table::rows(config)) {
    // Errors list keys in the order of first use. There, unlike in a reload, log precedes logs.
    if (row.section() == "logs") (void)root.key("log");
    setting_table::read_setting(root, row);
  }
  config.insecure = config.insecure || context.insecure || (context.offline && !config.secured());
  config.written = shared_sections_json(root);
  return config;
}

}  // namespace

std::string own_hostname() {
  std::ifstream in("/proc/sys/kernel/hostname");
  std::string name;
  std::getline(in, name);
  return name;
}

Result<Config> parse_config(std::string_view text, const std::string& file,
                            const ConfigContext& context) {
  auto yaml = YamlFile::parse(text, file);
  if (!yaml) return tl::unexpected<Error>(yaml.error());
  const YamlNode root = yaml->document();
  Config config = read_config(root, context);
  // What could not be read has its default, about which the operator said nothing wrong.
  if (yaml->problem_count() == 0) yaml->add(root, problems(config));
  const std::vector<Error> errors = yaml->finish();
  if (!errors.empty()) return tl::unexpected<Error>(joined(errors));
  return config;
}

Result<Config> load_config(const std::string& path, const ConfigContext& context) {
  const auto text = read_yaml_text(path);
  if (!text) return tl::unexpected<Error>(text.error());
  return parse_config(*text, path, context);
}

Result<std::vector<std::string>> unset_keys(std::string_view text) {
  const auto yaml = YamlFile::parse(text, "example");
  if (!yaml) return tl::unexpected<Error>(yaml.error());
  (void)read_config(yaml->document(), {});
  return yaml->unset();
}

}  // namespace muster::agent
