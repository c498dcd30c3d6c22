#include "cli/cli_doctor_node.h"

#include <cmath>
#include <ctime>
#include <filesystem>

#include "agent/config/yaml_config.h"
#include "agent/net/asio_reach.h"
#include "agent/net/posix_clock.h"
#include "api/response.h"
#include "base/hosts.h"
#include "base/io/curl_transfers.h"
#include "base/io/posix_file.h"
#include "base/value_text.h"
#include "identity/openssl_certificate.h"
#include "identity/presented_certificate.h"
#include "workloads/process/posix_start_validation.h"

namespace muster::agent {
namespace {

constexpr Duration kMasterTimeout = std::chrono::seconds(2);
constexpr double kClockSecondsMax = 3;  // the Date header has whole seconds

// Does not verify the master's certificate: no credentials are sent, and only the time is used.
void compare_clocks(const Address& master, std::vector<Finding>& found) {
  for (const char* scheme : {"https://", "http://"}) {
    HttpRequest request;
    request.url = scheme + master.text() + "/healthz";
    request.verify_tls = false;
    request.keep_header = "date";
    request.timeout = kMasterTimeout;
    std::tm date{};
    if (::strptime(run(request).header.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date) == nullptr)
      continue;
    const double ahead =
        seconds(wall_now().time_since_epoch() - std::chrono::seconds(::timegm(&date)));
    if (std::abs(ahead) <= kClockSecondsMax) return;
    return found.push_back({"clock",
                            "this machine's clock is " + value_text(std::abs(ahead), "s") +
                                (ahead > 0 ? " ahead of" : " behind") + " that of " + master.host,
                            "run a time service on both, such as systemd-timesyncd or chrony"});
  }
}

void examine_master(const ListenConfig& ports, const std::string& host,
                    std::vector<Finding>& found) {
  const std::vector<Address> addresses{
      {host, ports.gossip_port}, {host, ports.rpc_port}, {host, ports.http_port}};
  const std::vector<Status> results = try_connecting(addresses, ports.address, kMasterTimeout);
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i]) continue;
    const std::string port = "port " + std::to_string(addresses[i].port) + " TCP";
    found.push_back({"port",
                     (port + " of master ").append(host) +
                         " cannot be reached from here: " + results[i].error().text,
                     "see that its agent runs, and open " + port +
                         "; INSTALLING.md has rules for nftables, ufw and firewalld"});
  }
  if (results.back()) compare_clocks(addresses.back(), found);
}

void examine_files(const Config& config, std::vector<Finding>& found) {
  std::error_code error;
  if (std::filesystem::exists(config.data_dir, error)) {
    if (const std::string trouble = workloads::directory_trouble(config.data_dir, false);
        !trouble.empty())
      found.push_back(
          {"disk", "this node: " + trouble, "free some space, or run `muster doctor` as root"});
  }
  if (!config.secured()) return;
  const std::string path = config.identity.dir + "/node.pem";
  std::string pem;
  const auto facts = read_file(path, identity::kPemBytesMax, pem)
                         ? identity::read_certificate(pem)
                         : fail(Code::NotFound, "it cannot be read");
  const std::string join = "join this node again: `muster help join`";
  if (!facts)
    return found.push_back({"certificate", path + ": " + facts.error().text,
                            "run `muster doctor` as root, or " + join});
  if (facts->ends < wall_now())
    found.push_back({"certificate", "this node's certificate expired at " + rfc3339(facts->ends),
                     config.is_master()
                         ? "start its agent: a master renews its own certificate"
                         : identity::readmission_text(config.node.name, NodeRole::Agent)});
  if (facts->begins > wall_now())
    found.push_back({"clock",
                     "this node's certificate is valid from " + rfc3339(facts->begins) + " only",
                     "set this machine's clock"});
}

}  // namespace

std::vector<Finding> examine_this_node(const std::string& config_file, const std::string& master) {
  std::vector<Finding> found;
  ListenConfig ports;
  ports.address.clear();
  if (!master.empty()) {
    const auto address = parse_address(master, ports.http_port);
    if (!address) return {{"node", address.error().text, "write HOST or HOST:PORT"}};
    ports.http_port = address->port;
    examine_master(ports, address->host, found);
  }
  std::error_code error;
  if (!std::filesystem::exists(config_file, error) && !error) {
    if (master.empty())
      found.push_back(
          {"node", "this machine has no " + config_file,
           "run `muster init` or `muster join`; `muster doctor MASTER` tests the connection"});
    return found;
  }
  ConfigContext context;
  context.offline = true;
  const Result<Config> config = load_config(config_file, context);
  if (!config) {
    found.push_back({"node", config.error().text.substr(0, config.error().text.find('\n')),
                     "correct the file, or run `muster doctor` as root"});
    return found;
  }
  examine_files(*config, found);
  ports = config->listen;
  for (const auto& one : config->masters) {
    ports.rpc_port = one.rpc.port;
    if (one.name != config->node.name && master.empty()) examine_master(ports, one.rpc.host, found);
  }
  return found;
}

}  // namespace muster::agent
