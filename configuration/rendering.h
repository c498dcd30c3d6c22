// The values that a template can refer to: keys, secrets, services, the node and the instance.
//
// Plain values and pure functions. configuration/mustache_render.h renders templates with them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"
#include "discovery/service_list.h"

namespace muster::configuration {

inline constexpr std::size_t kRenderedBytesMax = std::size_t{4} << 20;

struct ServiceInstance {
  Address address;
  std::string node{};  // empty for an external endpoint
  std::string workload{};
  std::uint32_t weight = 0;
  InstanceId instance = 0;  // 0 for an external endpoint
  NamedPorts ports{};
  std::optional<std::uint32_t> index{};
  auto operator<=>(const ServiceInstance&) const = default;
};
// Returns the instances that are ready, or are published before they are ready, in any order.
[[nodiscard]] std::vector<ServiceInstance> ready_instances(const discovery::ServiceList& list,
                                                           std::string_view service);

// Returns the values for {{node NAME}}: the node's labels, and "name", "zone" and "address".
[[nodiscard]] std::map<std::string, std::string> node_names(const NodeInfo& node);

// The variables that describe one instance, such as MUSTER_PORT. Templates and commands can refer
// to them.
using Variables = std::map<std::string, std::string>;
[[nodiscard]] bool is_instance_variable(std::string_view name);
struct InstanceFacts {
  NodeName node{};
  std::string address{};
  InstanceId instance = 0;
  std::optional<std::uint32_t> index{};
  std::string directory{};  // the directory of the instance's files
};
// `spec` is the spec as assigned to the node, with its automatic ports filled in.
[[nodiscard]] Variables variables_of(const WorkloadSpec& spec, const InstanceFacts& facts);
// Returns plausible values for an instance that is not placed yet. `node` is the result of
// node_names().
[[nodiscard]] Variables example_variables(WorkloadSpec spec,
                                          const std::map<std::string, std::string>& node,
                                          const std::string& directory);
inline constexpr const char* kFilesVariable = "MUSTER_FILES";

// Returns `value` as a quoted "json", "yaml" or "shell" string, or as a "url" component.
// InvalidArgument: the language cannot represent the value.
[[nodiscard]] Result<std::string> escaped_for(std::string_view language, std::string_view value);

struct Sources {
  std::function<Blob(const std::string&)> key;     // returns null if the key does not exist
  std::function<Blob(const std::string&)> secret;  // likewise for a secret
  std::function<std::vector<ServiceInstance>(const std::string&)> service;
  std::map<std::string, std::string> node{};
  bool allow_empty = false;  // FileSpec::allow_empty
  Variables variables{};
};

// Returns the placeholder that users see instead of a secret.
[[nodiscard]] Blob concealed(const std::string& secret);

// Renders a template. NotFound: a value is missing. Unavailable: a service has no ready instance.
// Exhausted: the output exceeds kRenderedBytesMax. InvalidArgument: the template is invalid. An
// error message never contains a value.
using Render = std::function<Result<std::string>(std::string_view text, const Sources&)>;

}  // namespace muster::configuration
