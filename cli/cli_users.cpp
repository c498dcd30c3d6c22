// muster user: certificates with which people and programs use the API.
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/text_table.h"
#include "identity/openssl_authority.h"
#include "identity/posix_identity.h"
#include "identity/user_certificate.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct UserArguments {
  std::string name;
  std::string role;
  std::string ttl;
  std::string out;
};

std::optional<std::string> certificates_text(const std::string& text) {
  const json body = read_json(text);
  if (!body.is_object() || !body.contains("certificates") || !body["certificates"].is_array()) {
    return std::nullopt;
  }
  TextTable table({"SERIAL", "USER", "ROLE", "EXPIRES", "ISSUED BY"});
  for (const json& one : body["certificates"]) {
    table.add({word(one, "serial"), word(one, "name"), word(one, "role"), moment(one, "expires"),
               word(one, "issued_by")});
  }
  return table.text();
}

// The key is written first: what was signed without it would be of no use to anybody.
Status certify(const Target& target, const UserArguments& from) {
  std::error_code ignored;
  const std::string key = from.out + ".key", certificate = from.out + ".pem";
  for (const std::string& path : {key, certificate}) {
    if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) continue;
    return fail(Code::Conflict, path + " is there already: nothing is overwritten");
  }
  auto made = identity::make_request();
  if (!made) return tl::unexpected<Error>(made.error());
  if (Status kept = identity::create_file(key, made->key); !kept) return kept;
  json body{{"name", from.name}, {"role", from.role}, {"csr", made->request}};
  if (!from.ttl.empty()) body["ttl"] = from.ttl;
  const auto asked = AgentClient(target).post("/v1/users/certificates", write_ascii_json(body));
  const auto answer = asked ? identity::parse_user_answer(*asked)
                            : Result<identity::UserAnswer>(tl::unexpected(asked.error()));
  if (!answer) {
    std::filesystem::remove(key, ignored);
    return tl::unexpected<Error>(answer.error());
  }
  if (Status wrote = identity::create_file(certificate, answer->certificate); !wrote) {
    Error error = wrote.error();
    error.text += "; certificate " + answer->serial + " was made: `muster revoke --serial " +
                  answer->serial + "` unmakes it";
    return tl::unexpected(std::move(error));
  }
  say_change(target, true, {{"serial", answer->serial}, {"certificate", certificate}, {"key", key}},
             "user " + from.name + " is " + from.role + ", by certificate " + answer->serial +
                 "\n  certificate  " + certificate + "\n  key          " + key +
                 " (keep it secret)\nNext: muster --certificate " + certificate + " --key " + key +
                 " status\n");
  return {};
}

}  // namespace

void add_users(CLI::App& app, Chosen& chosen) {
  CLI::App* user = add_group(app, "user", "Manage client certificates for the API");
  const auto from = std::make_shared<UserArguments>();
  CLI::App* made =
      add_command(*user, chosen, "certificate", "Create a key here and have the cluster sign it",
                  [from](const Target& target) {
                    const Status done = certify(target, *from);
                    return done ? Exit::Done : complain(done.error(), exit_of(done.error().code));
                  });
  made->add_option("name", from->name, "name of the person or program")->required();
  made->add_option("--role", from->role, "the role of the certificate")
      ->required()
      ->check(CLI::IsMember({"admin", "operator", "viewer"}));
  refuse_dash(made->add_option("--out", from->out,
                               "write FILE.pem and FILE.key; existing files are not overwritten"))
      ->type_name("FILE")
      ->required();
  made->add_option("--ttl", from->ttl, "validity, such as 24h; default 720h, at most 8760h");
  add_watch(*add_command(*user, chosen, "list", "List the valid client certificates",
                         [](const Target& target) {
                           return print_answer(target, "/v1/users/certificates", certificates_text);
                         }),
            chosen);
}

}  // namespace muster::agent
