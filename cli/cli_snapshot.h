// How is the cluster's state kept outside of it, and brought back?
//
// A driver (files, stdout, stderr; the running coordinator for `save`).
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "agent/config/config.h"
#include "base/model/cluster_state.h"
#include "cli/cli_client.h"
#include "cli/cli_commands.h"
#include "failover/consensus/snapshot_file.h"

namespace CLI {
class App;
}

namespace muster::agent {

struct SnapshotArguments {
  std::string file;             // `-`: standard input or output
  std::string passphrase_file;  // empty: not encrypted
  std::string config = "/etc/muster/muster.yaml";
  std::string data_dir;  // empty: the configuration's
};

// `muster snapshot restore`.
Exit restore_snapshot(const Target& target, const SnapshotArguments& given);

// Of an offline command: its words, and the configuration, with another data directory if that is
// not empty.
void add_configuration(CLI::App& to, std::string& config, std::string& data_dir);
[[nodiscard]] Result<Config> config_of(const std::string& path, const std::string& data_dir);

struct Beginning {
  raft::Term term = 0;  // that the cluster is known to have reached
  std::string from;     // what it begins again from
};
// Makes this node's consensus log that of a cluster whose only master it is, with what found_anew()
// makes of the state. Returns where that begins. Pre: the data directory is locked and there.
[[nodiscard]] Result<failover::SnapshotInfo> begin_anew(const Config& config, ClusterState state,
                                                        const Beginning& beginning);

// The outcome of a restore or a recovery.
struct NewStart {
  std::string config_file;
  raft::Index index = 0;
  bool has_new_identity = false;
  std::string summary;  // a line for people
};
// Prints it, and what to do next. `document`: the command's own fields for JSON.
void say_new_start(const Target& target, const Config& config, const NewStart& start,
                   nlohmann::json document);

}  // namespace muster::agent
