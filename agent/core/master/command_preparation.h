// Validates and completes a client's command before the coordinator proposes it.
//
// A core; lives for one command. It timestamps the command, validates specs and files, encrypts
// secrets, and chooses the version in which the command is written.
#pragma once

#include <cstdint>
#include <string>

#include "agent/core/common_version.h"
#include "agent/core/electorate.h"
#include "agent/core/master/master_options.h"

namespace muster::agent {

class CommandPreparation {
 public:
  struct Context {
    const MasterOptions& options;
    const ClusterState& state;
    const Electorate& electorate;
    const alerting::AlertingConfig& alerting;  // the current alerting configuration
    std::string lacks_keys;  // "coordinator n1 lacks ..."; empty if it has all keys
  };
  explicit CommandPreparation(Context context) : context_(std::move(context)) {}

  // `common` is the version that all masters can read.
  [[nodiscard]] Status prepare(Command& command, const CommonVersion& common, WallTime now) const;

 private:
  [[nodiscard]] Status check_workload(const WorkloadSpec& spec) const;
  [[nodiscard]] Status check_manifest(const ApplyManifest& manifest) const;
  [[nodiscard]] Status check_can_run(const CheckSpec& spec) const;
  [[nodiscard]] Status check_zone(const std::string& key, const std::string& name) const;
  [[nodiscard]] Status check_lease(const WorkloadSpec& spec) const;
  [[nodiscard]] Status prepare_configuration(Command& command) const;
  [[nodiscard]] Status prepare_set(PutConfig& put) const;
  [[nodiscard]] Status prepare_secret(const std::string& name, EncryptedValue& value,
                                      std::uint64_t& equals) const;
  // Refuses an alerting configuration that cannot be parsed, and sets the end time of posted
  // alerts.
  [[nodiscard]] Status prepare_alerts(Command& command) const;
  [[nodiscard]] const configuration::Vault& vault() const {
    return context_.options.coordinator.vault;
  }

  Context context_;
};

// Wraps the alerting configuration as the next version of its config set.
[[nodiscard]] PutConfig alerts_as_set(const ClusterState& state, const std::string& text);

// Replaces the values that a master of this version stores as the default with that default.
void drop_newer_values(CommandBody& body, std::uint32_t version);

}  // namespace muster::agent
