// `muster agent`, `validate` and `version`: start an agent, validate a file, print the version.
#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <sstream>
#include <system_error>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <stdlib.h>

#include "agent/config/yaml_api.h"
#include "agent/config/yaml_config.h"
#include "agent/config/yaml_web_config.h"
#include "agent/runtime/asio_runtime.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/host/posix_heap_trim.h"
#include "agent/runtime/host/sd_journal.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"
#include "base/hosts.h"
#include "base/io/yaml_reader.h"
#include "base/version.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_definitions.h"
#include "cli/cli_groups.h"
#include "cli/cli_manifest_files.h"
#include "cli/cli_workloads.h"
#include "workloads/spec/consul_definition.h"
#include "workloads/spec/yaml_workload.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

struct AgentArguments {
  std::string config;                 // path of the file; empty with --dev
  std::string procfs, sysfs, rootfs;  // for metrics; empty: use the configured paths
  bool dev = false;
  bool insecure = false;
  std::string data_dir;           // with --dev; empty: a temporary directory
  std::string address;            // with --dev; empty: 127.0.0.1
  std::uint16_t gossip_port = 0;  // with --dev; 0: the default port
  std::uint16_t rpc_port = 0;
  std::uint16_t http_port = 0;
};

// A new directory that the destructor removes.
class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    std::error_code error;
    fs::path parent = fs::temp_directory_path(error);
    if (error) parent = "/tmp";
    std::string pattern = (parent / "muster-dev-XXXXXX").string();
    if (::mkdtemp(pattern.data()) != nullptr) path_ = pattern;
  }
  ~TemporaryDirectory() {
    std::error_code ignored;
    if (!path_.empty()) fs::remove_all(path_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }  // empty if creation failed

 private:
  std::string path_;
};

void set_roots(MetricsConfig& metrics, const AgentArguments& arguments) {
  if (!arguments.procfs.empty()) metrics.procfs = arguments.procfs;
  if (!arguments.sysfs.empty()) metrics.sysfs = arguments.sysfs;
  if (!arguments.rootfs.empty()) metrics.rootfs = arguments.rootfs;
}

// Returns the configuration of a single node that is the only master.
Config dev_config(const AgentArguments& arguments) {
  Config config;
  config.cluster = "dev";
  config.node.name = "dev";
  config.insecure = arguments.insecure;
  config.leave_on_terminate = true;
  config.alerts.receivers.clear();
  set_roots(config.metrics, arguments);
  if (!arguments.address.empty()) config.listen.address = normalized_host(arguments.address);
  if (arguments.gossip_port != 0) config.listen.gossip_port = arguments.gossip_port;
  if (arguments.rpc_port != 0) config.listen.rpc_port = arguments.rpc_port;
  if (arguments.http_port != 0) config.listen.http_port = arguments.http_port;
  config.masters.push_back({config.node.name, config.advertised_rpc(), config.advertised_gossip()});
  return config;
}

int run_dev_agent(const AgentArguments& arguments) {
  Config config = dev_config(arguments);
  if (!arguments.data_dir.empty()) {
    std::error_code error;
    config.data_dir = fs::absolute(arguments.data_dir, error).lexically_normal().string();
  }
  for (const Problem& problem : problems(config)) {
    return static_cast<int>(complain(to_error(problem), Exit::BadConfiguration));
  }
  std::printf(
      "muster: a cluster of one node at %s; its workloads%s end with it\n"
      "        try: muster%s status\n",
      config.advertised_http().text().c_str(), arguments.data_dir.empty() ? " and its data" : "",
      config.advertised_http() == Config{}.advertised_http()
          ? ""
          : (" --address " + config.advertised_http().text()).c_str());
  std::fflush(stdout);
  const auto run = [&] {
    config.run_dir = config.data_dir + "/run";  // the user may not have write access to /run
    return run_agent(config, {});
  };
  if (!arguments.data_dir.empty()) return run();
  const TemporaryDirectory directory;
  if (directory.path().empty()) {
    return static_cast<int>(
        complain({Code::Internal, "cannot create a temporary directory: set TMPDIR or --data-dir"},
                 Exit::BadConfiguration));
  }
  config.data_dir = directory.path();
  return run();
}

// Reports why the agent cannot start. Under systemd, logs it to the journal with error priority,
// like the agent's other errors.
int refuse_to_start(const Error& error) {
  if (!stderr_is_journal()) return static_cast<int>(complain(error, Exit::BadConfiguration));
  open_journal("error", "text", "agent");
  std::istringstream lines(error.text);
  for (std::string line; std::getline(lines, line);) say(Level::Error, line);
  return static_cast<int>(Exit::BadConfiguration);
}

// Loads the configuration file. Command-line options override its settings.
Result<Config> load_agent_config(const AgentArguments& arguments) {
  ConfigContext context;
  context.insecure = arguments.insecure;
  auto config = load_config(arguments.config, context);
  if (!config) return config;
  set_roots(config->metrics, arguments);
  for (const Problem& problem : problems(config->metrics)) {
    return tl::unexpected<Error>(to_error(problem));
  }
  return config;
}

// Refuses to reload from a pipe: a pipe can be read only once, and opening it again may block
// forever.
Result<Config> reload_agent_config(const AgentArguments& arguments) {
  std::error_code error;
  if (fs::is_other(arguments.config, error)) {
    return fail(Code::InvalidArgument,
                arguments.config + " is not a file that can be read again: restart the agent");
  }
  return load_agent_config(arguments);
}

// Runs the agent until it is asked to stop. Returns the exit status.
int run_configured(const AgentArguments& arguments) {
  limit_retained_memory(false);
  if (arguments.dev != arguments.config.empty()) {
    return static_cast<int>(complain(
        {Code::InvalidArgument, arguments.dev ? "--config and --dev exclude each other"
                                              : "agent needs either --config FILE or --dev"},
        Exit::Usage));
  }
  if (arguments.dev) return run_dev_agent(arguments);
  const auto config = load_agent_config(arguments);
  if (!config) {
    Error why = config.error();
    if (why.code == Code::NotFound) {
      why.text += "; `muster init` and `muster join` write one for a secured cluster";
    }
    return refuse_to_start(why);
  }
  return run_agent(*config,
                   {arguments.config, [arguments] { return reload_agent_config(arguments); }});
}

// Recognizes an alerting configuration by top-level keys that agent configurations and workloads do
// not have.
bool is_for_alerts(const std::string& text, const std::string& name) {
  const auto yaml = YamlFile::parse(text, name, YamlDialect::Extended);
  if (!yaml) return false;
  const std::vector<YamlNode> documents = yaml->documents();
  if (documents.empty() || documents[0].has("node") || documents[0].has("name")) return false;
  return std::ranges::any_of(
      std::array{"route", "receivers", "inhibit_rules", "rules", "alertmanagers"},
      [&](const char* key) { return documents[0].has(key); });
}

Exit validate_manifest(const Target& target, const Result<workloads::Manifest>& manifest,
                       const std::string& name) {
  if (!manifest) return complain(manifest.error(), Exit::BadConfiguration);
  const std::vector<std::string> warnings = warn_of_shell_syntax(manifest->workloads);
  const auto count = [](std::size_t n, const std::string& what) {
    return n == 0 ? "" : std::to_string(n) + " " + what + (n == 1 ? ", " : "s, ");
  };
  return say_outcome(target,
                     {{"file", name},
                      {"kind", "workloads"},
                      {"workloads", manifest->workloads.size()},
                      {"checks", manifest->checks.size()},
                      {"warnings", warnings}},
                     name + ": " + count(manifest->workloads.size(), "workload") +
                         count(manifest->checks.size(), "check") +
                         (warnings.empty() ? "nothing wrong\n" : "valid, with warnings\n"));
}

// Validates an agent configuration, a workload file, a directory of workload files, or Consul
// definitions. Prints each problem as one line on stderr, or a single line on stdout if there is
// none. The path `-` is standard input.
Exit validate_file(const Target& target, const std::string& path) {
  if (std::error_code unknown; path != "-" && fs::is_directory(path, unknown)) {
    const auto parse = [](const auto& files) { return workloads::parse_manifest(files); };
    return validate_manifest(target, read_manifest_files({path}).and_then(parse), path);
  }
  const auto text = read_input(path);
  if (!text) return complain(text.error(), Exit::BadConfiguration);
  const std::string name = input_name(path);
  if (is_for_alerts(*text, name)) {
    return complain({Code::InvalidArgument,
                     name + " is an alerting configuration: check it with `muster alerts check`"},
                    Exit::BadConfiguration);
  }
  if (workloads::is_consul_file(*text)) return validate_definitions(target, *text, name);
  const auto kind = kind_of_file(*text, name);
  if (!kind) return complain(kind.error(), Exit::BadConfiguration);
  if (*kind == FileKind::Workloads)
    return validate_manifest(target, workloads::parse_manifest(*text, name), name);
  const auto config = parse_config(*text, name);
  if (!config) return complain(config.error(), Exit::BadConfiguration);
  if (const Status web = check_web_config(*config); !web) {
    return complain(web.error(), Exit::BadConfiguration);
  }
  std::vector<std::string> warnings;
  if (const auto sealer = open_sealer(*config); !sealer) {
    // The file may be meant for another machine, which has the keyring.
    if (sealer.error().code != Code::NotFound) {
      return complain(sealer.error(), Exit::BadConfiguration);
    }
    warnings.push_back("an agent cannot start here with this file: " + sealer.error().text);
    std::fprintf(stderr, "muster: %s\n", warnings.back().c_str());
  }
  return say_outcome(target,
                     {{"file", name},
                      {"kind", "agent"},
                      {"node", config->node.name},
                      {"cluster", config->cluster},
                      {"warnings", warnings}},
                     name + ": configuration of node " + config->node.name + " of cluster " +
                         config->cluster + ", membership " + membership_text(config->membership) +
                         ", nothing wrong\n");
}

void add_agent_options(CLI::App& agent, AgentArguments& to) {
  agent.add_option("-c,--config", to.config, "the agent's configuration file")->type_name("FILE");
  agent.add_flag("--dev", to.dev, "run a single-node cluster with temporary data");
  agent.add_flag("--insecure", to.insecure,
                 "allow listening beyond loopback without authentication");
  const auto root = [&](const char* name, std::string& value, const char* what) {
    agent.add_option(name, value, what)->type_name("DIR")->group("Metrics");
  };
  root("--path.procfs", to.procfs, "read this instead of /proc");
  root("--path.sysfs", to.sysfs, "read this instead of /sys");
  root("--path.rootfs", to.rootfs, "directory under which the host's file systems are mounted");
  const char* group = "With --dev";
  refuse_dash(agent.add_option("--data-dir", to.data_dir, "keep the data here"))
      ->type_name("DIR")
      ->group(group);
  agent.add_option("--address", to.address, "listen here instead of 127.0.0.1")
      ->type_name("ADDRESS")
      ->group(group);
  const auto port = [&](const char* name, std::uint16_t& value, const char* what) {
    agent.add_option(name, value, what)
        ->type_name("PORT")
        ->group(group)
        ->check(CLI::Range(1, 65535));
  };
  port("--gossip-port", to.gossip_port, "instead of 7946");
  port("--rpc-port", to.rpc_port, "instead of 7947");
  port("--http-port", to.http_port, "instead of 7948");
}

}  // namespace

void add_agent(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<AgentArguments>();
  add_agent_options(
      *add_word_alone(app, chosen, "agent", "Run the agent in the foreground",
                      [from](const Target&) { return static_cast<Exit>(run_configured(*from)); }),
      *from);
}

void add_validate(CLI::App& app, Chosen& chosen) {
  const auto file = std::make_shared<std::string>();
  add_word_alone(app, chosen, "validate", "Check a workload file or an agent configuration file",
                 [file](const Target& target) { return validate_file(target, *file); })
      ->add_option("-f,--file", *file, "YAML or JSON; - is standard input")
      ->type_name("FILE")
      ->required();
  add_word_alone(app, chosen, "version", "Print the version", [](const Target& target) {
    return say_outcome(target, {{"version", MUSTER_VERSION}}, "muster " MUSTER_VERSION "\n");
  });
}

}  // namespace muster::agent
