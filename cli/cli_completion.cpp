#include "cli/cli_completion.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string_view>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_help.h"
#include "cli/cli_subcommands.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr Duration kCompletionTimeout = std::chrono::seconds(1);  // the user waits at a prompt
constexpr std::size_t kBytesMax = std::size_t{8} << 20;
constexpr std::size_t kNamesMax = 1000;

constexpr const char* kBash =
    R"(# Completion of muster's command line in bash:  . <(muster completion bash)
_muster() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    if [[ $line == :files ]]; then compopt -o default; return; fi
    COMPREPLY+=("${line%%$'\t'*}")
  done < <("${COMP_WORDS[0]}" completion words "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _muster muster
)";

constexpr const char* kZsh = R"(#compdef muster
# Completion of muster's command line in zsh, after compinit:  . <(muster completion zsh)
_muster() {
  local line word
  local -a found
  while IFS= read -r line; do
    if [[ $line == :files ]]; then _files; return; fi
    word=${line%%$'\t'*}
    found+=("${word//:/\\:}${${line#"$word"}/$'\t'/:}")
  done < <("${words[1]}" completion words "${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe muster found
}
if [[ $funcstack[1] == _muster ]]; then _muster "$@"; else compdef _muster muster; fi
)";

constexpr const char* kFish =
    R"(# Completion of muster's command line in fish:  muster completion fish | source
function __muster_words
  set -l typed (commandline -opc)
  set -l found ($typed[1] completion words $typed[2..-1] (commandline -ct) 2>/dev/null)
  if test "$found[1]" = :files
    __fish_complete_path (commandline -ct)
  else
    printf '%s\n' $found
  end
end
complete -c muster -f -a '(__muster_words)'
)";

struct Candidate {
  std::string word;
  std::string description;
};

const CLI::Option* option_named(const CLI::App& command, const std::string& name) {
  for (const CLI::App* at = &command; at != nullptr; at = at->get_parent()) {
    for (const CLI::Option* option : options_in(*at)) {
      if (option->nonpositional() && option->check_name(name)) return option;
    }
  }
  return nullptr;
}

// The parser's state at the last argument of a command line.
struct CursorContext {
  const CLI::App* command;
  const CLI::Option* value_of = nullptr;  // an option that still needs its value
  std::size_t positionals = 0;            // number of positional arguments so far
  bool options = true;                    // false after `--`
};
CursorContext cursor_context_of(const CLI::App& app, const std::vector<std::string>& typed) {
  CursorContext at{&app};
  for (std::size_t i = 0; i + 1 < typed.size(); ++i) {
    const std::string& word = typed[i];
    if (word == "=") continue;  // bash passes "=" as a separate argument
    if (at.value_of != nullptr) {
      at.value_of = nullptr;
    } else if (at.options && word == "--") {
      at.options = false;
    } else if (at.options && word.starts_with("-")) {
      const CLI::Option* option = option_named(*at.command, word);
      if (option != nullptr && option->get_items_expected_max() > 0) at.value_of = option;
    } else if (const auto known = subcommands_of(*at.command);
               at.positionals == 0 && std::find(known.begin(), known.end(), word) != known.end()) {
      at.command = at.command->get_subcommand(word);
    } else {
      ++at.positionals;
    }
  }
  return at;
}

// Whether a name from the cluster is free of characters that a shell would interpret.
bool is_shell_safe(std::string_view name) {
  return !name.empty() && !name.starts_with('-') &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  std::string_view("._/@+-").find(c) != std::string_view::npos;
         });
}

std::vector<Candidate> names_at(Target target, const std::string& path, const char* list) {
  std::vector<Candidate> found;
  if (!resolve(target)) return found;
  const auto answer = AgentClient(target).download(path, kBytesMax, kCompletionTimeout);
  if (!answer) return found;
  const json body = read_json(*answer);
  for (const json& one : field(body, list)) {
    const json& name = one.is_object() ? field(one, "name") : one;
    if (name.is_string() && is_shell_safe(name.get<std::string>())) {
      found.push_back({name.get<std::string>(), ""});
    }
    if (found.size() == kNamesMax) break;
  }
  return found;
}

// Chooses the completions by the option's type name, such as "FILE" or "TEXT:{table,json}".
std::vector<Candidate> values_of(const CLI::Option& option, const Target& target) {
  const std::string type = option.get_type_name();
  if (type.starts_with("FILE") || type.starts_with("DIR")) return {{":files", ""}};
  if (type == kCheckName) return names_at(target, "/v1/checks", "checks");
  if (type == kWorkloadName) return names_at(target, "/v1/workloads", "workloads");
  if (type == kNodeName) return names_at(target, "/v1/members", "members");
  if (type == kKeyName) return names_at(target, "/v1/kv?keys_only&limit=1000", "keys");
  std::vector<Candidate> found;
  const std::size_t open = type.find('{');
  const std::size_t close = type.find('}');
  if (open == std::string::npos || close == std::string::npos) return found;
  std::string_view rest = std::string_view(type).substr(open + 1, close - open - 1);
  while (!rest.empty()) {
    const std::string_view one = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), one.size() + 1));
    found.push_back({std::string(one), ""});
  }
  return found;
}

std::vector<Candidate> candidates(const CursorContext& at, const std::string& last,
                                  const Target& target) {
  if (at.value_of != nullptr) return values_of(*at.value_of, target);
  std::vector<Candidate> found;
  if (at.options && last.starts_with("-")) {
    for (const std::string& name : options_of(*at.command)) {
      found.push_back({name, option_named(*at.command, name)->get_description()});
    }
    return found;
  }
  for (const std::string& name : subcommands_of(*at.command)) {
    if (at.positionals == 0)
      found.push_back({name, at.command->get_subcommand(name)->get_description()});
  }
  std::size_t place = 0;
  for (const CLI::Option* option : options_in(*at.command)) {
    if (!option->get_positional()) continue;
    const bool takes_all = option->get_items_expected_max() > 1;
    if (place++ != at.positionals && !(takes_all && place <= at.positionals)) continue;
    const auto values = values_of(*option, target);
    found.insert(found.end(), values.begin(), values.end());
  }
  return found;
}

}  // namespace

Exit complete(const CLI::App& app, const Target& target, const std::vector<std::string>& typed) {
  const std::string last = typed.empty() || typed.back() == "=" ? "" : typed.back();
  // The last word is incomplete, and so is no alias yet.
  std::vector<std::string> words =
      without_alias(app, {typed.begin(), typed.end() - (typed.empty() ? 0 : 1)});
  words.push_back(last);
  for (const Candidate& one : candidates(cursor_context_of(app, words), last, target)) {
    if (one.word == ":files" || one.word.starts_with(last)) {
      std::printf("%s%s%s\n", one.word.c_str(), one.description.empty() ? "" : "\t",
                  one.description.c_str());
    }
  }
  return Exit::Done;
}

void add_completion(CLI::App& app, Chosen& chosen) {
  const auto shell = std::make_shared<std::string>();
  add_word_alone(app, chosen, "completion", "Print a shell completion script",
                 [shell](const Target&) {
                   std::fputs(*shell == "bash" ? kBash : *shell == "zsh" ? kZsh : kFish, stdout);
                   return Exit::Done;
                 })
      ->add_option("shell", *shell, "the shell")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
}

}  // namespace muster::agent
