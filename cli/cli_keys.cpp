// muster kv: keys and values that the masters keep.
#include <cstdio>
#include <memory>
#include <optional>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct KeyArguments {
  std::string key;
  std::string value;
  std::string file;
  std::optional<std::uint64_t> index;
  bool absent = false;
  bool below = false;
  bool all = false;
};

std::string path_of(const std::string& key) { return "/v1/kv/" + percent_encoded(key); }

Exit ended(const Error& error) { return complain(error, exit_of(error.code)); }

Exit get(const Target& target, const KeyArguments& from) {
  const auto answer = AgentClient(target).get(path_of(from.key) + (target.json() ? "" : "?raw"));
  if (!answer) return ended(answer.error());
  print_lines(*answer);
  return Exit::Done;
}

AgentClient::Headers condition(const KeyArguments& from) {
  if (from.absent) return {{"If-None-Match", "*"}};
  if (from.index) return {{"If-Match", '"' + std::to_string(*from.index) + '"'}};
  return {};
}

Exit say_index(const Target& target, const Result<std::string>& answer) {
  if (!answer) return ended(answer.error());
  const json body = read_json(*answer);
  if (target.json() || !body.is_object() || !body.contains("index"))
    return say_change_json(*answer);
  std::printf("done at index %s\n", write_json(body["index"]).c_str());
  return Exit::Done;
}

Exit put(const Target& target, const KeyArguments& from) {
  std::string value = from.value;
  if (!from.file.empty()) {
    auto read = read_input(from.file);
    if (!read) return complain(read.error(), Exit::BadConfiguration);
    value = std::move(*read);
  }
  return say_index(target,
                   AgentClient(target).put(path_of(from.key), std::move(value), condition(from)));
}

Exit remove(const Target& target, const KeyArguments& from) {
  const AgentClient client(target);
  if (!from.below) return say_index(target, client.remove(path_of(from.key), condition(from)));
  return say_index(target, client.remove("/v1/kv?prefix=" + percent_encoded(from.key) +
                                         (from.all ? "&all" : "")));
}

std::string text_of(const json& body, const char* name) {
  const auto found = body.find(name);
  if (found == body.end()) return "";
  return found->is_string() ? found->get<std::string>() : found->dump();
}

// One event of the stream: lines "id: ", "event: ", "data: ".
void say_event(const Target& target, std::string_view event) {
  std::string kind;
  std::string data;
  while (!event.empty()) {
    const std::string_view line = event.substr(0, event.find('\n'));
    event.remove_prefix(std::min(event.size(), line.size() + 1));
    if (line.starts_with("event: ")) kind = line.substr(7);
    if (line.starts_with("data: ")) data = line.substr(6);
  }
  if (kind.empty()) return;
  json body = read_json(data);
  if (!body.is_object()) return;
  if (target.json()) {
    body["event"] = kind;
    say_json(write_json(body) + "\n");
  } else {
    const std::string name = text_of(body, body.contains("prefix") ? "prefix" : "key");
    const std::string index = text_of(body, kind == "reset" ? "index" : "modified_index");
    const std::string value = from_base64(text_of(body, "value_base64")).value_or("");
    std::printf("%s  %s  %s%s%s\n", index.c_str(), kind.c_str(), shown(name).c_str(),
                value.empty() ? "" : "  ", shown(value).c_str());
  }
}

Exit watch(const Target& target, const KeyArguments& from) {
  std::string path = "/v1/watch?prefix=" + percent_encoded(from.key);
  if (from.index) path += "&index=" + std::to_string(*from.index);
  std::string rest;
  const Status ended_by = AgentClient(target).follow(path, [&](std::string_view bytes) {
    rest += bytes;
    for (std::size_t end = rest.find("\n\n"); end != std::string::npos; end = rest.find("\n\n")) {
      say_event(target, std::string_view(rest).substr(0, end));
      rest.erase(0, end + 2);
    }
    return std::fflush(stdout) == 0;  // else nobody reads any more
  });
  if (!ended_by) return ended(ended_by.error());
  return complain({Code::Unavailable, "the agent at " + target.address + " ended the watch"},
                  Exit::Unavailable);
}

// A page after the other; names alone, or with --output json whole records, a line each.
Exit list(const Target& target, const KeyArguments& from) {
  const AgentClient client(target);
  std::string next;
  KeyArguments later = from;  // the first page is the oldest: a watch from there misses nothing
  do {
    std::string path = "/v1/kv?prefix=" + percent_encoded(from.key);
    if (!target.json()) path += "&keys_only";
    if (!next.empty()) path += "&from=" + percent_encoded(next);
    const auto answer = client.get(path);
    if (!answer) return ended(answer.error());
    const json body = read_json(*answer);
    if (!body.is_object() || !body.contains("keys") || !body.contains("next")) {
      return complain({Code::Internal, "the answer of " + target.address + " holds no keys"},
                      Exit::Failed);
    }
    if (const json& index = field(body, "index"); !later.index && index.is_number_unsigned()) {
      later.index = index.get<std::uint64_t>();
    }
    for (const json& key : body["keys"]) {
      const bool name = key.is_string();
      if (name) std::puts(shown(key.get<std::string>()).c_str());
      if (!name) say_json(write_json(key) + "\n");
    }
    next = body["next"].is_string() ? body["next"].get<std::string>() : "";
  } while (!next.empty());
  if (!target.watch) return Exit::Done;
  return std::fflush(stdout) == 0 ? watch(target, later) : Exit::Failed;
}

}  // namespace

void add_keys(CLI::App& app, Chosen& chosen) {
  CLI::App* kv = add_group(app, "kv", "Read and write the key-value store");
  const auto arguments = std::make_shared<KeyArguments>();
  const auto key = [&](CLI::App* to) {
    to->add_option("key", arguments->key, "")->type_name(kKeyName)->required();
  };
  const auto index = [&](CLI::App* to) {
    return to
        ->add_option("--if-index", arguments->index,
                     "only while the key's modified index is this one")
        ->type_name("N");
  };
  key(add_command(*kv, chosen, "get", "Print a value unchanged", arguments, get));
  CLI::App* write =
      add_command(*kv, chosen, "put", "Write a value of at most 512 KiB", arguments, put);
  key(write);
  CLI::Option* value = write->add_option("value", arguments->value, "the value");
  write
      ->add_option("-f,--file", arguments->file,
                   "read the value from this file; - is standard input")
      ->type_name("FILE")
      ->excludes(value);
  write->add_flag("--if-absent", arguments->absent, "only if there is no such key")
      ->excludes(index(write));
  CLI::App* erase = add_command(*kv, chosen, "delete", "Delete a key", arguments, remove);
  key(erase);
  CLI::Option* prefix =
      erase->add_flag("--prefix", arguments->below, "delete every key with this prefix")
          ->excludes(index(erase));
  erase->add_flag("--all", arguments->all, "confirm that an empty prefix deletes every key")
      ->needs(prefix);
  CLI::App* listing =
      add_command(*kv, chosen, "list", "List keys in sorted order", arguments, list);
  listing->add_option("prefix", arguments->key, "only keys with this prefix")->type_name(kKeyName);
  add_watch(*listing, chosen);
  CLI::App* follow = add_command(
      *kv, chosen, "watch", "Print changes as they happen, until interrupted", arguments, watch);
  follow->add_option("prefix", arguments->key, "only keys with this prefix")->type_name(kKeyName);
  follow->add_option("--index", arguments->index, "first print the changes after this index")
      ->type_name("N");
}

}  // namespace muster::agent
