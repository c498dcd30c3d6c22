// What does the command line's tree of words know about itself?
//
// A driver (CLI11, stdout). For help and for whoever mistyped a word: what is missing is named, and
// what there is instead.
#pragma once

#include <string>
#include <vector>

#include "agent/cli/cli_commands.h"

namespace CLI {
class App;
class Option;
class ParseError;
}  // namespace CLI

namespace muster::agent {

// "muster kv put"
[[nodiscard]] std::string spelled(const CLI::App& word);
// The words below this one, and its options with their dashes, those of the words above as well.
[[nodiscard]] std::vector<std::string> words_of(const CLI::App& word);
[[nodiscard]] std::vector<std::string> options_of(const CLI::App& word);
// What it takes itself, with and without dashes, in their order.
[[nodiscard]] std::vector<const CLI::Option*> options_in(const CLI::App& word);

// Why this command line cannot be done, in one line that says what to write instead.
[[nodiscard]] std::string complaint(const CLI::App& app, const CLI::ParseError& error,
                                    const std::vector<std::string>& arguments);

// `muster help WORD...`: prints the help of this word.
Exit help(const CLI::App& app, const std::vector<std::string>& words);

}  // namespace muster::agent
