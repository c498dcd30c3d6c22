// Judges the tests that `muster doctor` runs in addition to reading the list of problems: of ports,
// clocks, disks, receivers and the loss of a node.
//
// Pure. The answers of agents are outside data: what is missing or malformed gives no finding.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace muster::agent {

struct Finding {
  std::string kind;  // "port", "clock", "disk", ...; for programs
  std::string problem;
  std::string remedy;
  std::string output{};  // lines of a program, ready to be printed
};

// `report` has the answers of GET /v1/NAME under "nodes" and "workloads". By node, "diagnosis" has
// those of /v1/nodes/NODE/diagnosis, "unanswered" why there is none, and "plans" those of
// /v1/plan?node_fails=NODE.
[[nodiscard]] std::vector<Finding> judge_tests(const nlohmann::json& report);

// Removes what may be a secret: the values of variables and headers, arguments, and the like.
void redact(nlohmann::json& report);

}  // namespace muster::agent
