// How does the JSON API show who may do what, who leads, and who holds what for a while?
//
// Pure functions; those that take a ViewRead answer a route. No secret and no digest of
// one is in any answer but token_made_response(), which exists once.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"
#include "base/model/command.h"

namespace muster::agent {

// /v1/self: who the caller is to this agent.
[[nodiscard]] ApiResponse self_response(const Actor& actor, bool secured);
// Says who uses the token with this ID; empty if there is no such token.
[[nodiscard]] std::string_view token_description(const ClusterState& state, const std::string& id);
[[nodiscard]] ApiResponse token_list(const ViewRead& read);
// Those that are good now.
[[nodiscard]] ApiResponse user_certificate_list(const ViewRead& read);
[[nodiscard]] ApiResponse silence_list(const ViewRead& read);
[[nodiscard]] nlohmann::json silence_json(const std::string& id, const SilenceRecord& silence,
                                          WallTime now);
[[nodiscard]] ApiResponse lease_list(const ViewRead& read);
[[nodiscard]] ApiResponse one_lease(const ViewRead& read);
// Which gossip keys there are; never the keys.
[[nodiscard]] ApiResponse gossip_key_list(const ViewRead& read);
// Changes of the authority and of the gossip key that are under way, and who is waited for.
[[nodiscard]] ApiResponse rotation_list(const ViewRead& read);
// The certificates of every authority that is trusted, as PEM.
[[nodiscard]] ApiResponse authority_bundle(const ViewRead& read);

// What changes answer: {"index": N, "result": TEXT}, with more where something was made.
[[nodiscard]] ApiResponse changed_response(const Outcome& outcome);
[[nodiscard]] ApiResponse made_response(const std::string& id, const Outcome& outcome);
[[nodiscard]] ApiResponse lease_response(const CommandBody& asked, const Outcome& outcome);
[[nodiscard]] ApiResponse token_made_response(const TokenRecord& token, const std::string& secret,
                                              const Outcome& outcome);

}  // namespace muster::agent
