// What does a template get for its names?
//
// Plain values and pure functions; configuration/mustache_render.h renders with them.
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

struct ServiceCopy {
  Address address;
  std::string node{};  // empty: it is external
  std::string workload{};
  std::uint32_t weight = 0;
  InstanceId instance = 0;  // likewise 0
  NamedPorts ports{};
  std::optional<std::uint32_t> index{};
  auto operator<=>(const ServiceCopy&) const = default;
};
// Those that are ready or published before that, in any order.
[[nodiscard]] std::vector<ServiceCopy> ready_copies(const discovery::ServiceList& list,
                                                    std::string_view service);

// What {{node NAME}} has: its labels, and "name", "zone" and "address".
[[nodiscard]] std::map<std::string, std::string> node_names(const NodeInfo& node);

// The variables that describe one instance, such as MUSTER_PORT. Templates and commands can name
// them.
using Variables = std::map<std::string, std::string>;
[[nodiscard]] bool is_instance_variable(std::string_view name);
struct InstanceFacts {
  NodeName node{};
  std::string address{};
  InstanceId instance = 0;
  std::optional<std::uint32_t> index{};
  std::string directory{};  // of its files
};
// `spec`: as it was assigned, with the numbers of automatic ports.
[[nodiscard]] Variables variables_of(const WorkloadSpec& spec, const InstanceFacts& facts);
// Plausible values for an instance that is not placed yet. `node`: node_names().
[[nodiscard]] Variables example_variables(WorkloadSpec spec,
                                          const std::map<std::string, std::string>& node,
                                          const std::string& directory);
inline constexpr const char* kFilesVariable = "MUSTER_FILES";

// `value` as a quoted string of "json", "yaml" or "shell", or as a part of a "url".
// InvalidArgument: it cannot be one.
[[nodiscard]] Result<std::string> escaped_for(std::string_view language, std::string_view value);

struct Sources {
  std::function<Blob(const std::string&)> key;     // null: there is none
  std::function<Blob(const std::string&)> secret;  // likewise
  std::function<std::vector<ServiceCopy>(const std::string&)> service;
  std::map<std::string, std::string> node{};
  bool allow_empty = false;  // FileSpec::allow_empty
  Variables variables{};
};

// What stands for a secret where people look.
[[nodiscard]] Blob concealed(const std::string& secret);

// NotFound: a name is missing. Unavailable: a service has no copy. Exhausted: beyond
// kRenderedBytesMax. InvalidArgument: it is no template. No error has a value in it.
using Render = std::function<Result<std::string>(std::string_view text, const Sources&)>;

}  // namespace muster::configuration
