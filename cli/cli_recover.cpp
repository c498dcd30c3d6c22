#include "cli/cli_recover.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_lock.h"
#include "base/wire/protobuf_codec.h"
#include "cli/asio_master_probe.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_client.h"
#include "cli/cli_found_identity.h"
#include "cli/cli_groups.h"
#include "cli/cli_snapshot.h"
#include "failover/consensus/found_anew.h"
#include "failover/consensus/posix_snapshots.h"
#include "failover/consensus/raft_check.h"
#include "failover/consensus/sqlite_log_store.h"

namespace muster::agent {
namespace {

struct Other {
  std::string name;
  std::string address;
  bool voter = false;
  MasterPresence presence = MasterPresence::Absent;
};

struct Survivor {
  raft::Stored stored;
  ClusterState state;
  bool voter = false;
  std::vector<Other> others;
  bool has_moved = false;  // its log has another address for it

  [[nodiscard]] std::size_t voters() const {
    return static_cast<std::size_t>(std::count_if(others.begin(), others.end(),
                                                  [](const Other& one) { return one.voter; })) +
           (voter ? 1 : 0);
  }
  // With this one.
  [[nodiscard]] std::size_t reachable() const {
    return static_cast<std::size_t>(std::count_if(others.begin(), others.end(),
                                                  [](const Other& one) {
                                                    return one.voter &&
                                                           one.presence == MasterPresence::Present;
                                                  })) +
           (voter ? 1 : 0);
  }
  [[nodiscard]] raft::Index last() const { return stored.first + stored.entries.size() - 1; }
};

const char* presence_text(MasterPresence presence) {
  if (presence == MasterPresence::Emptied) return "answers, but has lost its data";
  if (presence == MasterPresence::Foreign)
    return "is a master of another cluster now: stop its agent, and empty its whole data directory";
  return presence == MasterPresence::Present ? "answers" : "does not answer";
}

std::string name_of(const ClusterState& state, const raft::Server& server) {
  for (const auto& [name, master] : state.masters) {
    if (master.id == server.id) return name;
  }
  for (const auto& [name, node] : state.nodes) {
    if (master_id(name) == server.id) return name;  // a founder
  }
  return "a master";
}

Result<Survivor> read_survivor(const Config& config) {
  const std::string path = config.data_dir + "/consensus.db";
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return fail(Code::NotFound, path +
                                    " is not there: this node is no master that survived; restore "
                                    "a snapshot instead (muster snapshot restore)");
  }
  auto store = failover::SqliteLogStore::open({path, config.cluster});
  if (!store) return tl::unexpected(store.error());
  auto stored = (*store)->load();
  if (!stored) return tl::unexpected(stored.error());
  auto state = failover::replay(*stored, protobuf_codec());
  if (!state) {
    return fail(state.error().code, path + " cannot be used: " + state.error().text);
  }
  const MasterId self = stored->self != 0 ? stored->self : master_id(config.node.name);
  Survivor survivor{std::move(*stored), std::move(*state), false, {}};
  std::vector<Address> addresses;
  for (const raft::Server& server : failover::newest_configuration(survivor.stored)) {
    if (server.id == self) {
      survivor.voter = server.voter;
      survivor.has_moved = server.address != config.advertised_rpc().text();
    } else {
      const Result<Address> rpc = parse_address(server.address);
      if (!rpc) return fail(Code::DataLoss, path + " cannot be used: " + rpc.error().text);
      survivor.others.push_back({name_of(survivor.state, server), server.address, server.voter});
      addresses.push_back(*rpc);
    }
  }
  const std::vector found = probe_masters(config, survivor.state.id, self, addresses);
  for (std::size_t i = 0; i < found.size(); ++i) survivor.others[i].presence = found[i];
  return survivor;
}

const char* presence_name(MasterPresence presence) {
  if (presence == MasterPresence::Emptied) return "emptied";
  if (presence == MasterPresence::Foreign) return "foreign";
  return presence == MasterPresence::Present ? "present" : "absent";
}

std::string explanation_of(const Config& config, const Survivor& survivor) {
  std::string out = config.node.name + " holds the state of cluster " + config.cluster +
                    " up to entry " + std::to_string(survivor.last()) + ", of term " +
                    std::to_string(survivor.stored.term) +
                    ".\nThe other masters, by the last list that it knows:\n";
  for (const Other& other : survivor.others)
    out += "  " + other.name + " at " + other.address + ": " + presence_text(other.presence) + "\n";
  if (survivor.others.empty()) out += "  none\n";
  return out + "What this does: " + config.node.name +
         " becomes the only master and goes on from there.\n"
         "What may be lost: what the others acknowledged and this one had not heard of yet.\n"
         "What is down: exclusive workloads, groups and floating IPs, until about 15 s after the "
         "agent starts.\n"
         "What may come true: what this one had stored and no majority had agreed on yet.\n"
         "What must be certain: the others never run again with what they have now. Each of them, "
         "or\n"
         "two of them together, would lead a second cluster beside this one.\n";
}

nlohmann::json survivor_json(const Config& config, const Survivor& survivor) {
  auto others = nlohmann::json::array();
  for (const Other& other : survivor.others) {
    others.push_back({{"name", other.name},
                      {"rpc", other.address},
                      {"voter", other.voter},
                      {"state", presence_name(other.presence)}});
  }
  return {{"cluster", config.cluster},
          {"node", config.node.name},
          {"last_index", survivor.last()},
          {"term", survivor.stored.term},
          {"other_masters", others}};
}

Status check_survivor(const Config& config, const Survivor& survivor) {
  const std::size_t majority = survivor.voters() / 2 + 1;
  if (!survivor.voter) {
    return fail(Code::Conflict, config.node.name +
                                    " had no vote among the masters: what it holds may be far "
                                    "behind; nothing was changed: use a master that had one, or "
                                    "restore a snapshot");
  }
  if (survivor.others.empty()) {
    if (survivor.has_moved) return {};
    return fail(Code::Conflict, config.node.name +
                                    " is the only master already: nothing was changed; start its "
                                    "agent");
  }
  if (survivor.reachable() < majority) return {};
  return fail(Code::Conflict, "a majority of the masters is there, " +
                                  std::to_string(survivor.reachable()) + " of " +
                                  std::to_string(survivor.voters()) +
                                  " with this one: nothing was changed; start this agent, and "
                                  "they go on by themselves without losing anything. If one of "
                                  "them has lost its data, stop its agent and run this again");
}

// What there was, in case that this was the wrong master.
Result<std::string> keep_a_copy(const Config& config, const Survivor& survivor) {
  const auto info = failover::info_of(survivor.state, config.cluster, survivor.stored.term,
                                      config.node.name, wall_now());
  const std::string path =
      config.data_dir + "/before-recovery-" + failover::snapshot_file_name(info);
  const Status written = failover::write_private_file(
      path, failover::encode_snapshot(info, protobuf_codec().encode_state(survivor.state)));
  if (!written) return tl::unexpected(written.error());
  return path;
}

Exit exit_of_recovery(Code code) {
  switch (code) {
    case Code::DataLoss:
    case Code::InvalidArgument:
    case Code::NotFound:
    case Code::PermissionDenied: return Exit::BadConfiguration;
    default: return exit_of(code);
  }
}

Status recover(const Target& target, const Config& config, const RecoverArguments& arguments) {
  const auto lock = lock_file(config.data_dir + "/lock");
  if (!lock) {
    if (lock.error().code != Code::Unavailable) return tl::unexpected(lock.error());
    return fail(Code::Conflict, lock.error().text + ": stop the agent first");
  }
  auto survivor = read_survivor(config);
  if (!survivor) return tl::unexpected(survivor.error());
  say_advice(target, explanation_of(config, *survivor));
  nlohmann::json document = survivor_json(config, *survivor);
  ClusterState next = survivor->state;
  const auto identity =
      check_survivor(config, *survivor).and_then([&] { return prove(config, next); });
  if (!identity || !arguments.yes) {
    document["recoverable"] = identity.has_value();
    say_change(target, false, std::move(document), "");
    if (!identity) return tl::unexpected(identity.error());
    return fail(Code::Conflict,
                "nothing was changed: if the other masters are gone for good, run this again with "
                "--yes");
  }
  const auto copy = keep_a_copy(config, *survivor);
  if (!copy) return tl::unexpected(copy.error());
  const auto begun = begin_anew(config, std::move(next),
                                {survivor->stored.term, "what " + config.node.name +
                                                            " held when the other masters were "
                                                            "lost"});
  if (!begun) return tl::unexpected(begun.error());
  if (Status kept = keep(config, *identity); !kept) return kept;
  document["previous_state_file"] = *copy;
  say_new_start(target, config,
                {arguments.config, begun->index, !identity->files.empty(),
                 "Done: " + config.node.name + " is the only master, at index " +
                     std::to_string(begun->index) + ". What it held before is in " + *copy + "."},
                std::move(document));
  return {};
}

}  // namespace

Exit run_recover(const Target& target, const RecoverArguments& arguments) {
  if (!arguments.from_surviving_master) {
    return complain({Code::InvalidArgument,
                     "recover needs --from-surviving-master: there is no other way than from the "
                     "log of a master (or muster snapshot restore)"},
                    Exit::Usage);
  }
  const auto config = config_of(arguments.config, arguments.data_dir);
  if (!config) return complain(config.error(), Exit::BadConfiguration);
  const Status done = recover(target, *config, arguments);
  return done ? Exit::Done : complain(done.error(), exit_of_recovery(done.error().code));
}

void add_recover(CLI::App& app, Chosen& chosen) {
  const auto given = std::make_shared<RecoverArguments>();
  CLI::App* recover =
      add_command(app, chosen, "recover",
                  "Recover from this master alone after losing the majority; stop its agent first",
                  given, run_recover);
  recover->add_flag("--from-surviving-master", given->from_surviving_master,
                    "use the state on this master's disk");
  recover->add_flag("--yes", given->yes, "recover; without this, only show what would be done");
  add_configuration(*recover, given->config, given->data_dir);
  recover->footer(
      "On a secured cluster: the master keeps its identity, and tokens to use the API stay good.\n"
      "Where identity.dir is missing it is made again, with an admin's token, as by\n"
      "`muster snapshot restore`. A machine that is gone is replaced with `muster revoke` and "
      "`muster join`.");
}

}  // namespace muster::agent
