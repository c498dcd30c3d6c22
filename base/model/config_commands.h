// The commands for config sets and secrets. Included by base/model/command.h, whose rules apply.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/model/command_kind.h"
#include "base/model/config_set.h"

namespace muster {

struct PutFile {
  std::string name;
  std::string bytes;
  std::string sha256{};  // the coordinator sets this and `names`, ignoring the client's values
  TemplateNames names{};
  std::uint32_t mode = 0;  // 0: the default; since 0.10
  bool operator==(const PutFile&) const = default;
};
// Fails with InvalidArgument if there are no files, a name is invalid or repeated, or a limit is
// exceeded.
[[nodiscard]] Status check_files(const std::vector<PutFile>& files);
// Whether the files are within kSmallFileBytesMax and kSmallSetBytesMax.
[[nodiscard]] bool are_small(const std::vector<PutFile>& files);

// Creates a new version of a config set, and a new revision of each workload that uses the set.
// Needs the admin role if is_builtin_set().
struct PutConfig {
  static constexpr CommandKind kKind{.field = 60, .name = "put-config", .role = Role::Operator};
  std::string name;
  std::vector<PutFile> files{};
  std::string comment{};
  // If set, the command fails with Conflict unless this is the newest version. 0 requires that the
  // set does not exist.
  std::optional<std::uint64_t> expected{};
  // If set, the files of this version are used instead of `files`. 0 means the version before the
  // newest.
  std::optional<std::uint64_t> like{};
  NodeName canary{};    // see Rollout::canary
  std::string shown{};  // the coordinator sets this and `secrets`; see SetVersion
  std::vector<std::string> secrets{};
  // The coordinator refuses the command if the set would lose a file. Never stored; since 0.13.
  bool keeps_files = false;
  bool operator==(const PutConfig&) const = default;
};
struct DeleteConfig {  // Conflict while the config set is in use
  static constexpr CommandKind kKind{.field = 61, .name = "delete-config", .role = Role::Operator};
  std::string name;
  bool operator==(const DeleteConfig&) const = default;
};

struct SecretValue {  // the members have the same meaning as in PutSecret
  std::string name;
  EncryptedValue value{};
  std::uint64_t equals = 0;
  bool operator==(const SecretValue&) const = default;
};
struct PutSecret {
  static constexpr CommandKind kKind{.field = 62, .name = "put-secret", .role = Role::Operator};
  std::string name;
  EncryptedValue value{};    // the coordinator encrypts it
  std::uint64_t equals = 0;  // set by the coordinator: the version with the same value; 0: none
  // Further secrets that change in the same step; since 0.10.
  std::vector<SecretValue> more{};
  bool operator==(const PutSecret&) const = default;
  [[nodiscard]] std::vector<SecretValue> all() const;
};
// The error for a PutSecret that would be sent unencrypted between machines.
[[nodiscard]] Error plain_cluster_secret_error();
struct DeleteSecret {  // Conflict while the secret is in use
  static constexpr CommandKind kKind{.field = 63, .name = "delete-secret", .role = Role::Operator};
  std::string name;
  bool operator==(const DeleteSecret&) const = default;
};
// Stores the same value encrypted with another key. The value is a version of a secret or, if
// `version` is 0, the private key of the CA whose ID is `name`.
struct Reencrypt {
  static constexpr CommandKind kKind{.field = 64, .name = "reseal", .leaves_plan = true};
  std::string name;
  std::uint64_t version = 0;
  WallTime at{};  // when the version was stored; needed because a deleted name can be reused
  EncryptedValue value{};
  bool operator==(const Reencrypt&) const = default;
};

// Lets one instance update its files; the instances of a workload take turns. If the instance runs
// the workload's current revision, it gets that revision's file versions. It may then restart for
// changed files.
struct GrantTurn {
  static constexpr CommandKind kKind{.field = 65, .name = "grant-turn"};
  InstanceId instance = 0;
  bool awaited = true;  // the next instance waits until this instance is ready
  bool operator==(const GrantTurn&) const = default;
};

struct StepConfig {  // advances ClusterState::rollout, or rolls it back
  static constexpr CommandKind kKind{.field = 66, .name = "step-config"};
  std::uint64_t attempt = 0;
  Stage stage = Stage::Canary;
  std::vector<NodeName> nodes{};  // the nodes that this step adds
  std::string why{};
  bool operator==(const StepConfig&) const = default;
};
enum class ConfigRolloutOrder { Pause, Resume, Promote };
struct SteerConfig {  // Conflict if no version of kAgentsSet is being rolled out
  static constexpr CommandKind kKind{.field = 67, .name = "steer-config", .role = Role::Admin};
  ConfigRolloutOrder what = ConfigRolloutOrder::Pause;
  bool operator==(const SteerConfig&) const = default;
};

}  // namespace muster
