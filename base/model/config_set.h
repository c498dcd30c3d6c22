// The replicated records of config sets and secrets, and the file versions that an instance gets.
//
// Plain values and the limits of the replicated state (docs/CONFIGURATION.md). The value of a
// secret must never appear in an event, error, answer or log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/model/key_value.h"
#include "base/model/workload.h"
#include "base/time.h"

namespace muster {

inline constexpr std::size_t kFileBytesMax = std::size_t{4} << 20;
inline constexpr std::size_t kSetBytesMax = std::size_t{8} << 20;
inline constexpr std::size_t kSecretBytesMax = std::size_t{512} << 10;
inline constexpr std::size_t kSecretsAtOnceMax = 16;  // per PutSecret
// The limits before 0.10. They still apply to the config sets that muster reads itself.
inline constexpr std::size_t kSmallFileBytesMax = std::size_t{512} << 10;
inline constexpr std::size_t kSmallSetBytesMax = std::size_t{1} << 20;
// All config sets and secrets together.
inline constexpr std::uint64_t kConfigBytesMax = std::uint64_t{64} << 20;
inline constexpr std::size_t kFilesMax = 256;           // per config set, and per workload
inline constexpr std::size_t kInstanceFilesMax = 1024;  // including the files in directories
inline constexpr std::uint32_t kDefaultFileMode = 0644;
inline constexpr std::size_t kFileNameBytesMax = 255;
inline constexpr std::size_t kSetsMax = 4096;     // also the limit for secrets
inline constexpr std::size_t kVersionsKept = 10;  // in addition to the versions in use
// per template, for each list in TemplateNames
inline constexpr std::size_t kTemplateNamesMax = 256;

// The config sets that muster reads itself. Only admins may change them.
inline constexpr std::string_view kAgentsSet = "agents";
inline constexpr std::string_view kAlertsSet = "alerts";
[[nodiscard]] inline bool is_builtin_set(std::string_view name) {
  return name == kAgentsSet || name == kAlertsSet;
}

// Fails with InvalidArgument unless `name` is a relative file path, without ".." and without a
// slash at either end.
[[nodiscard]] Status check_file_name(std::string_view name);

// The names that a file refers to if it is read as a template. Each list is sorted.
struct TemplateNames {
  std::vector<std::string> keys{};
  std::vector<std::string> secrets{};
  std::vector<std::string> services{};
  std::string flaw{};  // "LINE: what is wrong"; empty if the file is a valid template
  bool operator==(const TemplateNames&) const = default;
};

struct Content {  // the content of a file, stored once for all versions that have it
  Blob bytes;
  TemplateNames names{};
  std::uint32_t uses = 0;  // number of files, in all versions, with this content
  bool operator==(const Content& other) const {
    return same_bytes(bytes, other.bytes) && names == other.names && uses == other.uses;
  }
};

struct FileMode {
  std::string name;
  std::uint32_t mode = 0;
  bool operator==(const FileMode&) const = default;
};

struct SetVersion {
  std::uint64_t version = 0;
  WallTime at{};
  std::string by{};
  std::string comment{};
  std::map<std::string, std::string> files{};  // file name -> SHA-256 of the content, in hex
  // Only for kAlertsSet: the configuration without its secrets, which readers get instead of the
  // file, and the names of the secrets that the file refers to.
  std::string shown{};
  std::vector<std::string> secrets{};
  std::vector<FileMode> modes{};  // only files with a non-default mode; sorted by name
  bool operator==(const SetVersion&) const = default;
  [[nodiscard]] std::uint32_t mode_of(std::string_view file) const;  // 0: the default
};
struct ConfigSet {
  std::vector<SetVersion> versions;  // oldest first; never empty in the cluster state
  bool operator==(const ConfigSet&) const = default;
};

struct EncryptedValue {
  std::string key{};  // ID of the decryption key in secrets.keyring; empty: `bytes` is plaintext
  Blob bytes{};
  bool operator==(const EncryptedValue& other) const {
    return key == other.key && same_bytes(bytes, other.bytes);
  }
};
struct SecretVersion {
  std::uint64_t version = 0;
  WallTime at{};
  std::string by{};
  EncryptedValue value{};
  bool by_operator = false;  // no admin has stored this value; since 0.10
  bool operator==(const SecretVersion&) const = default;
};
struct SecretRecord {
  std::vector<SecretVersion> versions;  // oldest first; never empty in the cluster state
  bool operator==(const SecretRecord&) const = default;
};

// Finds a version of a ConfigSet or a SecretRecord. Returns null if there is no such version.
template <class Record>
[[nodiscard]] auto version_in(const Record& record, std::uint64_t version)
    -> decltype(record.versions.data()) {
  for (const auto& one : record.versions) {
    if (one.version == version) return &one;
  }
  return nullptr;
}

// Pins a file of a config set, or a secret, to the version that a revision or an instance uses.
struct Pin {
  FileSource source = FileSource::Config;
  std::string name;           // "SET/FILE", or the name of the secret
  std::uint64_t version = 0;  // 0: the file or secret does not exist
  std::string sha256{};       // only for a file
  std::uint32_t mode = 0;     // only for a file; 0: the default
  auto operator<=>(const Pin&) const = default;
};
using Pins = std::vector<Pin>;  // sorted

[[nodiscard]] inline std::string_view set_of(std::string_view set_and_file) {
  return set_and_file.substr(0, set_and_file.find('/'));
}
// Returns null if there is no such pin.
[[nodiscard]] const Pin* find_pin(const Pins& pins, FileSource source, std::string_view name);

// A hash that changes with the contents and modes; never 0.
[[nodiscard]] std::uint64_t digest_of(const Pins& pins);
// Returns the files of a workload, with each directory replaced by the files in it. A file that is
// listed explicitly takes precedence. A directory without files is kept.
[[nodiscard]] std::map<std::string, FileSpec> single_files(
    const std::map<std::string, FileSpec>& files, const Pins& pins);

// The state of an instance's files, as its agent last reported it.
struct FilesStatus {
  std::uint32_t turn = 0;  // the last Placement::turn after which the instance was ready
  bool stale = false;     // the process started with other files, and waits for its turn to restart
  std::string kept{};     // why a file is not up to date, human-readable; empty if all are
  std::string changed{};  // names of the files that last changed while the process was running
  WallTime changed_at{};
  std::uint64_t rejected = 0;  // digest_of() the pins that validateFiles rejected; 0: none
  bool operator==(const FilesStatus&) const = default;
};

// The stage that the rollout of a version has reached (configuration/steps.h).
enum class Stage { None, Canary, Tenth, All, Done, Reverted };
[[nodiscard]] std::string_view to_text(Stage stage);  // "canary", ...

struct Rollout {
  std::uint64_t attempt = 0;  // index of the command that started the rollout
  Stage stage = Stage::None;
  std::uint64_t version = 0;
  std::uint64_t before = 0;  // the last good version at the start; 0: there was none
  // The nodes that have the new version, before Stage::All. The first is the canary. Empty until
  // the canary is chosen.
  std::vector<NodeName> nodes{};
  NodeName canary{};  // the canary that the user requested
  bool paused = false;
  bool promoted = false;  // the current step ends without waiting for the nodes
  WallTime began{};
  WallTime step_at{};
  std::string why{};  // why the version was rolled back

  [[nodiscard]] bool under_way() const { return stage >= Stage::Canary && stage <= Stage::All; }
  [[nodiscard]] std::uint64_t good() const { return stage == Stage::Done ? version : before; }
  bool operator==(const Rollout&) const = default;
};

}  // namespace muster
