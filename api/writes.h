// What does the body of a request that changes something ask for?
//
// Pure functions from JSON to commands. Bodies are outside data: every key is known and of its
// type, or the answer names the one that is not. (Workloads come as YAML: agent/config/yaml_api.h.)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/matchers.h"
#include "base/error.h"
#include "base/model/command.h"
#include "base/model/rpc.h"
#include "base/time.h"

namespace muster::agent {

// All fail with InvalidArgument and a text that names the key and what is expected.

// 1 to kKeyBytesMax bytes of printable text on one line.
[[nodiscard]] Status check_key(std::string_view key);
// The precondition of a change of a key: If-Match: "N" is the modified index that it must have,
// If-None-Match: * that there must be none. Empty texts: the header is not there.
[[nodiscard]] Result<std::optional<std::uint64_t>> expected_index(std::string_view if_match,
                                                                  std::string_view if_none_match);

// {"holder", "ttl"} grants, {"holder", "token"} renews.
[[nodiscard]] Result<CommandBody> parse_lease(const std::string& name, std::string_view body);
// The same from the parameters of a DELETE.
[[nodiscard]] Result<CommandBody> release_of(const std::string& name, const std::string& holder,
                                             const std::string& token);

// {"role", "ttl", "description"} is for people and programs, {"join", "uses", "ttl"} for nodes.
// Without id, digest and moments but `expires`.
[[nodiscard]] Result<TokenRecord> parse_token_request(std::string_view body, WallTime now);

// {"csr", "name", "role", "ttl"}: the request in PEM, and whose certificate it shall be. Without id
// and who asks.
[[nodiscard]] Result<rpc::CertifyUser> parse_user_certificate(std::string_view body);

// {"matchers": [{"label", "op", "value"}], "duration" or "ends_ms", "starts_ms", "comment", "id"};
// the id is `otherwise` when it is not there.
[[nodiscard]] Result<PutSilence> parse_silence(std::string_view body, const std::string& otherwise,
                                               WallTime now,
                                               const alerting::WholeMatch& whole_match);
// `put`, unless alerting::names_no_alert().
[[nodiscard]] Result<PutSilence> naming_an_alert(PutSilence put,
                                                 const alerting::WholeMatch& whole_match);

// {"duration": "2h", "comment"}; without a duration, or without a body, for an hour.
[[nodiscard]] Result<AcknowledgeAlert> parse_acknowledgement(const std::string& id,
                                                             std::string_view body);

// {"files": [{"name", "content" or "content_base64", "mode"}], "comment", "canary"}
[[nodiscard]] Result<CommandBody> parse_set(const std::string& name, std::string_view body);
// {"secrets": [{"name", "content" or "content_base64"}]}
[[nodiscard]] Result<PutSecret> parse_secrets(std::string_view body);
// {"version", "comment", "canary"}; without a version, or a body, the one before the newest.
[[nodiscard]] Result<CommandBody> parse_revert(const std::string& name, std::string_view body);

// {"name": "n4"}; an empty body where `may_be_empty` is no name.
[[nodiscard]] Result<NodeName> parse_master(std::string_view body, bool may_be_empty);

inline constexpr Duration kDrainUsual = std::chrono::hours(1);
// {"deadline": "5m"}; without it, or without a body, kDrainUsual.
[[nodiscard]] Result<Duration> parse_drain(std::string_view body);
// {"deadline"} likewise, and where it `is_replaced` {"by": "n7"}.
[[nodiscard]] Result<RetireNode> parse_retirement(const NodeName& node, std::string_view body,
                                                  bool is_replaced);
// The texts of {"changes": [...]}
[[nodiscard]] Result<std::vector<std::string>> parse_changes(std::string_view body);
// {"count": 3, "after": "10m"}
[[nodiscard]] Result<KeepMasters> parse_kept(std::string_view body);
// {"action": "pause", "resume", "promote" or "revert", "revision", "comment"}
[[nodiscard]] Result<SteerRollout> parse_steering(const std::string& name, std::string_view body);
// {"copies": 5} or {"copies": "auto"}
[[nodiscard]] Result<ScaleWorkload> parse_count(const std::string& name, std::string_view body);
// {"node": "n2"}
[[nodiscard]] Result<NodeName> parse_switch(std::string_view body);
// The text of {"comment"}; without it, or without a body, none.
[[nodiscard]] Result<std::string> parse_release(std::string_view body);

}  // namespace muster::agent
