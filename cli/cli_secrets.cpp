// `muster secret`: manages secrets, the values that the masters store and only workloads can read.
#include <algorithm>
#include <filesystem>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_config.h"
#include "cli/cli_wait.h"
#include "cli/posix_file_tree.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct SecretArguments {
  std::string name;
  std::vector<std::string> changed;  // for `put`: one name, or several NAME=FILE
  std::string file = "-";
  bool wait = false;
  std::string timeout = "10m";
};

std::string secret_path(const SecretArguments& from) {
  return "/v1/secrets/" + percent_encoded(from.name);
}

using SecretFiles = std::vector<std::pair<std::string, std::string>>;  // names and paths

Result<SecretFiles> files_of(const SecretArguments& from) {
  SecretFiles files;
  for (const std::string& argument : from.changed) {
    const std::size_t equals = argument.find('=');
    if (equals == argument.npos ? from.changed.size() > 1 : from.file != "-")
      return fail(Code::InvalidArgument,
                  "write one NAME with --file or standard input, or NAME=FILE for each secret");
    files.emplace_back(argument.substr(0, equals),
                       equals == argument.npos ? from.file : argument.substr(equals + 1));
  }
  return files;
}

// The error omits the path, because the user may have typed NAME=VALUE.
Result<std::string> read_value(const std::string& name, const std::string& path, bool is_pair) {
  auto value = read_bytes(path, kSecretBytesMax);
  std::error_code error;
  if (!value && is_pair && path != "-" && !std::filesystem::exists(path, error))
    return fail(Code::NotFound,
                "the file for secret " + name + " does not exist: write NAME=FILE, not the value");
  if (!value) return value;
  if (!value->empty() && value->find('\n') == value->size() - 1) {
    complain(
        {Code::Conflict, "warning: its line end is a part of the secret; `printf %s` writes none"},
        Exit::Done);
  }
  if (value->starts_with("\xef\xbb\xbf"))
    complain({Code::Conflict, "warning: its byte order mark is a part of the secret"}, Exit::Done);
  return value;
}

Exit put_values(const Target& target, const SecretFiles& files, bool are_pairs) {
  json body;
  for (const auto& [name, path] : files) {
    auto value = read_value(name, path, are_pairs);
    if (!value) return complain(value.error(), Exit::BadConfiguration);
    if (files.size() == 1)
      return say_field(
          target, AgentClient(target).put("/v1/secrets/" + name, std::move(*value), {}), "result");
    body["secrets"].push_back({{"name", name}, {"content_base64", base64(*value)}});
  }
  return say_field(target, AgentClient(target).post("/v1/secrets", write_json(body)), "result");
}

Exit put_secret_values(const Target& target, const SecretArguments& from) {
  const Result<SecretFiles> files = files_of(from);
  if (!files) return complain(files.error(), Exit::Usage);
  if (!std::ranges::all_of(*files, [](const auto& file) { return valid_name(file.first); }))
    return complain({Code::InvalidArgument, "a secret's name has 1 to 63 of a-z, 0-9, - and ."},
                    Exit::BadConfiguration);
  const auto put = [&] {
    return put_values(target, *files, from.changed.front() != files->front().first);
  };
  if (!from.wait) return put();
  std::vector<std::string> versions;
  for (const auto& [name, path] : *files) versions.push_back("/v1/secrets/" + name);
  return put_and_wait(target, versions, from.timeout, put);
}

Exit show_versions(const Target& target, const std::string& path, const char* list) {
  return show(target, path, [&](const json& body) {
    TextTable table({"NAME", "VERSION", "PUT AT", "BY", "SEALED BY", "USED BY"});
    for (const json& one : objects(body, list)) {
      const std::string users = words_in(one, "used_by");
      table.add({word(one, "name"), digits(one, "version"), moment(one, "at"), word(one, "by"),
                 word(one, "sealed_by"), users.empty() ? "-" : users});
    }
    if (body.contains("versions")) table.drop_unused({"NAME"});
    return stale_line(body) + table.text();
  });
}

}  // namespace

void add_secrets(CLI::App& app, Chosen& chosen) {
  CLI::App& secret = *add_group(app, "secret", "Manage secrets, which only workloads can read");
  const auto from = std::make_shared<SecretArguments>();
  const auto named = [&](const char* name, const char* what,
                         Exit (*run)(const Target&, const SecretArguments&)) {
    CLI::App* command = add_command(secret, chosen, name, what, from, run);
    command->add_option("name", from->name, "the secret")->type_name("SECRET")->required();
    return command;
  };
  CLI::App* put =
      add_command(secret, chosen, "put", "Store a new version from standard input or a file", from,
                  put_secret_values);
  put->add_option("name", from->changed,
                  "the secret; or NAME=FILE for each of several that change in one step")
      ->type_name("SECRET")
      ->required();
  put->add_option("-f,--file", from->file, "read the value from this file")->type_name("FILE");
  add_rollout_wait(*put, from->wait, from->timeout);
  add_watch(*add_command(secret, chosen, "list", "List secrets and the workloads that use them",
                         [](const Target& target) {
                           return show_versions(target, "/v1/secrets", "secrets");
                         }),
            chosen);
  add_watch(*named("history", "List the kept versions",
                   [](const Target& target, const SecretArguments& typed) {
                     return show_versions(target, secret_path(typed), "versions");
                   }),
            chosen);
  named("delete", "Delete an unused secret",
        [](const Target& target, const SecretArguments& typed) {
          return say_field(target, AgentClient(target).remove(secret_path(typed)), "result");
        });
}

}  // namespace muster::agent
