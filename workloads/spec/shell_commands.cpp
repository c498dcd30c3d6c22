#include "workloads/spec/shell_commands.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace muster::workloads {
namespace {

// Removes the text before the first of `ends`, and returns it.
std::string_view take_until(std::string_view& rest, std::string_view ends) {
  const std::string_view taken = rest.substr(0, rest.find_first_of(ends));
  rest.remove_prefix(taken.size());
  return taken;
}

// Pre: `rest` follows `<<`. Returns the word that ends the here-document.
std::string_view take_delimiter(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of("- \t"), rest.size()));
  std::string_view word = take_until(rest, " \t\n;&|)");
  word.remove_prefix(std::min(word.find_first_not_of("'\"\\"), word.size()));
  return trim_end(word, "'\"");
}

void skip_here_document(std::string_view& rest, std::string_view delimiter) {
  while (!rest.empty()) {
    const std::string_view line = take_until(rest, "\n");
    rest.remove_prefix(rest.empty() ? 0 : 1);
    if (trim(line) == delimiter) return;
  }
}

// Pre: `rest` follows the opening `quote`. Returns the text in a form in which only a command
// substitution begins a command.
std::string take_quoted(std::string_view& rest, char quote) {
  std::string text;
  while (!rest.empty()) {
    const char next = rest.front();
    rest.remove_prefix(1);
    if (next == quote) break;
    const bool expands = quote == '"';
    if (expands && next == '\\' && !rest.empty()) rest.remove_prefix(1);
    const bool substitutes = expands && (next == '`' || (next == '(' && text.ends_with('$')));
    text += substitutes || !std::string_view("\n\t;&|(`\\").contains(next) ? next : ' ';
  }
  return text;
}

}  // namespace

std::vector<std::string> simple_commands(std::string_view script) {
  std::vector<std::string> commands(1);
  std::string_view delimiter;
  char open_script = 0;  // the quote that ends the text after -c
  while (!script.empty()) {
    std::string& command = commands.back();
    const char next = script.front();
    script.remove_prefix(1);
    const bool is_quote = next == '\'' || next == '"';
    if (next == '\\') {
      script.remove_prefix(script.empty() ? 0 : 1);
      command += ' ';
    } else if (next == '#' && (command.empty() || command.ends_with(' '))) {
      take_until(script, "\n");
    } else if (is_quote &&
               (next == open_script || (open_script == 0 && command.ends_with(" -c ")))) {
      open_script = open_script == 0 ? next : '\0';
      command += ' ';
    } else if (is_quote) {
      command += take_quoted(script, next);
    } else if (next == '<' && script.starts_with("<<")) {
      script.remove_prefix(2);  // a here-string
    } else if (next == '<' && script.starts_with('<') && !command.contains("((")) {
      script.remove_prefix(1);
      delimiter = take_delimiter(script);
    } else if (std::string_view("\n;&|").contains(next)) {
      if (next == '\n' && !delimiter.empty())
        skip_here_document(script, std::exchange(delimiter, {}));
      commands.emplace_back();
    } else {
      command += next == '\t' ? ' ' : next;
    }
  }
  std::erase_if(commands, [](const std::string& one) { return trim(one).empty(); });
  return commands;
}

}  // namespace muster::workloads
