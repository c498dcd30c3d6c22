#include "cli/cli_subcommands.h"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/text_nearest.h"

namespace muster::agent {
namespace {

// Returns the innermost subcommand that was parsed.
const CLI::App& last_parsed_command(const CLI::App& app) {
  const CLI::App* command = &app;
  while (!command->get_subcommands().empty()) command = command->get_subcommands().front();
  return *command;
}

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i) {
    text += i == 0 ? "" : i + 1 == names.size() ? " or " : ", ";
    text += names[i];
  }
  return text;
}

std::string value_name(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return type.substr(0, type.find(':'));
}

// Returns the command with its required options and its positional arguments, such as "muster lease
// take --holder NAME name".
std::string required_usage(const CLI::App& command) {
  std::string text = command_path(command);
  std::string positionals;
  for (const CLI::Option* option : options_in(command)) {
    if (option->get_positional()) {
      const std::string name = option->get_name(true);
      positionals += option->get_required() ? " " + name : " [" + name + "]";
    } else if (option->get_required()) {
      text += " " + option->get_name() + " " + value_name(*option);
    }
  }
  return text + positionals;
}

std::string unknown_option(const CLI::App& command, const std::string& typed) {
  const std::string name = typed.substr(0, typed.find('='));
  const std::vector<std::string> known = options_of(command);
  const std::string suggestion = nearest(name, known);
  if (!suggestion.empty())
    return "there is no " + in_quotes(name) + ": did you mean " + suggestion + "?";
  std::vector<std::string> own;
  for (const CLI::Option* option : options_in(command)) {
    if (option->nonpositional() && option->get_name() != "--help")
      own.push_back(option->get_name());
  }
  return command_path(command) + " takes no " + in_quotes(name) +
         (own.empty() ? ", and no option of its own" : "; it takes " + listed(own));
}

std::string unknown_subcommand(const CLI::App& command, const std::string& typed) {
  const std::vector<std::string> known = subcommands_of(command);
  if (command_path(command) ==
      "muster secret put")  // do not echo the argument: it may be the secret
    return "a secret is not accepted as an argument: give it on standard input, or with --file";
  if (known.empty() || !command.get_subcommands().empty()) {
    return in_quotes(typed) + " is one argument too many: " + required_usage(command);
  }
  const std::string suggestion = nearest(typed, known);
  const std::string none = command_path(command) + " has no " + in_quotes(typed);
  if (command.get_parent() == nullptr && typed == "stop")
    return none + ": `muster scale WORKLOAD 0` stops a workload, and `muster delete` removes it";
  return none +
         (suggestion.empty() ? "; it has " + listed(known) : ": did you mean " + suggestion + "?");
}

}  // namespace

std::string command_path(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

std::vector<std::string> subcommands_of(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::App* one : command.get_subcommands([](const CLI::App* below) {
         return !below->get_name().empty() && !below->get_group().empty();
       })) {
    names.push_back(one->get_name());
  }
  return names;
}

std::vector<std::string> options_of(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::App* at = &command; at != nullptr; at = at->get_parent()) {
    for (const CLI::Option* option : options_in(*at)) {
      for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
      for (const std::string& name : option->get_snames()) names.push_back("-" + name);
    }
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::vector<const CLI::Option*> options_in(const CLI::App& command) {
  std::vector<const CLI::Option*> options = command.get_options({});
  // CLI11 represents an option group as a subcommand without a name.
  for (const CLI::App* group :
       command.get_subcommands([](const CLI::App* one) { return one->get_name().empty(); })) {
    const auto more = group->get_options({});
    options.insert(options.end(), more.begin(), more.end());
  }
  return options;
}

std::string complaint(const CLI::App& app, const CLI::ParseError& error,
                      const std::vector<std::string>& arguments) {
  const CLI::App& command = last_parsed_command(app);
  // CLI11 reports a missing argument before an unknown one, so look for unknown arguments first.
  const std::vector<std::string> unknown = app.remaining(true);
  for (const std::string& typed : arguments) {
    if (std::find(unknown.begin(), unknown.end(), typed) == unknown.end()) continue;
    return typed.starts_with("-") ? unknown_option(command, typed)
                                  : unknown_subcommand(command, typed);
  }
  const std::string message = error.what();
  std::string line = message.substr(0, message.find('\n'));
  if (error.get_name() != "RequiredError") return line;
  if (command.get_require_subcommand_min() > 0) {
    return command_path(command) + " needs a subcommand: " + listed(subcommands_of(command));
  }
  return line + ": " + required_usage(command);
}

Exit help(const CLI::App& app, const std::vector<std::string>& names) {
  const CLI::App* command = &app;
  bool is_value = false;
  for (const std::string& name : names) {
    if (std::exchange(is_value, false)) continue;
    if (name.starts_with("-")) {  // `muster help --help`, `muster help -o json`
      const CLI::Option* option = app.get_option_no_throw(name);
      is_value = option != nullptr && option->get_items_expected_max() > 0;
      continue;
    }
    if (command == &app && name == "all") {
      const auto all =
          app.get_formatter()->make_help(&app, app.get_name(), CLI::AppFormatMode::All);
      std::fputs(all.c_str(), stdout);
      return Exit::Done;
    }
    const std::vector<std::string> known = subcommands_of(*command);
    if (std::find(known.begin(), known.end(), name) == known.end()) {
      return complain({Code::InvalidArgument, unknown_subcommand(*command, name)}, Exit::Usage);
    }
    command = command->get_subcommand(name);
  }
  const CLI::App* above = command->get_parent();
  std::fputs(command->help(above == nullptr ? "" : command_path(*above)).c_str(), stdout);
  return Exit::Done;
}

}  // namespace muster::agent
