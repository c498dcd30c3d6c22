#include "discovery/containers/posix_dns_relay.h"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/text.h"
#include "discovery/containers/posix_dns_redirect.h"
#include "discovery/names/forwarding.h"
#include "discovery/names/ldns_question.h"
#include "discovery/names/posix_dns_server.h"
#include "workloads/addresses/posix_addresses.h"

namespace muster::discovery {
namespace {

// Distributions assign this ID to no account. Workloads that run as `nobody` could signal a relay
// of that user.
constexpr uid_t kDnsRelayUser = 65533;
constexpr int kIdleCheckMs = 1000;
constexpr int kIdleChecksMax = 5;  // in a row; an agent needs some time to connect

struct DnsRelayOptions {
  std::string bridge;
  IpAddress gateway;
  IpPrefix subnet;
  std::string domain;
  std::string arguments;  // all of the above, as given
};

class DnsRelay {
 public:
  explicit DnsRelay(DnsRelayOptions options) : options_(std::move(options)) {}
  [[nodiscard]] Status open();
  void run();

 private:
  [[nodiscard]] Status open_server(std::uint16_t port);
  [[nodiscard]] Status open_socket();
  // Called on the server's thread.
  [[nodiscard]] PosixDnsServer::Forwarding route(std::string_view message, bool tcp);
  [[nodiscard]] bool answer_agent();  // false if the agent needs another relay
  void set_agent(Descriptor connection);
  [[nodiscard]] bool has_containers() const;
  [[nodiscard]] std::string socket_path() const;

  const DnsRelayOptions options_;
  Descriptor listener_;
  Descriptor socket_file_;
  Descriptor agent_;
  std::mutex mutex_;  // guards the next two members
  std::optional<DnsPorts> agent_ports_;
  std::map<std::string_view, std::uint64_t> forwarded_;  // by record type
  std::unique_ptr<PosixDnsServer> server_;
  Descriptor redirect_;  // invalid if the server listens on port 53
};

// The answer to a query that is not forwarded. NXDOMAIN would be wrong, and clients may cache it.
std::string answer_without_agent(std::string_view message, bool tcp) {
  const auto question = read_question(message);
  return question ? write_reply(*question, {Rcode::ServFail}, tcp) : "";
}

Status DnsRelay::open() {
  if (Status opened = open_server(0); !opened) return opened;
  auto redirect = redirect_dns(options_.bridge, options_.gateway, server_->ports());
  if (redirect) {
    redirect_ = std::move(*redirect);
  } else {
    if (redirect.error().code == Code::Conflict) return tl::unexpected(redirect.error());
    std::fprintf(stderr, "%s; listening on that port instead\n", redirect.error().text.c_str());
    if (Status opened = open_server(kDnsPort); !opened) return opened;
  }
  return open_socket();
}

Status DnsRelay::open_server(std::uint16_t port) {
  PosixDnsServer::Ports ports{
      // A query from the gateway's address comes from the node itself, and could cause a loop.
      .admits =
          [this](const IpAddress& from) {
            return network_has(options_.subnet, from) && from != options_.gateway;
          },
      .answer = answer_without_agent,
      .forwards = [this](const IpAddress& /*from*/, std::string_view message,
                         bool tcp) { return route(message, tcp); }};
  return PosixDnsServer::open({options_.gateway.text(), port}, std::move(ports), true)
      .map([this](auto server) { server_ = std::move(server); });
}

// Also gives up the rights of root, which only the helper of redirect_dns() needs afterwards.
Status DnsRelay::open_socket() {
  sockaddr_un at{AF_UNIX, {}};
  std::string_view(kDnsRelaySocket).copy(at.sun_path, sizeof at.sun_path - 1);
  ::unlink(kDnsRelaySocket);
  listener_ = Descriptor(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0));
  if (::bind(listener_.get(), reinterpret_cast<sockaddr*>(&at), sizeof at) == 0)
    socket_file_ = Descriptor(::open(kDnsRelaySocket, O_PATH));
  const bool works =
      socket_file_.good() && ::chdir("/") == 0 &&
      (::geteuid() != 0 || (::setgroups(0, nullptr) == 0 && ::setgid(kDnsRelayUser) == 0 &&
                            ::setuid(kDnsRelayUser) == 0)) &&
      ::listen(listener_.get(), SOMAXCONN) == 0;
  if (works) return {};
  return fail(Code::Internal,
              "cannot open a socket for the agent: " + std::generic_category().message(errno));
}

PosixDnsServer::Forwarding DnsRelay::route(std::string_view message, bool tcp) {
  const auto question = read_question(message);
  if (!question) return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (is_for_resolvers(*question, options_.domain)) {
    ++forwarded_[type_text(question->type)];
    return PosixDnsServer::to_resolvers();
  }
  if (!agent_ports_) return std::nullopt;
  const IpAddress loopback{false, {127, 0, 0, 1}};
  return std::vector<NameServer>{{loopback, "", tcp ? agent_ports_->tcp : agent_ports_->udp}};
}

// Any program may take the ports of an agent that has exited, so they are forgotten.
void DnsRelay::set_agent(Descriptor connection) {
  agent_ = std::move(connection);
  const std::lock_guard lock(mutex_);
  agent_ports_.reset();
}

bool DnsRelay::answer_agent() {
  std::string packet(kDnsRelayPacketBytesMax, '\0');
  const ssize_t got = ::recv(agent_.get(), packet.data(), packet.size(), MSG_DONTWAIT);
  if (got <= 0) {
    set_agent(Descriptor());
    return true;
  }
  packet.resize(static_cast<std::size_t>(got));
  std::istringstream words(packet);
  DnsPorts ports;
  std::string arguments;
  std::getline(words >> ports.udp >> ports.tcp >> std::ws, arguments);
  if (arguments != options_.arguments) return false;
  // Checked only here, because a relay without its helper is better than none while no agent runs.
  if (has_lost_helper(redirect_)) return false;
  std::string answer = "forwarded";
  const std::lock_guard lock(mutex_);
  agent_ports_ = ports;
  for (const auto& [type, count] : std::exchange(forwarded_, {}))
    answer.append(" ").append(type).append(" ").append(std::to_string(count));
  ::send(agent_.get(), answer.data(), answer.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return true;
}

// A bridge without containers has no carrier, or is removed.
bool DnsRelay::has_containers() const {
  const auto bridge = workloads::find_interface(options_.bridge);
  return bridge ? bridge->up : bridge.error().code != Code::NotFound;
}

// Changes when the file is deleted or moved. No agent can reach this relay then, and the next agent
// needs to start another.
std::string DnsRelay::socket_path() const {
  std::error_code ignored;  // without /proc the path stays empty
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(socket_file_.get()),
                                       ignored);
}

void DnsRelay::run() {
  const std::string path = socket_path();
  for (int idle = 0; idle < kIdleChecksMax && socket_path() == path;) {
    std::array<pollfd, 2> both{{{agent_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}}};
    if (::poll(both.data(), both.size(), kIdleCheckMs) < 0) continue;
    if (both[0].revents != 0 && !answer_agent()) return;
    if (both[1].revents != 0) set_agent(Descriptor(::accept(listener_.get(), nullptr, nullptr)));
    idle = agent_.good() || has_containers() ? 0 : idle + 1;
  }
}

}  // namespace

int dns_relay_main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv, argv + argc);
  const auto gateway = argc == 4 ? parse_ip(arguments[1]) : std::nullopt;
  const auto subnet = argc == 4 ? parse_prefix(arguments[2]) : std::nullopt;
  if (!gateway || gateway->six || !subnet) {
    std::fputs("muster: relay-dns is internal; an agent runs it for its containers\n", stderr);
    return 2;
  }
  ::prctl(PR_SET_NAME, "muster-dns", 0, 0, 0);
  // No container resolves names if the relay dies, so the OOM killer should avoid it.
  if (const Descriptor score(::open("/proc/self/oom_score_adj", O_WRONLY)); score.good())
    std::ignore = write_all(score.get(), "-900");
  DnsRelay relay({arguments[0], *gateway, *subnet, arguments[3], join(arguments, " ")});
  if (const Status opened = relay.open(); !opened) {
    std::fprintf(stderr, "%s\n", opened.error().text.c_str());
    return 1;
  }
  relay.run();
  return 0;
}

}  // namespace muster::discovery
