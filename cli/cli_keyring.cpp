// muster keyring: the keys that gossip or secrets are sealed under, in a file. Works on the file
// alone, whether or not an agent runs; no key is ever printed or taken from the command line, where
// others could see it.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/config/yaml_config.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/text_table.h"
#include "health/membership/openssl_sealer.h"
#include "health/membership/posix_keyring.h"

namespace muster::agent {
namespace {

using health::key_id;
using health::key_id_text;
using health::KeyringFile;
using health::RingKey;

struct KeyringArguments {
  std::string file;         // the keyring; empty: what `config` names
  std::string config;       // of an agent
  std::string id;           // use, remove: which key
  bool from_stdin = false;  // add: the key is read, not made
};

// Of a change: a file that cannot be read was refused before.
Exit exit_of_change(const Error& error) {
  const bool refused = error.code == Code::Conflict || error.code == Code::Exhausted;
  if (error.code == Code::NotFound) return Exit::NotFound;
  return refused ? Exit::Failed : Exit::BadConfiguration;
}

Result<std::string> keyring_path(const KeyringArguments& arguments) {
  if (!arguments.file.empty()) return arguments.file;
  ConfigContext context;
  context.offline = true;
  const auto config = load_config(arguments.config, context);
  if (!config) return tl::unexpected<Error>(config.error());
  if (config->gossip.keyring.empty()) {
    return fail(
        Code::InvalidArgument,
        arguments.config + ": gossip.keyring is not set: say with -f where the keys are kept");
  }
  return config->gossip.keyring;
}

// The one key on standard input.
Result<RingKey> read_key() {
  const auto text = read_input("-");
  if (!text) return tl::unexpected<Error>(text.error());
  const auto ring = KeyringFile::parse(*text, "stdin");
  if (!ring) return tl::unexpected<Error>(ring.error());
  if (ring->keys().size() != 1) {
    return fail(Code::InvalidArgument, "stdin: holds more than one key: give one at a time");
  }
  return ring->keys().front();
}

void say_key_change(const Target& target, bool changed, const std::string& path,
                    const std::string& id, const std::string& what) {
  say_change(target, changed, {{"keyring", path}, {"id", id}},
             what +
                 "; running agents take it on `systemctl reload muster`, as secrets.keyring "
                 "when they restart\n");
}

Status list(const std::string& path, bool as_json) {
  const auto ring = health::load_keyring(path);
  if (!ring) return tl::unexpected<Error>(ring.error());
  TextTable table({"KEY", "USE"});
  auto keys = nlohmann::json::array();
  for (const RingKey& key : ring->keys()) {
    const bool seals = keys.empty();
    table.add({key_id_text(key_id(key)), seals ? "encrypts and decrypts" : "opens"});
    keys.push_back({{"id", key_id_text(key_id(key))}, {"seals", seals}});
  }
  const std::string json = write_ascii_json(nlohmann::json{{"keyring", path}, {"keys", keys}}, 2);
  std::puts(as_json ? json.c_str() : table.text().substr(0, table.text().size() - 1).c_str());
  return {};
}

Status add(const Target& target, const std::string& path, bool from_stdin) {
  const Result<RingKey> key = from_stdin ? read_key() : health::random_ring_key();
  if (!key) return tl::unexpected<Error>(key.error());
  const std::string id = key_id_text(key_id(*key));
  Status done = health::change_keyring(path, [&](KeyringFile& ring) { return ring.add(*key); });
  if (done)
    say_key_change(target, true, path, id,
                   "key " + id + " added to " + path + ", it decrypts but does not encrypt yet");
  return done;
}

// The place of the key with this id in the ring.
Result<std::size_t> find(const KeyringFile& ring, const std::string& path, const std::string& id) {
  const auto wanted = health::parse_key_id(id);
  const auto found = std::find_if(ring.keys().begin(), ring.keys().end(), [&](const RingKey& key) {
    return wanted && key_id(key) == *wanted;
  });
  if (found == ring.keys().end()) {
    return fail(Code::NotFound, "keyring " + path + " has no key " + in_quotes(id) +
                                    ": `muster keyring list` shows which it has");
  }
  return static_cast<std::size_t>(found - ring.keys().begin());
}

Status use(const Target& target, const std::string& path, const std::string& id) {
  bool changed = false;
  Status done = health::change_keyring(path, [&](KeyringFile& ring) -> Status {
    const auto at = find(ring, path, id);
    if (!at) return tl::unexpected<Error>(at.error());
    changed = *at != 0;
    ring.use(*at);
    return {};
  });
  if (done) say_key_change(target, changed, path, id, "key " + id + " of " + path + " encrypts");
  return done;
}

Status remove(const Target& target, const std::string& path, const std::string& id) {
  Status done = health::change_keyring(path, [&](KeyringFile& ring) -> Status {
    const auto at = find(ring, path, id);
    if (!at) return tl::unexpected<Error>(at.error());
    const Status removed = ring.remove(*at);
    if (removed) return {};
    return fail(removed.error().code,
                "key " + id + " stays in " + path + ": " + removed.error().text);
  });
  if (done) say_key_change(target, true, path, id, "key " + id + " removed from " + path);
  return done;
}

Exit generate(const Target& target, const std::string& path) {
  const RingKey key = health::random_ring_key();
  if (const Status made = health::create_keyring(path, KeyringFile::with_key(key)); !made) {
    return complain(made.error(),
                    made.error().code == Code::Conflict ? Exit::Failed : Exit::BadConfiguration);
  }
  const std::string id = key_id_text(key_id(key));
  return say_change(target, true, {{"keyring", path}, {"id", id}},
                    "keyring " + path + " made, its key " + id +
                        ": copy it to every node, as secrets.keyring to masters alone; mode 600\n");
}

Exit change(const std::string& path, const std::function<Status(const std::string&)>& verb) {
  if (const auto ring = health::load_keyring(path); !ring) {
    return complain(ring.error(), Exit::BadConfiguration);
  }
  const Status done = verb(path);
  return done ? Exit::Done : complain(done.error(), exit_of_change(done.error()));
}

}  // namespace

void add_keyring(CLI::App& app, Chosen& chosen) {
  CLI::App* keyring = add_group(app, "keyring", "Manage the keys that encrypt gossip or secrets");
  const auto from = std::make_shared<KeyringArguments>();
  const auto verb = [&](const char* name, const char* what,
                        std::function<Exit(const Target&, const std::string&)> run) {
    CLI::App* made =
        add_word_alone(*keyring, chosen, name, what, [from, run](const Target& target) {
          if (from->config.empty()) from->config = target.config;
          const auto path = keyring_path(*from);
          return path ? run(target, *path) : complain(path.error(), Exit::BadConfiguration);
        });
    CLI::Option* file = refuse_dash(made->add_option("-f,--file", from->file, "the keyring file"))
                            ->type_name("FILE");
    made->add_option("-c,--config", from->config,
                     "use gossip.keyring of this configuration; default: /etc/muster/muster.yaml")
        ->type_name("FILE")
        ->excludes(file);
    return made;
  };
  const auto verb_on_key =
      [&](const char* name, const char* what,
          Status (*run)(const Target&, const std::string&, const std::string&)) {
        verb(name, what,
             [from, run](const Target& target, const std::string& path) {
               return change(path,
                             [&](const std::string& ring) { return run(target, ring, from->id); });
             })
            ->add_option("key", from->id, "as `muster keyring list` shows it")
            ->required();
      };
  verb("generate", "Create a keyring with one new key", generate);
  verb("list", "List the key IDs; never prints a key",
       [](const Target& target, const std::string& path) {
         return change(path, [&](const std::string& ring) { return list(ring, target.json()); });
       });
  verb("add", "Add a key that decrypts but does not encrypt yet",
       [from](const Target& target, const std::string& path) {
         return change(
             path, [&](const std::string& ring) { return add(target, ring, from->from_stdin); });
       })
      ->add_flag("--stdin", from->from_stdin, "read the key, in base64, from standard input");
  verb_on_key("use", "Encrypt with this key from now on", use);
  verb_on_key("remove", "Remove a key that is not used for encryption", remove);
}

}  // namespace muster::agent
