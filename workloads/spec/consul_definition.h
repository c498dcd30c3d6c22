// Reads Consul's JSON definitions of services and checks.
//
// Pure; the text is untrusted. A result is valid only if no problem was added.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/check.h"
#include "base/model/check_commands.h"
#include "workloads/spec/consul_object.h"

namespace muster::workloads {

// These read request bodies of Consul's API, in which script checks are not allowed.
[[nodiscard]] RegisterService read_consul_service(std::string_view body, const NodeName& node,
                                                  ConsulProblems& problems);
[[nodiscard]] CheckSpec read_consul_check(std::string_view body, const NodeName& node,
                                          ConsulProblems& problems);

struct ConsulFile {
  std::vector<RegisterService> services;  // each replaces the existing checks of its service
  std::vector<CheckSpec> checks;
};
// Whether the text is JSON or HCL with `service`, `services`, `check` or `checks`, and is not a
// workload.
[[nodiscard]] bool is_consul_file(std::string_view text);
// Fails with InvalidArgument and one line per problem: `FILE: KEY.PATH: ...`.
[[nodiscard]] Result<ConsulFile> read_consul_file(std::string_view text, const std::string& file,
                                                  const NodeName& node);

}  // namespace muster::workloads
