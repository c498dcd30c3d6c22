#include "workloads/spec/escaping_work.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/text.h"
#include "workloads/spec/shell_commands.h"

namespace muster::workloads {
namespace {

bool starts_containers(std::string_view word) {
  return word == "run" || word == "start" || word == "up" || word == "play";
}

// What follows such a subcommand is not the name of a subcommand any more.
bool starts_nothing(std::string_view word) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"cp", "exec", "images", "inspect", "kill", "logs", "ps", "pull", "rm", "stop", "wait"});
  return std::ranges::contains(kWords, word);
}

// Whether this argument of ssh has -N, alone or among other flags.
bool asks_for_no_command(std::string_view word) {
  return word.starts_with('-') && word.contains('N') &&
         word.find_first_not_of("46AaCfGgKkMNnqsTtVvXxYyDLR", 1) == word.npos;
}

// With these options, podman leaves the container in the control group of its caller.
bool keeps_control_group(std::string_view word) {
  return word == "--cgroups=split" || word == "--cgroups=disabled";
}

bool is_shell_script(std::string_view text) {
  return text.starts_with("#!") &&
         std::ranges::any_of(split(text.substr(0, text.find('\n')), " "), is_shell);
}

// For a program that is the instance's whole work. `arguments` begin with its name.
std::string escape_as_work(std::span<const std::string_view> arguments) {
  const bool only_forwards =
      arguments.front() == "ssh" && std::ranges::any_of(arguments, asks_for_no_command);
  const bool stays = only_forwards || std::ranges::any_of(arguments, keeps_control_group);
  return stays ? "" : std::string(arguments.front());
}

// `command` is a simple command of the shell.
std::string escaping_start_in_words(std::string_view command) {
  const std::string program = program_in({"sh", std::string(command)}, escapes_fencing);
  if (program.empty()) return "";
  std::vector<std::string_view> words = split_nonempty(command, " ");
  const bool replaces_shell =
      words.front() == "exec" && command.find_first_of("(`") == command.npos;
  const auto names_it = [&](std::string_view word) { return word.ends_with(program); };
  words.erase(words.begin(), std::ranges::find_if(words, names_it));
  if (words.empty()) return "";
  words.front() = program;
  const std::string start = escaping_start(words);
  return start.empty() && replaces_shell ? escape_as_work(words) : start;
}

}  // namespace

bool is_shell(std::string_view program) {
  constexpr auto kShells = std::to_array<std::string_view>({"sh", "ash", "bash", "dash", "zsh"});
  return std::ranges::contains(kShells, program.substr(program.rfind('/') + 1));
}

std::string escaping_start(std::span<const std::string_view> arguments) {
  if (arguments.empty()) return "";
  std::string program(arguments.front().substr(arguments.front().rfind('/') + 1));
  if (program == "systemd-run") return program;
  if (program == "ssh" || !escapes_fencing(program) ||
      std::ranges::any_of(arguments, keeps_control_group))
    return "";
  const auto verb = std::ranges::find_if(arguments, [](std::string_view word) {
    return starts_containers(word) || starts_nothing(word);
  });
  if (verb == arguments.end() || !starts_containers(*verb)) return "";
  return program.append(" ").append(*verb);
}

std::string escaping_start_in_script(std::string_view text) {
  if (!is_shell_script(text)) return "";
  for (const std::string& command : simple_commands(text)) {
    if (std::string start = escaping_start_in_words(command); !start.empty()) return start;
  }
  return "";
}

std::string escape_in_command(const std::vector<std::string>& command) {
  const std::string program = program_in(command, escapes_fencing);
  if (program.empty()) return "";
  const auto named = std::ranges::find_if(
      command, [&](std::string_view word) { return word.substr(word.rfind('/') + 1) == program; });
  if (named != command.end()) {
    std::vector<std::string_view> arguments(named, command.end());
    arguments.front() = program;
    return escape_as_work(arguments);
  }
  // It is in the text for a shell. A single command there is the whole work, as after `exec`.
  std::string script = "#!/bin/sh\n";
  for (const std::string& text : command)
    script.append(text.find_first_of(";&|\n") == text.npos ? "exec " : "")
        .append(text)
        .append("\n");
  return escaping_start_in_script(script);
}

std::string escape_text(const std::string& finding) {
  return finding +
         ", whose work muster cannot stop, so it could run twice: use `driver: podman` with "
         "`image` for a container, `user` for another user, or run the program itself";
}

}  // namespace muster::workloads
