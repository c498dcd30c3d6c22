// What must be in order before an agent may run?
//
// A driver (files, SQLite). Blocks; runs once, before the control loop does.
#pragma once

#include <memory>
#include <optional>

#include "agent/config/config.h"
#include "agent/core/node/node.h"
#include "agent/runtime/posix_own_identity.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/error.h"
#include "collector/history/sqlite_history.h"
#include "collector/posix_host_fs.h"
#include "collector/posix_relay.h"
#include "failover/consensus/sqlite_log.h"
#include "health/membership/openssl_sealer.h"
#include "workloads/sqlite_instances.h"

namespace muster::agent {

struct Prepared {
  NodeOptions options;
  Recovered recovered;
  std::unique_ptr<workloads::SqliteInstances> instances;
  std::unique_ptr<failover::SqliteLog> log;         // null unless a master
  std::optional<collector::SqliteHistory> history;  // nothing: none is kept
  std::unique_ptr<OwnIdentity> own;                 // null: a plain cluster
  collector::CollectorOptions collectors;
  WorkloadContext context;       // of workloads
  std::shared_ptr<void> lock;    // of the data directory, while it is held
  bool is_boot_unclean = false;  // PosixRunRecord::is_boot_unclean()
};

// Where systemd started this agent, a network that comes later than it is waited for, and systemd
// and the log are told. Fails when an address that `config` listens on is not this machine's after
// a minute and a half; elsewhere at once, when the port is opened. Ends early when this agent is to
// end (agent/runtime/host/posix_held_signals.h), which is a failure, too. A tentative one is always
// waited for.
[[nodiscard]] Status await_addresses(const Config& config);

// Makes and locks the data directory, opens and checks what is stored in it, finds the workloads
// that still run, measures the machine. Errors name the file and the way out.
[[nodiscard]] Result<Prepared> prepare(const Config& config);
// The part of it that concerns workloads: `lock`, `instances`, `around`, and of `recovered`
// cluster_id and instances.
[[nodiscard]] Result<Prepared> prepare_workloads(const Config& config);

// Where the files of this machine are looked for.
[[nodiscard]] collector::HostRoots host_roots(const MetricsConfig& metrics);
// How long a collector may take.
[[nodiscard]] collector::PosixRelay::Limits relay_limits(const MetricsConfig& metrics);

// The exit status of an agent that could not start for this reason. 78 keeps systemd from trying
// again: for what an operator must mend. What may mend itself (a port or a directory still held by
// the agent before, a full disk) is worth another try.
[[nodiscard]] int exit_code(const Error& error);

// Under the keys of the file that `config` names; null without one. Fails as load_keyring() does.
[[nodiscard]] Result<std::shared_ptr<health::OpensslSealer>> open_sealer(const Config& config);
// Of secrets.keyring. One that is not there is Vault::trouble: a master without it still votes.
[[nodiscard]] Result<configuration::Vault> open_vault(const Config& config);

// Takes that file's keys anew. On failure, which says so, the sealer is as it was.
// Pre: `config` names one.
[[nodiscard]] Status reload_sealer(const Config& config, health::OpensslSealer& sealer);
// "keyring /etc/muster/keyring, key 1f2e3d4c seals, 1 more opens", for people.
[[nodiscard]] std::string sealer_text(const Config& config, const health::OpensslSealer& sealer);

}  // namespace muster::agent
