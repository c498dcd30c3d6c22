// How does the JSON API show the masters?
//
// Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "api/request.h"

namespace muster::agent {

// /v1/masters: who they are, who leads and since which term, how far each is behind, until when its
// certificate is good. How far the others are only the leader knows.
[[nodiscard]] ApiResponse master_list(const ViewRead& read);
// One of them. Pre: view.master.
[[nodiscard]] nlohmann::json master_json(const View& view, const ServerView& server);

}  // namespace muster::agent
