#include "cli/cli_help.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/error.h"
#include "cli/cli_subcommands.h"

namespace muster::agent {
namespace {

using HelpPair = std::pair<std::string_view, std::string_view>;

constexpr auto kCommandGroups = std::to_array<HelpPair>(
    {{"Workload",
      "apply validate workloads logs exec restart scale delete rollout job run services deregister "
      "dns group "
      "plan "
      "unmanage manage"},
     {"Node", "agent status doctor nodes members node reload rebalance brake acknowledge discover"},
     {"Monitoring", "checks check alerts silence events why failovers top history page"},
     {"Configuration", "config secret kv lease"},
     {"Security", "init join token user revoke ca keyring"},
     {"Master", "masters snapshot recover"},
     {"Other", "version completion help"}});

// `muster --help` lists only these commands. `muster help all` lists all.
constexpr std::string_view kDailyCommands =
    "apply validate workloads logs exec restart scale delete rollout services status doctor nodes "
    "node checks alerts events why config secret";

constexpr auto kCommandAliases = std::to_array<HelpPair>({{"backup", "snapshot save"},
                                                          {"config rollback", "config revert"},
                                                          {"cordon", "node cordon"},
                                                          {"drain", "node drain"},
                                                          {"ps", "workloads"},
                                                          {"restore", "snapshot restore"},
                                                          {"rollback", "rollout revert"},
                                                          {"rollout rollback", "rollout revert"},
                                                          {"rollout undo", "rollout revert"},
                                                          {"ui", "page"},
                                                          {"uncordon", "node uncordon"}});

// The read-only commands that may follow the alias `get`.
constexpr std::string_view kListings =
    "workloads checks nodes members services events failovers status";

// A command shows the first example that starts with its name.
constexpr auto kCommandExamples = std::to_array<std::string_view>(
    {"muster agent --config /etc/muster/muster.yaml",
     "muster status",
     "muster members --watch",
     "muster nodes --output json",
     "muster workloads web",
     "muster events web --since 1h",
     "muster logs web --follow --lines 20",
     "muster exec 17 -- ls -l /tmp",
     "muster doctor --bundle report.json",
     "muster why node n4",
     "muster why workload web",
     "muster why alert NodeFailed",
     "muster why instance 17",
     "muster why service web",
     "muster why check shop",
     "muster checks shop",
     "muster check try -f shop.yaml",
     "muster check ping backup",
     "muster check delete shop",
     "muster apply -f web.yaml --wait",
     "muster delete web",
     "muster restart web",
     "muster rollout status web --wait",
     "muster rollout history web",
     "muster rollout diff web 3 4",
     "muster rollout pause web --comment 'checking latency'",
     "muster rollout resume web",
     "muster rollout promote web",
     "muster rollout revert web 3",
     "muster scale web 5",
     "muster job list",
     "muster job runs backup",
     "muster job start backup",
     "muster job suspend backup",
     "muster job resume backup",
     "muster run --on 'every node' --wait -- /usr/bin/uptime",
     "muster validate -f web.yaml",
     "muster version",
     "muster reload",
     "muster alerts --state active",
     "muster alerts show 3f9a",
     "muster alerts ack 3f9a --for 2h --comment 'replacing the disk'",
     "muster alerts test ops",
     "muster alerts apply -f alerts.yaml",
     "muster alerts check alerts.yaml",
     "muster alerts document",
     "muster alerts withdraw",
     "muster alerts routes severity=critical team=db",
     "muster alerts render --template chat.tmpl --template-text '{{ template \"chat\" . }}'",
     "muster alerts preview alerts.yaml --node n4 --since 12h",
     "muster node label n4 disk=ssd",
     "muster node taint n4 gpu=yes:NoSchedule",
     "muster node drain n4 --deadline 10m --wait",
     "muster node replace n4 n9 --wait",
     "muster node remove n4 --wait",
     "muster node cordon n4",
     "muster node uncordon n4",
     "muster node forget n4",
     "muster rebalance --dry-run",
     "muster unmanage db",
     "muster manage db",
     "muster brake --output json",
     "muster brake release --comment 'rack 3 lost power'",
     "muster acknowledge workload db",
     "muster acknowledge node n4",
     "muster group switch db n5",
     "muster plan --node-fails n4",
     "muster failovers n4",
     "muster services web",
     "muster deregister web --node n4",
     "muster dns forward unbound",
     "muster discover",
     "muster config put web nginx.conf --comment 'enable gzip'",
     "muster config get web nginx.conf",
     "muster config list",
     "muster config history web",
     "muster config diff web 3 4",
     "muster config revert web 3",
     "muster config delete web",
     "muster config render web --node n4",
     "muster config agent n4",
     "muster config pause",
     "muster config resume",
     "muster config promote",
     "muster secret put db-password --file password.txt",
     "muster secret list",
     "muster secret history db-password",
     "muster secret delete db-password",
     "muster keyring generate -f /etc/muster/secrets.keyring",
     "muster keyring list",
     "muster keyring add",
     "muster keyring use 1a2b3c4d",
     "muster keyring remove 1a2b3c4d",
     "muster top --once",
     "muster page --port 8080",
     "muster history n4 cpu_busy --since 6h",
     "muster init --name n1 --cluster prod --advertise 10.0.0.1",
     "muster join --join-token-file join.token --name n2 10.0.0.1",
     "muster token create --role agent --uses 10 --ttl 1h",
     "muster token list",
     "muster token revoke 5c1e9a70",
     "muster revoke n4",
     "muster ca rotate",
     "muster ca rotate-gossip-key",
     "muster ca status --watch",
     "muster user certificate deploy --role operator --out deploy",
     "muster user list",
     "muster kv get app/mode",
     "muster kv put app/mode maintenance",
     "muster kv delete app/ --prefix",
     "muster kv list app/",
     "muster kv watch app/",
     "muster lease list",
     "muster lease take migration --holder ci --ttl 1m",
     "muster lease renew migration --holder ci --token 42",
     "muster lease release migration --holder ci --token 42",
     "muster silence list",
     "muster silence add node=n4 --for 2h --comment 'kernel upgrade'",
     "muster silence end 3f9a1c2e",
     "muster masters --watch",
     "muster masters add n6",
     "muster masters remove n3",
     "muster masters keep 3 --after 10m",
     "muster masters transfer n2",
     "muster snapshot save /var/backups/muster.snap",
     "muster snapshot inspect /var/backups/muster.snap",
     "muster snapshot restore /var/backups/muster.snap",
     "muster recover --from-surviving-master",
     "muster completion bash",
     "muster help kv put"});

constexpr const char* kExitStatuses =
    "Exit status:\n"
    "  0   success\n"
    "  1   the request failed or was refused\n"
    "  2   the command line is wrong\n"
    "  3   there is no such workload, instance, node or key\n"
    "  4   unavailable: no agent at the address, no quorum, or no answer in time\n"
    "  78  a file is wrong or unreadable, or the agent cannot start with its configuration\n"
    "\n"
    "To get started, run `muster agent --dev` in one terminal and `muster status` in another.";

std::vector<std::string> split_words(std::string_view text) {
  return CLI::detail::split(std::string(text), ' ');
}

std::string aliases_text() {
  constexpr std::size_t kColumn = 28;  // where CLI11 starts its descriptions
  std::string aliases = "Aliases:\n";
  const auto add = [&](std::string alias, std::string_view meaning) {
    alias.resize(kColumn, ' ');
    aliases += "  " + alias + std::string(meaning) + "\n";
  };
  for (const auto& [alias, meaning] : kCommandAliases) add(std::string(alias), meaning);
  add("get NAME", "nodes, members, services, events; otherwise workloads NAME");
  return aliases;
}

class GroupedHelp : public CLI::Formatter {
 public:
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
    const bool shows_all = mode == CLI::AppFormatMode::All;
    const std::vector<std::string> daily = split_words(kDailyCommands);
    std::string text;
    std::size_t listed = 0;
    for (const auto& [group, names] : kCommandGroups) {
      std::string lines;
      for (const std::string& name : split_words(names)) {
        if (shows_all || std::ranges::count(daily, name) != 0)
          lines += make_subcommand(app->get_subcommand(name));
        ++listed;
      }
      if (!lines.empty()) text += "\n" + std::string(group) + " commands:\n" + lines;
    }
    CHECK(listed == subcommands_of(*app).size());
    if (shows_all) return text + "\n" + aliases_text();
    return text + "\n`muster help all` lists the other commands, such as init, join and job.\n";
  }
};

// Adds an example to the footer of each subcommand. CLI11 lets a subcommand inherit its parent's
// footer, so an inherited footer is dropped.
void add_examples(CLI::App& parent, const std::string& inherited) {
  for (const std::string& name : subcommands_of(parent)) {
    CLI::App& command = *parent.get_subcommand(name);
    const std::string start = command_path(command) + " ";
    const auto* example = std::ranges::find_if(kCommandExamples, [&](std::string_view one) {
      return one.starts_with(start) || one == command_path(command);
    });
    CHECK(example != kCommandExamples.end());
    const std::string footer = command.get_footer();
    const std::string own = footer == inherited || footer.empty() ? "" : "\n\n" + footer;
    command.footer("Example:\n  " + std::string(*example) + own);
    add_examples(command, footer);
  }
}

// Returns the index of the command: the first argument that is neither a global option nor its
// value. Skips `help` before the command.
std::size_t command_position(const CLI::App& app, const std::vector<std::string>& arguments) {
  std::size_t at = 0;
  for (; at < arguments.size() && arguments[at].starts_with('-'); ++at) {
    const CLI::Option* option = app.get_option_no_throw(arguments[at]);
    if (option != nullptr && option->get_items_expected_max() > 0) ++at;
  }
  return std::min(at + (at < arguments.size() && arguments[at] == "help"), arguments.size());
}

}  // namespace

void complete_help(CLI::App& app) {
  add_examples(app, "");
  app.formatter(std::make_shared<GroupedHelp>());
  app.footer(kExitStatuses);
}

std::vector<std::string> without_alias(const CLI::App& app, std::vector<std::string> arguments) {
  const auto first =
      arguments.begin() + static_cast<std::ptrdiff_t>(command_position(app, arguments));
  if (first != arguments.end() && *first == "get") {
    const auto next = std::next(first);
    if (next != arguments.end() && std::ranges::count(split_words(kListings), *next) != 0) {
      arguments.erase(first);
    } else {
      *first = "workloads";
    }
    return arguments;
  }
  for (const auto& [alias, meaning] : kCommandAliases) {
    const std::vector<std::string> from = split_words(alias);
    const auto [unmatched, rest] = std::mismatch(from.begin(), from.end(), first, arguments.end());
    if (unmatched != from.end()) continue;
    const std::vector<std::string> to = split_words(meaning);
    const auto at = arguments.erase(first, rest);
    arguments.insert(at, to.begin(), to.end());
    break;
  }
  return arguments;
}

}  // namespace muster::agent
