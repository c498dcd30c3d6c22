#include "agent/cli/cli_words.h"

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

#include "agent/cli/cli_agent.h"
#include "agent/cli/text_nearest.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

// The last word that was understood.
const CLI::App& reached(const CLI::App& app) {
  const CLI::App* word = &app;
  while (!word->get_subcommands().empty()) word = word->get_subcommands().front();
  return *word;
}

std::string listed(const std::vector<std::string>& words) {
  std::string text;
  for (std::size_t i = 0; i < words.size(); ++i) {
    text += i == 0 ? "" : i + 1 == words.size() ? " or " : ", ";
    text += words[i];
  }
  return text;
}

std::string value_name(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return type.substr(0, type.find(':'));
}

// "muster lease take --holder NAME name": all that it cannot do without.
std::string needed(const CLI::App& word) {
  std::string text = spelled(word);
  std::string places;
  for (const CLI::Option* option : options_in(word)) {
    if (option->get_positional()) {
      const std::string name = option->get_name(true);
      places += option->get_required() ? " " + name : " [" + name + "]";
    } else if (option->get_required()) {
      text += " " + option->get_name() + " " + value_name(*option);
    }
  }
  return text + places;
}

std::string unknown_option(const CLI::App& word, const std::string& typed) {
  const std::string name = typed.substr(0, typed.find('='));
  const std::vector<std::string> known = options_of(word);
  const std::string meant = nearest(name, known);
  if (!meant.empty()) return "there is no " + in_quotes(name) + ": did you mean " + meant + "?";
  std::vector<std::string> own;
  for (const CLI::Option* option : options_in(word)) {
    if (option->nonpositional() && option->get_name() != "--help")
      own.push_back(option->get_name());
  }
  return spelled(word) + " takes no " + in_quotes(name) +
         (own.empty() ? ", and no option of its own" : "; it takes " + listed(own));
}

std::string unknown_word(const CLI::App& word, const std::string& typed) {
  const std::vector<std::string> known = words_of(word);
  if (spelled(word) == "muster secret put")  // and it is not said again
    return "a secret is not accepted as an argument: give it on standard input, or with --file";
  if (known.empty() || !word.get_subcommands().empty()) {
    return in_quotes(typed) + " is one argument too many: " + needed(word);
  }
  const std::string meant = nearest(typed, known);
  const std::string none = spelled(word) + " has no " + in_quotes(typed);
  return none + (meant.empty() ? "; it has " + listed(known) : ": did you mean " + meant + "?");
}

}  // namespace

std::string spelled(const CLI::App& word) {
  const CLI::App* parent = word.get_parent();
  return parent == nullptr ? word.get_name() : spelled(*parent) + " " + word.get_name();
}

std::vector<std::string> words_of(const CLI::App& word) {
  std::vector<std::string> words;
  for (const CLI::App* one : word.get_subcommands([](const CLI::App* below) {
         return !below->get_name().empty() && !below->get_group().empty();
       })) {
    words.push_back(one->get_name());
  }
  return words;
}

std::vector<std::string> options_of(const CLI::App& word) {
  std::vector<std::string> names;
  for (const CLI::App* at = &word; at != nullptr; at = at->get_parent()) {
    for (const CLI::Option* option : options_in(*at)) {
      for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
      for (const std::string& name : option->get_snames()) names.push_back("-" + name);
    }
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::vector<const CLI::Option*> options_in(const CLI::App& word) {
  std::vector<const CLI::Option*> options = word.get_options({});
  // Groups of options, of which so many are asked for, are words without a name.
  for (const CLI::App* group :
       word.get_subcommands([](const CLI::App* one) { return one->get_name().empty(); })) {
    const auto more = group->get_options({});
    options.insert(options.end(), more.begin(), more.end());
  }
  return options;
}

std::string complaint(const CLI::App& app, const CLI::ParseError& error,
                      const std::vector<std::string>& arguments) {
  const CLI::App& word = reached(app);
  // CLI11 tells of what is missing before it tells of the word that it did not know.
  const std::vector<std::string> unknown = app.remaining(true);
  for (const std::string& typed : arguments) {
    if (std::find(unknown.begin(), unknown.end(), typed) == unknown.end()) continue;
    return typed.starts_with("-") ? unknown_option(word, typed) : unknown_word(word, typed);
  }
  const std::string said = error.what();
  std::string line = said.substr(0, said.find('\n'));
  if (error.get_name() != "RequiredError") return line;
  if (word.get_require_subcommand_min() > 0) {
    return spelled(word) + " needs a subcommand: " + listed(words_of(word));
  }
  return line + ": " + needed(word);
}

Exit help(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* word = &app;
  bool is_value = false;
  for (const std::string& name : words) {
    if (std::exchange(is_value, false)) continue;
    if (name.starts_with("-")) {  // `muster help --help`, `muster help -o json`
      const CLI::Option* option = app.get_option_no_throw(name);
      is_value = option != nullptr && option->get_items_expected_max() > 0;
      continue;
    }
    const std::vector<std::string> known = words_of(*word);
    if (std::find(known.begin(), known.end(), name) == known.end()) {
      return complain({Code::InvalidArgument, unknown_word(*word, name)}, Exit::Usage);
    }
    word = word->get_subcommand(name);
  }
  const CLI::App* above = word->get_parent();
  std::fputs(word->help(above == nullptr ? "" : spelled(*above)).c_str(), stdout);
  return Exit::Done;
}

}  // namespace muster::agent
