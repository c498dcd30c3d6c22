#include "workloads/spec/container.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/text.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kPublishedMax = 256;
constexpr std::size_t kVolumesMax = 256;
constexpr std::size_t kTextBytesMax = 4096;
constexpr std::size_t kImageBytesMax = 512;

template <class T>
std::optional<T> number(std::string_view text) {
  T value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

bool absolute(std::string_view path) {
  return path.starts_with('/') && path.size() <= kTextBytesMax && one_line_text(path);
}

// Whether podman accepts this as an image name: [registry[:port]/]path[:tag][@digest].
bool is_image_name(std::string_view image) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("._-/:@").find(c) != std::string_view::npos;
  };
  return !image.empty() && image.size() <= kImageBytesMax &&
         std::all_of(image.begin(), image.end(), fits) &&
         std::string_view("._-/:@").find(image.front()) == std::string_view::npos &&
         std::string_view("-/:@").find(image.back()) == std::string_view::npos;
}

}  // namespace

Result<PublishedPort> parse_published_port(std::string_view text) {
  const auto refuse = [&] {
    return fail(Code::InvalidArgument,
                in_quotes(text) +
                    " is not a published port: write \"8080:80\", the node's and the container's, "
                    "\"127.0.0.1:8080:80\", \"[::1]:8080:80\" or \"8080:80/udp\"");
  };
  PublishedPort port;
  std::string_view rest = text;
  if (const std::size_t slash = rest.find('/'); slash != std::string_view::npos) {
    const std::string_view protocol = rest.substr(slash + 1);
    if (protocol != "tcp" && protocol != "udp") return refuse();
    port.udp = protocol == "udp";
    rest = rest.substr(0, slash);
  }
  const std::size_t last = rest.rfind(':');
  if (last != rest.find(':')) {  // the text starts with an address
    const std::string_view address = rest.substr(0, rest.rfind(':', last - 1));
    if (address.starts_with('[') || address.find("::") != std::string_view::npos) {
      const std::string why = brackets_problem(rest.substr(0, last));
      if (!why.empty()) return fail(Code::InvalidArgument, in_quotes(text) + " " + why);
    }
    port.address = normalized_host(address);
    if (!parse_ip(port.address) || is_ipv6(address) != address.starts_with('[')) return refuse();
    rest.remove_prefix(address.size() + 1);
  }
  const std::vector<std::string_view> parts = split(rest, ":");
  if (parts.size() != 2) return refuse();
  port.node = number<std::uint16_t>(parts[0]).value_or(0);
  port.container = number<std::uint16_t>(parts[1]).value_or(0);
  if (port.node == 0 || port.container == 0) return refuse();
  return port;
}

Result<Volume> parse_volume(std::string_view text) {
  constexpr std::array<std::string_view, 4> kOptions{"ro", "rw", "z", "Z"};
  const auto parts = split(text, ":");
  const bool paths = (parts.size() == 2 || parts.size() == 3) && absolute(parts[0]) &&
                     absolute(parts[1]) && parts[1] != "/";
  const auto options = parts.size() == 3 ? split(parts[2], ",") : std::vector<std::string_view>{};
  const bool known = std::all_of(options.begin(), options.end(), [&](std::string_view option) {
    return std::find(kOptions.begin(), kOptions.end(), option) != kOptions.end();
  });
  if (!paths || !known) {
    return fail(Code::InvalidArgument,
                in_quotes(text) +
                    " is not a volume: write \"/srv/data:/data\", a path of the node and one in "
                    "the container, or \"/srv/data:/data:ro\"");
  }
  return Volume{std::string(parts[0]), std::string(parts[1]), {options.begin(), options.end()}};
}

std::vector<PublishedPort> published_ports(const WorkloadSpec& spec) {
  std::vector<PublishedPort> all;
  for (const std::string& text : spec.ports) {
    if (auto port = parse_published_port(text)) all.push_back(std::move(*port));
  }
  if (!all.empty()) return all;
  if (spec.port != 0) all.push_back({"", spec.port, spec.port, false});
  for (const auto& [name, port] : spec.named_ports) {
    if (port != 0 && port != spec.port) all.push_back({"", port, port, false});
  }
  return all;
}

std::string served_at(const WorkloadSpec& spec, std::uint16_t port, const std::string& node) {
  std::string found = node;
  for (const PublishedPort& one : published_ports(spec)) {
    if (one.node != port || one.udp || one.address.empty()) continue;
    if (!is_wildcard_host(one.address)) return one.address;
    if (is_ipv6(one.address) != is_ipv6(node)) found = is_ipv6(node) ? "127.0.0.1" : "::1";
  }
  return found;
}

std::optional<PublishedPort> published_as(const WorkloadSpec& spec, std::uint16_t port) {
  std::optional<PublishedPort> found;
  if (spec.driver != "podman") return found;
  for (PublishedPort& one : published_ports(spec)) {
    if (one.node == port && (!found || found->udp)) found = std::move(one);
  }
  return found;
}

std::map<std::uint16_t, std::uint16_t> container_ports(const WorkloadSpec& spec) {
  std::map<std::uint16_t, std::uint16_t> ports;
  const auto add = [&](std::uint16_t port) {
    if (const auto published = published_as(spec, port)) ports[port] = published->container;
  };
  add(spec.port);
  for (const NamedPort& one : spec.named_ports) add(one.port);
  return ports;
}

std::uint16_t first_port(const std::vector<std::string>& ports) {
  std::uint16_t first = 0;
  for (const std::string& text : ports) {
    const auto port = parse_published_port(text);
    if (port && !port->udp) return port->node;
    if (port && first == 0) first = port->node;
  }
  return first;
}

std::vector<Problem> container_problems(const WorkloadSpec& spec) {
  std::vector<Problem> found;
  if (spec.driver != "podman") {
    for (const auto& [key, there] :
         {std::pair{"image", !spec.image.empty()}, std::pair{"ports", !spec.ports.empty()},
          std::pair{"volumes", !spec.volumes.empty()}, std::pair{"prefetch", spec.prefetch},
          std::pair{"imagePullSecret", !spec.image_pull_secret.empty()}}) {
      if (there) found.push_back({key, "takes driver: podman"});
    }
    return found;
  }
  const auto add = [&](std::string path, std::string what) {
    found.push_back({std::move(path), std::move(what)});
  };
  if (spec.image.empty()) {
    add("image", "is missing: driver podman runs one, such as docker.io/library/nginx:1.27");
  } else if (!is_image_name(spec.image)) {
    add("image", in_quotes(spec.image) + " is not the name of an image");
  }
  if (spec.ports.size() > kPublishedMax) {
    add("ports", "more than " + std::to_string(kPublishedMax));
    return found;
  }
  std::set<std::tuple<std::string, std::uint16_t, bool>> taken;
  bool serves = spec.ports.empty() || spec.port == 0;
  for (std::size_t i = 0; i < spec.ports.size(); ++i) {
    const std::string path = "ports[" + std::to_string(i) + "]";
    const auto port = parse_published_port(spec.ports[i]);
    if (!port) {
      add(path, port.error().text);
    } else if (!taken.insert({port->address, port->node, port->udp}).second) {
      add(path, "port " + std::to_string(port->node) + " of the node is there twice");
    }
    serves = serves || !port || port->node == spec.port;
  }
  if (!serves) {
    add("port", std::to_string(spec.port) + " is not among the node's ports in ports");
  }
  for (std::size_t i = 1; i < spec.named_ports.size() && !spec.ports.empty(); ++i) {
    const auto& [name, port] = spec.named_ports[i];
    if (!published_as(spec, port)) add("port." + name, "is not among the node's ports in ports");
  }
  if (spec.volumes.size() > kVolumesMax) add("volumes", "more than " + std::to_string(kVolumesMax));
  for (std::size_t i = 0; i < std::min(spec.volumes.size(), kVolumesMax); ++i) {
    const auto volume = parse_volume(spec.volumes[i]);
    if (!volume) add("volumes[" + std::to_string(i) + "]", volume.error().text);
  }
  return found;
}

}  // namespace muster::workloads
