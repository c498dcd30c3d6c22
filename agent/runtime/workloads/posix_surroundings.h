// What does every workload on this node find around it, and what not?
//
// A driver (files). Blocks; before the control loop runs, or on a thread of its own.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "agent/config/config.h"
#include "agent/runtime/workloads/gate.h"
#include "base/error.h"
#include "health/probes/asio_prober.h"
#include "workloads/logs/posix_kept_outputs.h"
#include "workloads/logs/posix_output_relay.h"
#include "workloads/process/posix_launcher.h"
#include "workloads/process/posix_mount_isolation.h"

namespace muster::agent {

// In the environment of all that an agent starts: Surroundings::agent_id.
inline constexpr const char* kAgentVariable = "MUSTER_AGENT_ID";

struct Fencing;

struct Surroundings {
  std::string cluster;
  NodeName node;
  std::string address;  // at which other nodes reach it
  // Of this agent, for ever: whoever uses the same data directory is the same. In the environment
  // of what it starts and in the names of their control groups.
  std::string agent_id;
  std::string cluster_id;                  // empty: not known yet
  std::map<std::string, std::string> env;  // how workloads reach this agent
  std::shared_ptr<workloads::Launcher> launcher = std::make_shared<workloads::Launcher>();
  // For checks and hooks. Under systemd, only its programs have all the rights of root.
  std::shared_ptr<workloads::Launcher> root_launcher = launcher;
  std::shared_ptr<Gate> gate = std::make_shared<Gate>();  // belongs to the control thread
  workloads::MountIsolation seclusion;
  workloads::RelayOptions outputs;
  workloads::OutputLimits ended_outputs;
  std::string podman;                          // its socket; empty: no container runs here
  std::map<std::string, std::string> volumes;  // present_volumes()
  std::string data_dir;
  std::string artifacts_dir;
  std::uint64_t artifacts_bytes_max = 0;
  std::string container_http_address;  // MUSTER_HTTP_ADDRESS in a container
  std::string files_dir;      // this agent's in run_dir, which several on one machine may share
  bool files_closed = false;  // to all but root: each instance is shown its own by a mount
  std::string watchdog;       // a device; empty: none is used
  std::string lease_unit;     // the directory of muster-lease.socket; empty: there is none
  std::shared_ptr<Fencing> fencing;  // of open_fencing(); null: nothing is guarded
};

// Surroundings::seclusion for a program with these variables: it sees the files and the artifacts
// of its own instance.
[[nodiscard]] workloads::MountIsolation seclusion_for(
    const Surroundings& around, const std::map<std::string, std::string>& env);

// How probes open the files and sockets of the node.
[[nodiscard]] health::AsioProber::OpenAs opener_for(const Surroundings& around);

[[nodiscard]] ProgramRights rights_of(const Config& config);

// Those of node.volumes whose directory is there, or hangs. It warns of the others.
[[nodiscard]] std::map<std::string, std::string> present_volumes(const Config& config);

// Of the agent with this configuration. Pre: data_dir exists.
[[nodiscard]] Surroundings surroundings(const Config& config);

// For `muster check try`: the names, rights and hidden directories of that agent, without its
// launchers and control groups.
[[nodiscard]] Surroundings trial_surroundings(const Config& config);

// Puts the authorities' certificates, which are public, where workloads see them (MUSTER_CA), if
// they have changed. Nothing to do in a plain cluster.
Status publish_authorities(const Config& config);

}  // namespace muster::agent
