#include "cli/cli_snapshot.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/config/yaml_config.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_lock.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/wire/protobuf_codec.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_found_identity.h"
#include "cli/cli_groups.h"
#include "cli/cli_init.h"
#include "cli/posix_binary_streams.h"
#include "cli/text_table.h"
#include "configuration/vault.h"
#include "failover/consensus/found_anew.h"
#include "failover/consensus/openssl_seal.h"
#include "failover/consensus/posix_snapshots.h"
#include "failover/consensus/sqlite_log_store.h"
#include "failover/consensus/state_validation.h"
#include "identity/openssl_authority.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;
using failover::SnapshotFile;
using failover::SnapshotInfo;

constexpr const char* kOfSecured =
    "On a secured cluster: where identity.dir is missing, a new certificate of this node, the "
    "keys\n"
    "of gossip and an admin's token (identity.dir/admin.token, mode 600) are made from the "
    "snapshot.\n"
    "An identity that is there stays; one that the other nodes would not believe is refused.";
constexpr const char* kAfterNewStart =
    "The agent finds by itself which workloads still run.\n"
    "Jobs do not run for scheduled times up to now: `muster job runs` shows those as missed.\n"
    "Never start another former master with what it still has: it would lead a second cluster.\n"
    "On each of them stop the agent, delete DATA_DIR/consensus.db*, and add it again: it gets "
    "everything from ";
constexpr Duration kSavePatience = std::chrono::minutes(5);

std::string consensus_path(const Config& config) { return config.data_dir + "/consensus.db"; }

tl::unexpected<Error> about(const std::string& file, const Error& error) {
  return fail(error.code, file + " cannot be used: " + error.text);
}

std::string time_text(WallTime at) {
  const auto in_name = failover::snapshot_file_name({"x", "", 0, 0, at, "", {}, 1, 0});
  const std::string text = in_name.substr(15, 16);  // 20261121T101500Z
  return text.substr(0, 4) + "-" + text.substr(4, 2) + "-" + text.substr(6, 5) + ":" +
         text.substr(11, 2) + ":" + text.substr(13);
}

// The passphrase in `path`, does `work` with it, and forgets it.
template <class Work>
Result<std::string> with_passphrase(const std::string& path, const Work& work) {
  auto passphrase = failover::read_passphrase(path);
  if (!passphrase) return tl::unexpected(passphrase.error());
  Result<std::string> result = work(*passphrase);
  failover::forget(*passphrase);
  return result;
}

Result<std::pair<SnapshotFile, bool>> load(const SnapshotArguments& arguments) {
  auto bytes = arguments.file == "-"
                   ? read_binary_input(failover::kSnapshotFileBytesMax)
                   : failover::read_file_up_to(arguments.file, failover::kSnapshotFileBytesMax);
  if (!bytes) return tl::unexpected(bytes.error());
  const bool sealed = failover::kind_of(*bytes) == failover::SnapshotKind::Sealed;
  if (sealed && !arguments.passphrase_file.empty()) {
    bytes = with_passphrase(arguments.passphrase_file, [&](const std::string& passphrase) {
      return failover::unseal(*bytes, passphrase);
    });
    if (!bytes) return about(input_name(arguments.file), bytes.error());
  }
  auto snapshot = failover::decode_snapshot(*bytes);
  if (!snapshot) return about(input_name(arguments.file), snapshot.error());
  return std::pair(std::move(*snapshot), sealed);
}

Result<ClusterState> state_of(const SnapshotFile& snapshot, const std::string& file) {
  auto state = failover::load_state(protobuf_codec(), snapshot.state);
  if (!state) return about(file, state.error());
  return state;
}

void say_saved(const Target& target, const SnapshotArguments& arguments, const SnapshotInfo& info,
               std::size_t bytes) {
  const bool piped = arguments.file == "-";
  const bool sealed = !arguments.passphrase_file.empty();
  const nlohmann::json document{{"changed", true},         {"file", arguments.file},
                                {"cluster", info.cluster}, {"cluster_id", info.cluster_id},
                                {"index", info.index},     {"bytes", bytes},
                                {"encrypted", sealed}};
  const std::string summary =
      (piped ? "stdout" : arguments.file) + ": cluster " + info.cluster + " at index " +
      std::to_string(info.index) + ", " + std::to_string(bytes) + " bytes" +
      (sealed ? ", encrypted" : "; it holds the cluster's keys: keep it private");
  std::fprintf(piped ? stderr : stdout, "%s\n",
               (target.json() ? write_json(document) : summary).c_str());
}

Status save(const Target& target, const SnapshotArguments& arguments) {
  const bool piped = arguments.file == "-";
  std::error_code error;
  if (piped) {
    if (Status usable = check_binary_output(); !usable) return usable;
  } else if (fs::exists(arguments.file, error)) {
    return fail(Code::Conflict, arguments.file + " is there already: it is not replaced");
  }
  auto bytes =
      AgentClient(target).download("/v1/snapshot", failover::kSnapshotFileBytesMax, kSavePatience);
  if (!bytes) return tl::unexpected(bytes.error());
  const auto snapshot = failover::decode_snapshot(*bytes);
  if (!snapshot) return about("what " + target.address + " answered", snapshot.error());
  if (!arguments.passphrase_file.empty()) {
    bytes = with_passphrase(arguments.passphrase_file, [&](const std::string& passphrase) {
      return failover::seal(*bytes, passphrase);
    });
    if (!bytes) return tl::unexpected(bytes.error());
  }
  Status written =
      piped ? write_binary_output(*bytes) : failover::write_private_file(arguments.file, *bytes);
  if (written) say_saved(target, arguments, snapshot->info, bytes->size());
  return written;
}

std::set<std::string> sealing_keys(const ClusterState& state) {
  std::set<std::string> keys = configuration::keys_in_use(state);
  keys.erase("");
  return keys;
}

void print_json(const SnapshotInfo& info, const ClusterState& state, bool sealed) {
  auto masters = nlohmann::json::array();
  for (const auto& [name, address] : info.masters) {
    masters.push_back({{"name", name}, {"rpc", address}});
  }
  const nlohmann::json json = {{"cluster", info.cluster},
                               {"cluster_id", info.cluster_id},
                               {"index", info.index},
                               {"term", info.term},
                               {"taken_at", time_text(info.taken_at)},
                               {"taken_by", info.taken_by},
                               {"masters", masters},
                               {"encrypted", sealed},
                               {"state_version", info.state_version},
                               {"state_bytes", info.state_bytes},
                               {"nodes", state.nodes.size()},
                               {"workloads", state.workloads.size()},
                               {"placements", state.placements.size()},
                               {"keys", state.kv.size()},
                               {"secret_keys", sealing_keys(state)}};
  std::puts(write_ascii_json(json, 2).c_str());
}

Status inspect(const Target& target, const SnapshotArguments& arguments) {
  const auto loaded = load(arguments);
  if (!loaded) return tl::unexpected(loaded.error());
  const auto& [snapshot, sealed] = *loaded;
  const auto state = state_of(snapshot, input_name(arguments.file));
  if (!state) return tl::unexpected(state.error());
  const SnapshotInfo& info = snapshot.info;
  if (target.json()) {
    print_json(info, *state, sealed);
    return {};
  }
  std::string masters;
  for (const auto& [name, address] : info.masters) {
    masters += (masters.empty() ? "" : ", ") + name + " (" + address + ")";
  }
  std::printf(
      "cluster     %s (id %s)\n"
      "index       %llu\n"
      "term        %llu\n"
      "taken       %s by %s\n"
      "masters     %s\n"
      "encrypted   %s\n"
      "state       format %llu, %llu bytes, whole\n"
      "in it       %zu nodes, %zu workloads, %zu placed instances, %zu keys\n",
      info.cluster.c_str(), info.cluster_id.empty() ? "none" : info.cluster_id.c_str(),
      static_cast<unsigned long long>(info.index), static_cast<unsigned long long>(info.term),
      time_text(info.taken_at).c_str(), info.taken_by.c_str(), masters.c_str(),
      sealed ? "yes" : "no", static_cast<unsigned long long>(info.state_version),
      static_cast<unsigned long long>(info.state_bytes), state->nodes.size(),
      state->workloads.size(), state->placements.size(), state->kv.size());
  for (const std::string& key : sealing_keys(*state))
    std::printf("needs       key %s of secrets.keyring\n", key.c_str());
  return {};
}

Status restore(const Target& target, const SnapshotArguments& arguments) {
  const std::string name = input_name(arguments.file);
  const auto config = config_of(arguments.config, arguments.data_dir);
  if (!config) return tl::unexpected(config.error());
  auto loaded = load(arguments);
  if (!loaded) return tl::unexpected(loaded.error());
  const SnapshotInfo& info = loaded->first.info;
  if (info.cluster != config->cluster) {
    return fail(Code::Conflict, name + " is of cluster " + info.cluster + ", but " +
                                    arguments.config + " names cluster " + config->cluster +
                                    ": nothing was changed");
  }
  auto state = state_of(loaded->first, name);
  if (!state) return tl::unexpected(state.error());
  std::error_code error;
  if (!fs::is_directory(config->data_dir, error)) {
    fs::create_directories(config->data_dir, error);
    if (!error) fs::permissions(config->data_dir, fs::perms::owner_all, error);
    if (error) {
      return fail(Code::PermissionDenied,
                  "cannot make " + config->data_dir + ": " + error.message());
    }
  }
  const auto lock = lock_file(config->data_dir + "/lock");
  if (!lock) return tl::unexpected(lock.error());
  for (const char* end : {"", "-mark"}) {
    const std::string path = consensus_path(*config) + end;
    if (!fs::exists(path, error)) continue;
    return fail(Code::Conflict, path +
                                    " is there already: a snapshot is restored where there is no "
                                    "log; move " +
                                    consensus_path(*config) + "* away first");
  }
  const auto identity = prove(*config, *state);
  if (!identity) return tl::unexpected(identity.error());
  const auto begun =
      begin_anew(*config, std::move(*state),
                 {info.term, "a snapshot of " + time_text(info.taken_at) + " by " + info.taken_by});
  if (!begun) return tl::unexpected(begun.error());
  if (Status kept = keep(*config, *identity); !kept) return kept;
  say_new_start(target, *config,
                {arguments.config, begun->index, !identity->files.empty(),
                 name + " restored in " + config->data_dir + ": cluster " + info.cluster +
                     " begins again at index " + std::to_string(begun->index) + " with " +
                     config->node.name + " as its only master"},
                {{"file", arguments.file}});
  return {};
}

// Of what is in files of the operator's.
Exit exit_of_file(Code code) {
  switch (code) {
    case Code::DataLoss:
    case Code::InvalidArgument:
    case Code::NotFound:
    case Code::PermissionDenied: return Exit::BadConfiguration;
    default: return exit_of(code);
  }
}

}  // namespace

void add_configuration(CLI::App& to, std::string& config, std::string& data_dir) {
  to.add_option("-c,--config", config, "the agent's configuration file")
      ->type_name("FILE")
      ->capture_default_str();
  refuse_dash(
      to.add_option("--data-dir", data_dir, "data directory; default: from the configuration"))
      ->type_name("DIR");
}

Result<Config> config_of(const std::string& path, const std::string& data_dir) {
  ConfigContext context;
  context.offline = true;
  auto config = load_config(path, context);
  if (!config) return config;
  if (!data_dir.empty()) config->data_dir = fs::absolute(data_dir).lexically_normal().string();
  return config;
}

Result<failover::SnapshotInfo> begin_anew(const Config& config, ClusterState state,
                                          const Beginning& beginning) {
  const NodeName& self = config.node.name;
  const Address rpc = config.advertised_rpc();
  // A new id: nobody can take this log for one that it had before, here or elsewhere.
  const MasterId id = master_id(self, identity::random_bytes(16));
  const WallTime now = wall_now();
  const ClusterState begun =
      failover::found_anew(std::move(state), {self, id, rpc, now, beginning.from});
  const raft::Term term = failover::kTermsAhead.of(std::max(beginning.term, begun.term), now);
  const raft::SnapshotMeta meta{begun.index, term, begun.index, {{id, rpc.text()}}};
  const auto bytes = failover::encode_loadable_state(protobuf_codec(), begun);
  if (!bytes) return tl::unexpected(bytes.error());
  auto store = failover::SqliteLogStore::open({consensus_path(config), config.cluster});
  if (!store) return tl::unexpected(store.error());
  if (const auto loaded = (*store)->load(); !loaded) return tl::unexpected(loaded.error());
  const Status done = (*store)->begin_anew(term, id, meta, *bytes);
  if (!done) return tl::unexpected(done.error());
  store->reset();
  for (const char* name : {"/consensus.db", "/consensus.db-mark", "/lock"}) {
    if (Status given = failover::give_to_owner_of_directory(config.data_dir + name); !given) {
      return tl::unexpected(given.error());
    }
  }
  return failover::info_of(begun, config.cluster, term, self, wall_now());
}

void say_new_start(const Target& target, const Config& config, const NewStart& start,
                   nlohmann::json document) {
  const std::string& directory = config.identity.dir;
  const std::string command = start_command(start.config_file);
  if (start.has_new_identity) {
    say_advice(target, directory + ": a new identity of " + config.node.name +
                           ", signed by the CA in the state (keep it secret)\n" + directory +
                           "/admin.token: a new admin's token, in mode 600; API tokens of before "
                           "are good too\n");
    document["admin_token_file"] = directory + "/admin.token";
  }
  document.update({{"cluster", config.cluster},
                   {"node", config.node.name},
                   {"index", start.index},
                   {"data_dir", config.data_dir},
                   {"start_command", command}});
  say_change(target, true, std::move(document), start.summary + "\n");
  say_advice(target, "Next: " + command + "\n" + kAfterNewStart + config.node.name + ".\n");
  if (!config.secured()) return;
  say_advice(target,
             "One whose identity.dir is lost too, or whose machine is: `muster revoke NAME` and\n"
             "`muster token create --role master` here, then `muster join` there. Ask this master "
             "at https://" +
                 config.advertised_http().text() + ".\n");
}

Exit restore_snapshot(const Target& target, const SnapshotArguments& given) {
  const Status done = restore(target, given);
  return done ? Exit::Done : complain(done.error(), exit_of_file(done.error().code));
}

void add_snapshot(CLI::App& app, Chosen& chosen) {
  CLI::App* snapshot = add_group(app, "snapshot", "Back up and restore the cluster state");
  const auto given = std::make_shared<SnapshotArguments>();
  const auto verb = [&](const char* name, const char* what, const std::string& stream,
                        Exit (*run)(const Target&, const SnapshotArguments&)) {
    CLI::App* made = add_command(*snapshot, chosen, name, what, given, run);
    made->add_option("file", given->file, "the snapshot; - is standard " + stream)->required();
    made->add_option("--passphrase-file", given->passphrase_file,
                     "file whose first line is the passphrase")
        ->type_name("FILE");
    return made;
  };
  verb("save", "Save a snapshot of the running cluster", "output",
       [](const Target& target, const SnapshotArguments& from) {
         const Status done = save(target, from);
         return done ? Exit::Done : complain(done.error(), exit_of(done.error().code));
       });
  verb("inspect", "Verify a snapshot and summarize its content", "input",
       [](const Target& target, const SnapshotArguments& from) {
         const Status done = inspect(target, from);
         return done ? Exit::Done : complain(done.error(), exit_of_file(done.error().code));
       });
  CLI::App* restoring =
      verb("restore", "Restore a snapshot with this node as the only master; stop its agent first",
           "input", restore_snapshot);
  add_configuration(*restoring, given->config, given->data_dir);
  restoring->footer(kOfSecured);
}

}  // namespace muster::agent
