#include "agent/runtime/workloads/asio_container_network.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <asio/io_context.hpp>

#include "agent/net/asio_reach.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/io/posix_file.h"
#include "workloads/podman/host_network.h"
#include "workloads/process/posix_tool_output.h"

namespace muster::agent {
namespace {

constexpr const char* kNetworkPath = "/networks/podman";
constexpr Duration kFirewallEvery = std::chrono::seconds(15);
constexpr Duration kConnectWithin = std::chrono::seconds(1);

std::string text_in(const char* path, std::size_t bytes_max) {
  std::string text;
  return read_file(path, bytes_max, text) ? text : "";
}

// Reading the start of the file is enough, because the kernel lists the listening sockets first.
std::map<std::uint16_t, std::uint32_t> read_accept_queues() {
  return workloads::accept_queues(text_in("/proc/net/tcp", std::size_t{256} << 10));
}

std::string forwarding_fault(const workloads::ContainerNetwork& network) {
  const char* const tool =
      workloads::iptables_drops_forwarding(workloads::tool_output_of({"iptables", "-S"}), network)
          ? "iptables"
      : workloads::nftables_drops_forwarding(workloads::tool_output_of({"nft", "list", "ruleset"}),
                                             network)
          ? "nftables"
          : nullptr;
  if (tool == nullptr) return "";
  return std::string("other nodes cannot reach containers: the forward policy of ") + tool +
         " is drop, and no rule accepts new connections to " + network.subnet.text();
}

// podman listens with the kernel's longest queue, which may have been raised since.
bool is_full(std::uint32_t queue) {
  constexpr std::uint32_t kKernelDefault = 4096;
  std::uint32_t longest = kKernelDefault;
  const std::string text = text_in("/proc/sys/net/core/somaxconn", 32);
  std::from_chars(text.data(), text.data() + text.size(), longest);
  return queue >= std::min(longest, kKernelDefault);
}

// True if a test connection lands in conmon's accept queue, or if that queue is full. A timeout
// alone may come from a busy container.
bool reaches_conmon(const Address& address) {
  const std::uint32_t before = read_accept_queues()[address.port];
  const Status reached = try_connecting({address}, "", kConnectWithin).front();
  if (!reached) return reached.error().code == Code::Timeout && is_full(before);
  return read_accept_queues()[address.port] > before;
}

}  // namespace

void AsioContainerNetwork::with_network(std::function<void()> then) {
  if (network_) return then();
  podman_.ask({"GET", std::string(kNetworkPath) + "/json"},
              [this, then = std::move(then)](const PodmanAnswer& answer) {
                if (answer.good()) network_ = workloads::read_network(answer.body);
                then();
              });
}

void AsioContainerNetwork::serve_names(bool uses, std::function<void(bool)> then) {
  if (!serve_names_) return then(false);
  const auto report = [this, uses, then = std::move(then)](const Status& serving) {
    if (!serving && uses && !std::exchange(has_warned_, true))
      say(Level::Warning, "containers cannot resolve service names: " + serving.error().text);
    then(serving.has_value());
  };
  with_network([this, uses, report] {
    if (!network_) return report(fail(Code::NotFound, "podman has no network podman"));
    thread_.run([this, uses, network = *network_] { return serve_names_(network, uses); }, report);
  });
}

void AsioContainerNetwork::keep_serving_names(bool uses) {
  if (std::exchange(is_checking_names_, true)) return;
  serve_names(uses, [this](bool /*works*/) { is_checking_names_ = false; });
}

void AsioContainerNetwork::prepare(bool uses,
                                   std::function<void(const workloads::ContainerHost&)> then) {
  static const bool has_cgroup_v2 = ::access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0;
  serve_names(uses, [this, uses, then = std::move(then)](bool serves) {
    if (!serves) return then({has_cgroup_v2});
    const workloads::ContainerHost with_agent{has_cgroup_v2, {network_->gateway.text()}};
    thread_.run(
        [this] {
          if (const Instant now = control_now(); now >= input_due_) {
            input_due_ = now + kFirewallEvery;
            filters_input_ =
                workloads::filters_input(workloads::tool_output_of({"iptables", "-S"}),
                                         workloads::tool_output_of({"nft", "list", "ruleset"}));
          }
          return filters_input_;
        },
        [this, then, uses, with_agent, subnet = network_->subnet](bool filters) {
          if (filters && uses && !std::exchange(has_warned_, true)) {
            say(Level::Warning,
                "the firewall drops incoming packets by default: containers with `uses` "
                "resolve no names unless it allows port 53 from " +
                    subnet.text());
          }
          then(filters && !uses ? workloads::ContainerHost{has_cgroup_v2} : with_agent);
        });
  });
}

void AsioContainerNetwork::inspect(std::map<InstanceId, Address> ports, Instant now,
                                   std::function<void(const Findings&)> then) {
  if (ports.empty()) return then({});
  if (std::exchange(is_inspecting_, true)) return;
  with_network([this, now, ports = std::move(ports), then = std::move(then)] {
    is_inspecting_ = network_.has_value();
    if (!network_) return;
    thread_.run(
        [this, now, ports, network = *network_] {
          auto before = std::exchange(queues_, read_accept_queues());
          const bool has_grown = std::ranges::any_of(ports, [&](const auto& one) {
            return queues_[one.second.port] > before[one.second.port];
          });
          Findings found;
          // If any queue has grown, test all ports: a firewall reload affects every container.
          for (const auto& [instance, address] : ports) {
            if (has_grown && reaches_conmon(address)) found.unreachable.insert(instance);
          }
          if (has_grown) queues_ = read_accept_queues();
          if (now >= firewall_due_) {
            firewall_due_ = now + kFirewallEvery;
            forwarding_ = forwarding_fault(network);
          }
          found.forwarding = forwarding_;
          return found;
        },
        [this, then](const Findings& found) {
          is_inspecting_ = false;
          then(found);
        });
  });
}

void AsioContainerNetwork::reconnect(const std::string& container,
                                     std::function<void(const Status&)> then) {
  const std::string body = R"({"container": ")" + container + R"("})";
  // Disconnecting may report an error about the missing rules, and still work.
  podman_.ask({"POST", std::string(kNetworkPath) + "/disconnect", body},
              [this, body, then = std::move(then)](const PodmanAnswer& /*disconnected*/) {
                podman_.ask({"POST", std::string(kNetworkPath) + "/connect", body},
                            [then](const PodmanAnswer& answer) {
                              then(answer.good() ? Status() : fail(Code::Internal, answer.error));
                            });
              });
}

}  // namespace muster::agent
