#include "cli/cli_commands.h"

#include <algorithm>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/version.h"
#include "cli/cli_agent.h"
#include "cli/cli_completion.h"
#include "cli/cli_groups.h"
#include "cli/cli_help.h"
#include "cli/cli_subcommands.h"

namespace muster::agent {
namespace {

void add_globals(CLI::App& app, Target& to) {
  app.add_option("--address", to.address,
                 "HTTP address of the agent; default: from /etc/muster/muster.yaml")
      ->envname("MUSTER_HTTP_ADDRESS")
      ->type_name("HOST:PORT")
      ->capture_default_str();
  app.add_option("--ca", to.ca, "the cluster's CA certificate (ca.pem), for HTTPS")
      ->envname("MUSTER_CA")
      ->type_name("FILE");
  app.add_option("--token-file", to.token_file,
                 "file with an API token; default: MUSTER_TOKEN_FILE or MUSTER_TOKEN")
      ->type_name("FILE");
  app.add_option("--certificate", to.certificate,
                 "client certificate to use instead of a token (`muster user certificate`)")
      ->envname("MUSTER_CERTIFICATE")
      ->type_name("FILE");
  app.add_option("--key", to.key, "key of the client certificate; default: in the certificate file")
      ->envname("MUSTER_KEY")
      ->type_name("FILE");
  app.add_option("-o,--output", to.output, "output format")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
}

void add_commands(CLI::App& app, Chosen& chosen) {
  add_agent(app, chosen);
  add_reads(app, chosen);
  add_workloads(app, chosen);
  add_events(app, chosen);
  add_logs(app, chosen);
  add_exec(app, chosen);
  add_doctor(app, chosen);
  add_why(app, chosen);
  add_apply(app, chosen);
  add_writes(app, chosen);
  add_rollouts(app, chosen);
  add_scale(app, chosen);
  add_jobs(app, chosen);
  add_checks(app, chosen);
  add_validate(app, chosen);
  add_reload(app, chosen);
  add_alerts(app, chosen);
  add_nodes(app, chosen);
  add_rebalance(app, chosen);
  add_maintenance(app, chosen);
  add_plan(app, chosen);
  add_failovers(app, chosen);
  add_services(app, chosen);
  add_config(app, chosen);
  add_secrets(app, chosen);
  add_keyring(app, chosen);
  add_top(app, chosen);
  add_page(app, chosen);
  add_history(app, chosen);
  add_identity(app, chosen);
  add_users(app, chosen);
  add_keys(app, chosen);
  add_leases(app, chosen);
  add_silences(app, chosen);
  add_masters(app, chosen);
  add_snapshot(app, chosen);
  add_recover(app, chosen);
  add_completion(app, chosen);
  // Usually done before the line is parsed: it is about words, and does not follow them.
  CLI::App* explain =
      app.add_subcommand("help", "Show the help of a command, such as `muster help kv put`");
  explain->prefix_command()->callback([&app, &chosen, explain] {  // after a global option
    chosen.run = [&app, explain](const Target&) { return help(app, explain->remaining()); };
    chosen.alone = true;
  });
}

int refuse(const std::string& why) {
  return static_cast<int>(complain({Code::InvalidArgument, why}, Exit::Usage));
}

}  // namespace

CLI::App* add_group(CLI::App& to, const char* name, const char* what) {
  return to.add_subcommand(name, what)->fallthrough()->require_subcommand(1);
}

CLI::App* add_command(CLI::App& to, Chosen& chosen, const char* name, const char* what,
                      std::function<Exit(const Target&)> run) {
  CLI::App* made = to.add_subcommand(name, what)->fallthrough();
  made->callback([&chosen, run = std::move(run)] {
    if (!chosen.run) chosen.run = run;  // the words below this one have chosen before
  });
  return made;
}

CLI::App* add_word_alone(CLI::App& to, Chosen& chosen, const char* name, const char* what,
                         std::function<Exit(const Target&)> run) {
  CLI::App* made = add_command(to, chosen, name, what, {});
  made->callback([&chosen, run = std::move(run)] {
    chosen.run = run;
    chosen.alone = true;
  });
  return made;
}

void add_for_and_why(CLI::App& word, std::string& duration, std::string& comment) {
  word.add_option("--for", duration, "duration")->type_name("DURATION")->capture_default_str();
  word.add_option("--comment", comment, "reason, shown to other users")->type_name("TEXT");
}

CLI::Option* refuse_dash(CLI::Option* path) {
  return path->check([](const std::string& given) {
    return given == "-" ? "expected a path: a standard stream (-) cannot be used here" : "";
  });
}

void add_watch(CLI::App& listing, Chosen& chosen) {
  listing.add_flag("-w,--watch", chosen.watch, "keep running and print changes");
}

int run_cli(int argc, char** argv) {
  Target target;
  Chosen chosen;
  CLI::App app("muster keeps workloads running on a cluster of Linux machines", "muster");
  app.set_version_flag("--version", "muster " MUSTER_VERSION);
  app.require_subcommand(1);
  add_globals(app, target);
  add_commands(app, chosen);
  complete_help(app);
  const std::vector<std::string> words =
      without_alias(app, {argv + std::min(argc, 1), argv + argc});
  if (!words.empty() && words[0] == "help") {
    return static_cast<int>(help(app, {words.begin() + 1, words.end()}));
  }
  if (words.size() > 1 && words[0] == "completion" && words[1] == "words") {
    std::vector<std::string> typed(words.rbegin(), words.rend() - 2);
    try {
      app.parse(typed);  // as far as it goes: which agent is asked, and as whom
    } catch (const CLI::ParseError&) {
      target.address_given = app["--address"]->count() > 0;
    }
    return static_cast<int>(complete(app, target, {words.begin() + 2, words.end()}));
  }
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
    hide_tokens(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help, --version
    return refuse(complaint(app, error, words));
  }
  target.address_given = app["--address"]->count() > 0;
  target.watch = chosen.watch;
  if (!chosen.alone) {
    if (const Status found = resolve(target); !found) return refuse(found.error().text);
  }
  return static_cast<int>(chosen.run(target));
}

}  // namespace muster::agent
