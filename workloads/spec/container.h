// Parses and validates the container settings of a workload: image, published ports and volumes.
//
// Pure. The syntax is that of Compose and of `podman run`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/model/workload.h"
#include "base/problem.h"

namespace muster::workloads {

struct PublishedPort {
  std::string address;     // a normalized numeric address of the node; empty for all addresses
  std::uint16_t node = 0;  // the port on the node
  std::uint16_t container = 0;
  bool udp = false;
  bool operator==(const PublishedPort&) const = default;
};
// Parses "8080:80", "127.0.0.1:8080:80", "[::1]:8080:80" or "8080:80/udp". The error shows the
// valid forms.
[[nodiscard]] Result<PublishedPort> parse_published_port(std::string_view text);

struct Volume {
  std::string source;  // an absolute path on the node
  std::string target;  // an absolute path in the container
  std::vector<std::string> options;
  bool operator==(const Volume&) const = default;
};
// Parses "/srv/data:/data" or "/srv/data:/data:ro". The options are ro, rw, and SELinux's z and Z.
[[nodiscard]] Result<Volume> parse_volume(std::string_view text);

// Returns spec.ports. If that is empty, returns the workload's own ports, with the same number on
// the node and in the container. Pre: container_problems() finds nothing.
[[nodiscard]] std::vector<PublishedPort> published_ports(const WorkloadSpec& spec);

// The host address at which an instance accepts connections on this port. A container may publish
// the port on one address only.
[[nodiscard]] std::string served_at(const WorkloadSpec& spec, std::uint16_t port,
                                    const std::string& node);

// How this port of the node is published, preferring TCP. Nothing if it is not a container's port.
[[nodiscard]] std::optional<PublishedPort> published_as(const WorkloadSpec& spec,
                                                        std::uint16_t port);

// Maps each of the workload's own ports on the node to the port in the container. Empty if the
// workload is not a container.
[[nodiscard]] std::map<std::uint16_t, std::uint16_t> container_ports(const WorkloadSpec& spec);

// The main port of a workload that has no `port`: the node port of the first TCP entry in `ports`,
// or else of the first entry. 0 if there is none.
[[nodiscard]] std::uint16_t first_port(const std::vector<std::string>& ports);

// Returns the problems of the container keys.
[[nodiscard]] std::vector<Problem> container_problems(const WorkloadSpec& spec);

}  // namespace muster::workloads
