// Evaluates the tests that `muster doctor` runs in addition to reading the list of problems: ports,
// clocks, disks, receivers and the loss of a node.
//
// Pure functions. The agents' responses are untrusted: missing or malformed data gives no finding.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace muster::agent {

struct Finding {
  std::string kind;  // "port", "clock", "disk", ...; machine-readable
  std::string problem;
  std::string remedy;
  std::string output{};  // output of a program, ready to print
};

// `report` has the responses of GET /v1/nodes and /v1/workloads under "nodes" and "workloads".
// Three more objects are keyed by node: "diagnosis" has the responses of /v1/nodes/NODE/diagnosis,
// "unanswered" has the errors of those requests, and "plans" has the responses of
// /v1/plan?node_fails=NODE.
[[nodiscard]] std::vector<Finding> evaluate_tests(const nlohmann::json& report);

// Removes everything that may be a secret, such as arguments and the values of environment
// variables and headers.
void redact(nlohmann::json& report);

}  // namespace muster::agent
