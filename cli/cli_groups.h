// Which groups of commands are there, and how is the one that was typed run?
//
// Drivers (CLI11, stdout, an agent's API): a cli_*.cpp a group. Each adds its words to the command
// line; the word that was typed leaves what is to be done in `Chosen`, which run_cli() then does.
#pragma once

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "cli/cli_client.h"
#include "cli/cli_commands.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace muster::agent {

struct Chosen {
  std::function<Exit(const Target&)> run;  // empty: nothing was typed
  bool alone = false;                      // it asks no agent
  bool watch = false;                      // Target::watch
};

// A word that does `run`, with --help and all options of the words above. Of a word and one below
// it the lower one is done.
CLI::App* add_command(CLI::App& to, Chosen& chosen, const char* name, const char* what,
                      std::function<Exit(const Target&)> run);
// The same for one of several that leave what was typed in the same arguments.
template <class Arguments>
CLI::App* add_command(CLI::App& to, Chosen& chosen, const char* name, const char* what,
                      std::shared_ptr<Arguments> typed,
                      Exit (*run)(const Target&, const std::type_identity_t<Arguments>&)) {
  return add_command(to, chosen, name, what, [typed = std::move(typed), run](const Target& target) {
    return run(target, *typed);
  });
}
// The same for one that asks no agent.
CLI::App* add_word_alone(CLI::App& to, Chosen& chosen, const char* name, const char* what,
                         std::function<Exit(const Target&)> run);
// A word that is nothing without one below it.
CLI::App* add_group(CLI::App& to, const char* name, const char* what);
// -w: a listing that print_answer() prints is shown again when it changes.
void add_watch(CLI::App& listing, Chosen& chosen);
// --for and --comment, of what keeps alerts quiet for a while.
void add_for_and_why(CLI::App& word, std::string& duration, std::string& comment);
// For an option that names a file or a directory to create. Refuses `-`, which elsewhere means a
// standard stream.
CLI::Option* refuse_dash(CLI::Option* path);
// What stands there says what the shell completes: names of workloads, nodes or keys.
inline constexpr const char* kWorkloadName = "WORKLOAD";
inline constexpr const char* kNodeName = "NODE";
inline constexpr const char* kCheckName = "CHECK";
inline constexpr const char* kKeyName = "KEY";

void add_agent(CLI::App& app, Chosen& chosen);
void add_alerts(CLI::App& app, Chosen& chosen);
void add_apply(CLI::App& app, Chosen& chosen);
void add_checks(CLI::App& app, Chosen& chosen);  // after add_why()
void add_completion(CLI::App& app, Chosen& chosen);
void add_config(CLI::App& app, Chosen& chosen);
void add_doctor(CLI::App& app, Chosen& chosen);
void add_events(CLI::App& app, Chosen& chosen);
void add_exec(CLI::App& app, Chosen& chosen);
void add_failovers(CLI::App& app, Chosen& chosen);
void add_history(CLI::App& app, Chosen& chosen);
void add_identity(CLI::App& app, Chosen& chosen);
// Overwrites tokens in the arguments, which every user of the machine can see. After parsing.
void hide_tokens(int argc, char** argv);
void add_keyring(CLI::App& app, Chosen& chosen);
void add_jobs(CLI::App& app, Chosen& chosen);
void add_keys(CLI::App& app, Chosen& chosen);
void add_leases(CLI::App& app, Chosen& chosen);
void add_logs(CLI::App& app, Chosen& chosen);
void add_maintenance(CLI::App& app, Chosen& chosen);
void add_masters(CLI::App& app, Chosen& chosen);
void add_nodes(CLI::App& app, Chosen& chosen);
void add_page(CLI::App& app, Chosen& chosen);
void add_plan(CLI::App& app, Chosen& chosen);
void add_reads(CLI::App& app, Chosen& chosen);
void add_rebalance(CLI::App& app, Chosen& chosen);
void add_recover(CLI::App& app, Chosen& chosen);
void add_reload(CLI::App& app, Chosen& chosen);
void add_rollouts(CLI::App& app, Chosen& chosen);
void add_scale(CLI::App& app, Chosen& chosen);
void add_secrets(CLI::App& app, Chosen& chosen);
void add_services(CLI::App& app, Chosen& chosen);  // after add_why()
void add_silences(CLI::App& app, Chosen& chosen);
void add_snapshot(CLI::App& app, Chosen& chosen);
void add_top(CLI::App& app, Chosen& chosen);
void add_users(CLI::App& app, Chosen& chosen);
void add_validate(CLI::App& app, Chosen& chosen);
void add_why(CLI::App& app, Chosen& chosen);
void add_workloads(CLI::App& app, Chosen& chosen);
void add_writes(CLI::App& app, Chosen& chosen);

}  // namespace muster::agent
