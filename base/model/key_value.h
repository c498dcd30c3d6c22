// What are the keys and values that the masters keep for others, and how much of everything?
//
// Plain values and the limits of the replicated state. failover/state/commands.h: apply() enforces
// them, so that no proposer can pass them; they are the same on every master and only ever grow.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/cow_map.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster {

using Blob = std::shared_ptr<const std::string>;  // never null in a value that left its maker
[[nodiscard]] inline bool same_bytes(const Blob& one, const Blob& other) {
  return one == other || (one && other && *one == *other);
}

inline constexpr std::size_t kKeyBytesMax = 512;  // printable text of one line
inline constexpr std::size_t kValueBytesMax = std::size_t{512} << 10;
inline constexpr std::size_t kKeysMax = 500'000;
inline constexpr std::uint64_t kKeyValueBytesMax = std::uint64_t{256} << 20;  // of all together
inline constexpr std::size_t kKeyChangesMax = 4096;                           // remembered
inline constexpr std::size_t kDeletedAtOnceMax = 50'000;                      // by one prefix
inline constexpr std::size_t kDeletedAtOnceMaxBefore4 = 10'000;  // by commands of older versions

inline constexpr std::size_t kMastersMax = 15;
inline constexpr std::size_t kTokensMax = 1024;
inline constexpr std::size_t kSilencesMax = 1024;
inline constexpr std::size_t kMatchersMax = 16;  // of one silence
inline constexpr std::size_t kLeasesMax = 1024;
inline constexpr std::size_t kAuthoritiesMax = 8;
inline constexpr std::size_t kCertificatesMax = 20'000;
inline constexpr std::size_t kFormerCertificatesMax = 8;   // of one node, not yet expired
inline constexpr std::size_t kUserCertificatesMax = 4096;  // that are not revoked or expired
inline constexpr std::size_t kRevokedMax = 20'000;
inline constexpr std::size_t kGossipKeysMax = 16;
inline constexpr std::size_t kIdBytesMax = 128;        // of a token, an authority, a silence, ...
inline constexpr std::size_t kCommentBytesMax = 1024;  // of what people write beside something
inline constexpr std::size_t kEventTextBytesMax = 65'536;  // the rest is cut off
inline constexpr std::size_t kPemBytesMax = std::size_t{16} << 10;
inline constexpr std::uint32_t kLeaseTtlMsMin = 1000;
inline constexpr std::uint32_t kLeaseTtlMsMax = 24 * 3600 * 1000;

struct KeyRecord {
  Blob value;
  std::uint64_t created = 0;   // index of the command that made the key
  std::uint64_t modified = 0;  // index of the last command that wrote it
  std::uint64_t version = 1;   // how often it was written since it was made
  // These three are Consul's; since 0.10.
  std::uint64_t flags = 0;
  std::uint64_t lock_index = 0;  // how often it was acquired
  std::string session{};         // that holds it; empty: none
  bool operator==(const KeyRecord& other) const {
    return created == other.created && modified == other.modified && version == other.version &&
           flags == other.flags && lock_index == other.lock_index && session == other.session &&
           same_bytes(value, other.value);
  }
};

// One change of the keys, puts and deletes alike: whether the key is there, and its value, is in
// the state itself.
struct KeyChange {
  std::uint64_t index = 0;  // of the command
  std::string key;
  bool prefix = false;  // everything below `key` was deleted
  bool operator==(const KeyChange&) const = default;
};

// Whether somebody who watches everything below `prefix` has to know of it.
[[nodiscard]] inline bool concerns(const KeyChange& change, std::string_view prefix) {
  return change.key.starts_with(prefix) || (change.prefix && prefix.starts_with(change.key));
}

// A name that one holder has at a time, until its time is over.
struct LeaseRecord {
  std::string holder;
  std::uint64_t token = 0;  // fencing token: higher with every grant, over the cluster's life
  std::uint32_t ttl_ms = 0;
  WallTime granted_at{};      // to this holder
  std::uint64_t renewed = 0;  // index of the grant or of the last renewal
  bool operator==(const LeaseRecord&) const = default;
};

// --- sessions of Consul's API, and the locks that they hold on keys ---
//
// A session ends when its client destroys it, when it is not renewed, or when its node or one of
// its checks fails.

inline constexpr std::size_t kLockSessionsMax = 10'000;
inline constexpr std::size_t kSessionChecksMax = 16;      // of each kind
inline constexpr std::size_t kSessionTextBytesMax = 512;  // a name, or the id of a check
inline constexpr std::size_t kLockedKeysMax = 50'000;     // held, or in their lock delay
inline constexpr std::size_t kExpiredAtOnceMax = 256;     // by one command
inline constexpr Duration kSessionTtlMin = std::chrono::seconds(10);
inline constexpr Duration kSessionTtlMax = std::chrono::hours(24);
inline constexpr Duration kLockDelayMax = std::chrono::seconds(60);  // a longer one counts as this
inline constexpr std::string_view kNodeAliveCheck = "serfHealth";  // passes while the node is alive

struct SessionSpec {
  std::string name{};
  NodeName node{};
  Duration ttl{0};         // 0: it needs no renewal
  std::string ttl_text{};  // as the client wrote it
  Duration lock_delay{0};  // after its end, its keys cannot be acquired for so long
  bool deletes = false;    // its end deletes its keys; otherwise they are released
  std::vector<std::string> node_checks{};
  std::vector<std::string> service_checks{};
  bool operator==(const SessionSpec&) const = default;
};

struct SessionRecord {
  SessionSpec spec;
  std::uint64_t created = 0;  // index of the command
  std::uint64_t renewed = 0;  // index of the creation or of the last renewal
  bool operator==(const SessionRecord&) const = default;
};

struct LockDelay {  // of a key whose session has ended
  Duration delay{0};
  std::uint64_t index = 0;  // of the command that ended the session
  bool operator==(const LockDelay&) const = default;
};

// Which keys each session holds. It is derived from KeyRecord::session: the decoder rebuilds it.
struct HeldKeys {
  CowMap<std::string, bool> entries;  // by entry(); the values mean nothing
  [[nodiscard]] static std::string entry(const std::string& session, const std::string& key) {
    return session + '/' + key;
  }
  bool operator==(const HeldKeys& /*other*/) const { return true; }
};

}  // namespace muster
