#include "discovery/containers/posix_dns_relay_client.h"

#include <cerrno>
#include <csignal>
#include <sstream>
#include <thread>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>

#include "base/problem.h"
#include "base/text.h"
#include "discovery/containers/posix_dns_relay.h"
#include "workloads/process/posix_keeper.h"

namespace muster::discovery {
namespace {

constexpr const char* kDnsRelayVariable = "MUSTER_DNS_RELAY";  // holds the agent's id
constexpr timeval kDnsRelayAnswerTimeout{5, 0};
constexpr auto kDnsRelayStartTimeout = std::chrono::seconds(10);
constexpr auto kDnsRelayExitTimeout = std::chrono::seconds(2);
constexpr auto kDnsRelayRetryDelay = std::chrono::seconds(10);
constexpr auto kDnsRelayPollInterval = std::chrono::milliseconds(10);
constexpr std::size_t kDnsRelayLogBytesMax = 4096;

// Returns the relay and its helper (posix_dns_redirect.h).
std::vector<workloads::Process> find_dns_processes(const std::string& agent_id) {
  return workloads::find_by_environment({{kDnsRelayVariable, agent_id}});
}

std::optional<workloads::Process> find_dns_relay(const std::string& agent_id) {
  for (const workloads::Process& one : find_dns_processes(agent_id)) {
    if (workloads::leads_session(one.pid)) return one;
  }
  return std::nullopt;
}

bool await_dns_exit(const workloads::Process& process) {
  const auto until = std::chrono::steady_clock::now() + kDnsRelayExitTimeout;
  while (!workloads::has_ended(process.pid, process.start_time)) {
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(kDnsRelayPollInterval);
  }
  return true;
}

void kill_dns_process(const workloads::Process& process) {
  const auto [pid, start_time] = process;
  std::ignore = workloads::signal_process(pid, start_time, SIGKILL);  // fails if it has exited
  if (!await_dns_exit(process)) return;
  const bool is_zombie = workloads::start_time_of(pid) == start_time;
  if (is_zombie && !workloads::reap(pid)) std::ignore = workloads::reap_kept(process);
}

// Also waits for the helper, which deletes the nftables table, and holds its lock until then.
void kill_dns_relay(const std::optional<workloads::Process>& relay, const std::string& agent_id) {
  if (relay) kill_dns_process(*relay);
  for (const workloads::Process& helper : find_dns_processes(agent_id)) {
    if (!await_dns_exit(helper)) kill_dns_process(helper);
  }
}

}  // namespace

PosixDnsRelayClient::PosixDnsRelayClient(std::string directory, std::string agent_id,
                                         std::shared_ptr<workloads::Launcher> launcher)
    : directory_(std::move(directory)),
      agent_id_(std::move(agent_id)),
      launcher_(std::move(launcher)),
      process_(find_dns_relay(agent_id_)) {}

Result<PosixDnsRelayClient::Forwarded> PosixDnsRelayClient::keep_running(
    const std::vector<std::string>& arguments, DnsPorts agent) {
  const std::string packet =
      std::to_string(agent.udp) + " " + std::to_string(agent.tcp) + " " + join(arguments, " ");
  if (connection_.good() || connect()) {
    if (auto forwarded = exchange(packet)) return std::move(*forwarded);
  }
  if (std::chrono::steady_clock::now() < retry_at_) return tl::unexpected(failure_);
  kill_dns_relay(process_, agent_id_);
  const Status started = start(arguments);
  if (auto forwarded = started ? exchange(packet) : std::nullopt) return std::move(*forwarded);
  kill_dns_relay(process_, agent_id_);
  failure_ = started ? Error{Code::Internal, "the DNS relay does not answer"} : started.error();
  retry_at_ = std::chrono::steady_clock::now() + kDnsRelayRetryDelay;
  return tl::unexpected(failure_);
}

std::optional<PosixDnsRelayClient::Forwarded> PosixDnsRelayClient::exchange(
    const std::string& packet) {
  std::string answer(kDnsRelayPacketBytesMax, '\0');
  ssize_t got = ::send(connection_.get(), packet.data(), packet.size(), MSG_NOSIGNAL);
  if (got > 0) {
    // A call with a timeout is interrupted when the agent is stopped and continued.
    do {
      got = ::recv(connection_.get(), answer.data(), answer.size(), 0);
    } while (got < 0 && errno == EINTR);
  }
  if (got <= 0) {
    connection_.reset();
    return std::nullopt;
  }
  answer.resize(static_cast<std::size_t>(got));
  std::istringstream words(answer);
  Forwarded forwarded;
  std::string word;
  words >> word;
  for (std::uint64_t count = 0; words >> word >> count;) forwarded[word] = count;
  return forwarded;
}

// Connects through the directory's descriptor, because the full path may be too long for a socket
// address.
bool PosixDnsRelayClient::connect() {
  const Descriptor directory(::open(directory_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  sockaddr_un to{AF_UNIX, {}};
  ("/proc/self/fd/" + std::to_string(directory.get()) + "/" + kDnsRelaySocket)
      .copy(to.sun_path, sizeof to.sun_path - 1);
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    ::setsockopt(socket.get(), SOL_SOCKET, option, &kDnsRelayAnswerTimeout,
                 sizeof kDnsRelayAnswerTimeout);
  }
  if (::connect(socket.get(), reinterpret_cast<sockaddr*>(&to), sizeof to) != 0) return false;
  connection_ = std::move(socket);
  return true;
}

Status PosixDnsRelayClient::start(const std::vector<std::string>& arguments) {
  const std::string log = directory_ + "/relay.log";
  ::mkdir(directory_.c_str(), 0700);  // the launch reports a failure
  ::unlink(log.c_str());
  workloads::Launch launch;
  launch.start.command = {"/proc/self/exe", kDnsRelayCommand};
  launch.start.command.insert(launch.start.command.end(), arguments.begin(), arguments.end());
  launch.start.env = {{kDnsRelayVariable, agent_id_}};
  launch.start.working_dir = directory_;
  launch.start.output_path = log;
  launch.group = "muster-" + agent_id_ + "-dns";
  launch.workload = "muster-dns";
  launch.timeout = kDnsRelayExitTimeout;
  auto launched = launcher_->launch(launch);
  // Try again: the agent's cleanup of empty control groups may have removed the new group before
  // the process entered it.
  if (!launched) launched = launcher_->launch(launch);
  if (!launched) return tl::unexpected(launched.error());
  const workloads::Process relay = process_.emplace(launched->process);
  const auto until = std::chrono::steady_clock::now() + kDnsRelayStartTimeout;
  for (; !connect(); std::this_thread::sleep_for(kDnsRelayPollInterval)) {
    if (std::chrono::steady_clock::now() > until)
      return fail(Code::Timeout, "the DNS relay does not start");
    if (!workloads::has_ended(relay.pid, relay.start_time)) continue;
    std::string text;
    std::ignore = read_file(log, kDnsRelayLogBytesMax, text);
    return fail(Code::Unavailable, text.empty() ? "the DNS relay has exited" : last_line(text));
  }
  return {};
}

void stop_dns_relay(const std::string& agent_id) {
  kill_dns_relay(find_dns_relay(agent_id), agent_id);
}

}  // namespace muster::discovery
