#include "cli/cli_target.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "agent/config/yaml_config.h"
#include "base/hosts.h"
#include "base/ids.h"
#include "base/io/posix_file.h"
#include "identity/openssl_certificate.h"

namespace muster::agent {
namespace {

constexpr Duration kAgentRequestTimeout =
    std::chrono::seconds(10);  // the agent's own limits are shorter
constexpr Duration kAgentConnectTimeout = std::chrono::seconds(1);
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 20;
constexpr std::size_t kTokenBytesMax = 4096;
// prefix of current and future tokens (identity/token.h)
constexpr const char* kTokenBegin = "MUSTER-";

bool is_file(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error);
}

// Checks a file before libcurl uses it, because libcurl would report an unreadable file as a failed
// connection.
Status check_readable(const std::string& path, const char* option) {
  if (!is_file(path)) {
    return fail(Code::PermissionDenied, std::string(option) + ": there is no file " + path);
  }
  if (std::ifstream(path).good()) return {};
  return fail(Code::PermissionDenied,
              std::string(option) + ": you may not read " + path + ": it is another user's");
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): never set
  return value == nullptr ? "" : value;
}

std::string ca_of(const Target& target) {
  if (target.plain) return "";
  if (!target.ca.empty()) return target.ca;
  std::string usual = target.identity_dir + "/ca.pem";
  return is_file(usual) ? usual : "";
}

Result<std::string> token_in(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string token(kTokenBytesMax, '\0');
  file.read(token.data(), static_cast<std::streamsize>(token.size()));
  token.resize(static_cast<std::size_t>(std::max<std::streamsize>(0, file.gcount())));
  while (!token.empty() && (token.back() == '\n' || token.back() == '\r')) token.pop_back();
  if (token.empty()) {
    return fail(Code::PermissionDenied,
                "no token can be read from " + path + ": give another --token-file");
  }
  return token;
}

// Finds the token, or returns an empty string if there is none. A token is never a command-line
// argument, because other users could see it there.
Result<std::string> token_of(const Target& target) {
  if (!target.token_file.empty()) return token_in(target.token_file);
  if (target.plain) return std::string();
  if (const std::string file = variable("MUSTER_TOKEN_FILE"); !file.empty()) return token_in(file);
  // In a workload, this variable holds the fencing token, so the prefix is tested.
  if (std::string token = variable("MUSTER_TOKEN"); token.starts_with(kTokenBegin)) return token;
  const std::string usual = target.identity_dir + "/admin.token";
  return is_file(usual) ? token_in(usual) : std::string();
}

// Whether traffic to `address` stays on this machine.
bool is_loopback_address(const std::string& address) {
  const auto parsed = parse_address(address);
  return parsed && is_loopback(parsed->host);
}

bool listens(const std::string& address) {
  HttpRequest probe;
  probe.url = "http://" + address;
  probe.connect_only = true;
  probe.timeout = kAgentConnectTimeout;
  return run(std::move(probe)).reached;
}

// Returns the address at which the agent with this configuration is reached from its own machine.
std::string address_here(const Config& config) {
  std::string host = local_connect_host(config.listen.address);
  // After a change of address, the certificate is valid only for loopback until it is renewed.
  std::string pem;
  if (config.secured() && !is_loopback(host) &&
      read_file(config.identity.dir + "/node.pem", identity::kPemBytesMax, pem) &&
      identity::lacks_address(pem, host))
    host = "127.0.0.1";
  return Address{host, config.listen.http_port}.text();
}

Target with_node_certificate(Target target) {
  target.certificate = target.identity_dir + "/node.pem";
  target.key = target.identity_dir + "/node.key";
  return target;
}

// The name in this node's certificate. Empty if the user has given a credential, if the node's key
// is unreadable, or if the node has another role.
std::string own_node_name(const Target& target, NodeRole wanted) {
  const bool has_credential = !target.token_file.empty() || !target.certificate.empty() ||
                              !variable("MUSTER_TOKEN_FILE").empty() ||
                              variable("MUSTER_TOKEN").starts_with(kTokenBegin);
  if (has_credential || target.plain) return "";
  const Target node = with_node_certificate(target);
  std::string pem;
  if (!std::ifstream(node.key).good() || !read_file(node.certificate, identity::kPemBytesMax, pem))
    return "";
  const auto own = identity::read_certificate(pem);
  if (!own || !own->name) return "";
  const auto* role = std::get_if<NodeRole>(&own->name->role);
  return role != nullptr && *role == wanted ? own->name->name : "";
}

// An agent that has heard no coordinator since its start can check no credentials. That usually
// ends within seconds, but lasts while there is no quorum.
bool cannot_authenticate(const Target& target) {
  constexpr int kAttemptsMax = 4;
  auto request = request_to(target, "GET", "/v1/self");
  if (!request) return false;
  request->timeout = kAgentConnectTimeout;
  for (int attempt = 1; run(*request).status == 503; ++attempt) {
    if (attempt == kAttemptsMax) return true;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return false;
}

}  // namespace

void apply_local_config(Target& target) {
  std::error_code error;
  if (!std::filesystem::exists(target.config, error)) {
    if (error)
      target.unread = target.config + ": " + error.message();  // most users cannot read /etc/muster
    return;
  }
  ConfigContext context;
  context.offline = true;
  const auto config = load_config(target.config, context);
  if (!config) {
    target.unread = config.error().text.substr(0, config.error().text.find('\n'));
    return;
  }
  // A secured configuration counts only if its identity exists, because otherwise its agent cannot
  // start.
  const bool secured = config->secured() && is_file(config->identity.dir + "/ca.pem");
  if (secured) target.identity_dir = config->identity.dir;
  if (target.address_given) return;
  const std::string here = address_here(*config);
  if (here == target.address) return;
  // `muster agent --dev` may be running while the configured agent is not.
  if (secured || listens(here) || !listens(target.address)) target.address = here;
}

Status resolve(Target& target) {
  std::string& address = target.address;
  target.plain = address.starts_with("http://");
  target.https = address.starts_with("https://");
  if (target.plain) address.erase(0, 7);
  if (target.https) address.erase(0, 8);
  if (address.ends_with('/')) address.pop_back();
  const auto parsed = parse_address(address, ListenConfig().http_port);
  if (!parsed) return fail(Code::InvalidArgument, "--address: " + parsed.error().text);
  address = parsed->text();
  apply_local_config(target);
  return {};
}

std::optional<Target> as_this_master(const Target& target) {
  if (own_node_name(target, NodeRole::Master).empty()) return std::nullopt;
  return with_node_certificate(target);
}

Target for_own_agent(const Target& target) {
  Target own = with_node_certificate(target);
  own.own_node = own_node_name(target, NodeRole::Master);
  if (!own.own_node.empty()) return cannot_authenticate(own) ? own : target;
  own.own_node = own_node_name(target, NodeRole::Agent);
  return own.own_node.empty() || is_file(target.identity_dir + "/admin.token") ? target : own;
}

Result<HttpRequest> request_to(const Target& target, const char* method, const std::string& path) {
  HttpRequest request;
  const std::string ca = ca_of(target);
  const bool certified = !target.certificate.empty() && target.token_file.empty() && !target.plain;
  const bool tls = target.https || !ca.empty() || certified;
  request.method = method;
  request.url = (tls ? "https://" : "http://") + target.address + path;
  request.timeout = kAgentRequestTimeout;
  request.body_bytes_max = kAnswerBytesMax;
  // Every node has a certificate from the cluster's CA, so the CA alone does not identify the
  // agent. The agent's certificate must also match this address.
  request.ca_file = ca;
  if (!ca.empty()) {
    if (Status read = check_readable(ca, "--ca"); !read) return tl::unexpected<Error>(read.error());
  }
  if (certified) {
    for (const auto& [file, option] :
         {std::pair(target.certificate, "--certificate"), std::pair(target.key, "--key")}) {
      if (file.empty()) continue;
      if (Status read = check_readable(file, option); !read) {
        return tl::unexpected<Error>(read.error());
      }
    }
    request.certificate_file = target.certificate;
    request.key_file = target.key;
    return request;
  }
  auto token = token_of(target);
  if (!token) return tl::unexpected<Error>(token.error());
  if (const auto master = token->empty() && tls ? as_this_master(target) : std::nullopt)
    return request_to(*master, method, path);
  if (!token->empty() && !tls && !is_loopback_address(target.address)) {
    return fail(Code::PermissionDenied,
                "a token is not sent to " + target.address +
                    " in clear: write https:// before the address, and give --ca");
  }
  if (!token->empty()) request.headers.emplace_back("Authorization", "Bearer " + *token);
  return request;
}

}  // namespace muster::agent
