// How does the command line read a node's history?
//
// Driver (an agent's API), for cli_history.cpp, cli_preview.cpp and cli_top.cpp.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/history.h"
#include "base/error.h"
#include "cli/cli_client.h"

namespace muster::agent {

struct MemberAddress {
  std::string name;
  std::string state;
  std::string http;  // empty: it is not known
};
// All members as the agent that is asked sees them, by name: needs no quorum.
[[nodiscard]] Result<std::vector<MemberAddress>> member_addresses(const AgentClient& client,
                                                                  Duration patience);

struct Meant {  // the agent of a node, and how that one is
  NodeName node;
  Target agent;
  std::string state;
  Target through;  // the agent that the user has named
};
// NotFound: there is no such member.
[[nodiscard]] Result<Meant> agent_of(const Target& target, const std::string& node);
// GET `path` of that node, whose answer may be large. Logs, history and settings come through the
// agent that the user has named. The node is asked directly when that fails, as without a quorum.
[[nodiscard]] Result<std::string> ask_agent(const Meant& meant, const std::string& path,
                                            Duration timeout = std::chrono::seconds(10));

// GET /v1/nodes/NODE/`what` of each, several at once.
[[nodiscard]] std::map<NodeName, Result<std::string>> ask_nodes(const Target& target,
                                                                const std::set<NodeName>& nodes,
                                                                const std::string& what,
                                                                Duration timeout);

// What an answer of GET /v1/history holds. Internal when it is none; values that are none are NaN.
[[nodiscard]] Result<HistoryRead> parse_history(const std::string& answer);

}  // namespace muster::agent
