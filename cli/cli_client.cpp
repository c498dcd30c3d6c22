#include "cli/cli_client.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "api/query.h"
#include "api/response.h"
#include "api/routes.h"
#include "base/io/curl_transfers.h"

namespace muster::agent {
namespace {

constexpr Duration kFollowing = std::chrono::hours(24);
constexpr Duration kPatience = std::chrono::seconds(5);

// How a request went out, for those who must change that.
struct Asked {
  explicit Asked(const HttpRequest& request)
      : tls(request.url.starts_with("https://")),
        proved(!request.certificate_file.empty() ||
               std::any_of(request.headers.begin(), request.headers.end(),
                           [](const auto& header) { return header.first == "Authorization"; })),
        ca_file(request.ca_file) {}
  bool tls;
  bool proved;          // a certificate or a token was shown
  std::string ca_file;  // of the cluster's authorities; empty: none
};

Error no_agent(const Target& target, const Asked& asked, const HttpOutcome& outcome) {
  const std::string& why = outcome.error;
  if (asked.tls && asked.ca_file.empty() && why.find("certificate") != std::string::npos) {
    return {Code::PermissionDenied,
            "the server at " + target.address +
                " cannot be verified without the cluster's CAs: give --ca FILE (" + why + ")"};
  }
  if (outcome.unproved && why.find("subject name") != std::string::npos) {  // curl's words
    return {Code::PermissionDenied,
            "the certificate of the server at " + target.address +
                " does not have this name or address: use the address that `muster nodes` shows "
                "for it, or a name that was given to `init` or `join` with --dns-name (" +
                why + ")"};
  }
  if (outcome.unproved) {
    return {Code::PermissionDenied,
            "the server at " + target.address + " is not signed by a CA in " + asked.ca_file +
                ": copy ca.pem from a node again if `muster ca rotate` changed it (" + why + ")"};
  }
  // OpenSSL's words for an answer that is no record of TLS.
  if (asked.tls && why.find("wrong version number") != std::string::npos) {
    return {Code::Unavailable, "the server at " + target.address +
                                   " does not speak TLS: an insecure agent is asked without --ca, "
                                   "MUSTER_CA or https:// (" +
                                   why + ")"};
  }
  if (!target.address_given && !target.unread.empty()) {
    return {Code::Unavailable, "no agent answers at " + target.address +
                                   ", and where this machine's agent listens cannot be read: ask "
                                   "as root, or set --address (" +
                                   why + "; " + target.unread + ")"};
  }
  std::error_code ignored;
  const bool service = !target.address_given && std::filesystem::exists(target.config, ignored) &&
                       std::filesystem::exists("/run/systemd/system", ignored);
  return {Code::Unavailable, "no agent answers at " + target.address + ": is it running? " +
                                 (service ? "Look at `systemctl status muster`"
                                          : "Start one with \"muster agent --dev\"") +
                                 " or set --address (" + why + ")"};
}

// What to write on the command line instead; empty: nothing.
std::string remedy(const Target& target, const Asked& asked, const HttpOutcome& outcome) {
  const std::string next = problem_says(outcome.body, "next");
  if (outcome.status == 400 && !asked.tls && next.find("https://") != std::string::npos) {
    const bool here = !target.address_given && !target.unread.empty();
    return std::string(here ? "ask as root, or " : "") + "give --ca FILE, the cluster's ca.pem";
  }
  return outcome.status == 403 ? next : "";
}

Error refusal(const Target& target, const Asked& asked, const HttpOutcome& outcome) {
  const std::string detail = problem_says(outcome.body, "detail");
  if (detail.empty()) {
    return {code_of_status(outcome.status), "the agent at " + target.address + " answers HTTP " +
                                                std::to_string(outcome.status) + ": is it muster?"};
  }
  if (outcome.status == 401 && (!asked.proved || !target.own_node.empty())) {
    return {Code::PermissionDenied, "the agent at " + target.address +
                                        " requires authentication: give a token with --token-file "
                                        "FILE or MUSTER_TOKEN_FILE, or a "
                                        "certificate with --certificate FILE"};
  }
  const std::string instead = remedy(target, asked, outcome);
  return {code_of_status(outcome.status), detail + (instead.empty() ? "" : ": " + instead)};
}

// 503 says that nothing was done, and Retry-After that it soon can be: an agent that has just
// started knows nobody's token until it hears a coordinator.
HttpOutcome run_when_ready(const HttpRequest& request, Duration patience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  while (true) {
    HttpOutcome outcome = run(request);
    if (outcome.status != 503 || !outcome.retry_after ||
        std::chrono::steady_clock::now() + *outcome.retry_after > end) {
      return outcome;
    }
    std::this_thread::sleep_for(*outcome.retry_after);
  }
}

Result<std::string> answer_to(const Target& target, const HttpRequest& request, Duration patience) {
  const Asked asked(request);
  HttpOutcome outcome = run_when_ready(request, patience);
  // The admin.token in the node's identity directory may have been revoked.
  const bool was_refused = outcome.status == 401 || outcome.status == 429;
  if (const auto master = was_refused && asked.tls && request.certificate_file.empty()
                              ? as_this_master(target)
                              : std::nullopt) {
    HttpRequest again = request;
    std::erase_if(again.headers, [](const auto& one) { return one.first == "Authorization"; });
    again.certificate_file = master->certificate;
    again.key_file = master->key;
    return answer_to(*master, again, patience);
  }
  if (!outcome.reached) {
    // TLS says so of the certificate that was shown: an "alert certificate revoked", or "expired".
    if (!target.certificate.empty() && outcome.error.find("alert") != std::string::npos) {
      return fail(Code::PermissionDenied, "the agent at " + target.address +
                                              " does not take the certificate in " +
                                              target.certificate + ": " + outcome.error);
    }
    return tl::unexpected<Error>(no_agent(target, asked, outcome));
  }
  if (outcome.truncated) {
    return fail(Code::Exhausted, "the answer of " + target.address + " is too large to be read");
  }
  if (outcome.status >= 200 && outcome.status < 300) return std::move(outcome.body);
  return tl::unexpected<Error>(refusal(target, asked, outcome));
}

// The same read from the agent's own copy; empty: it has no such read.
std::string stale_path(const std::string& path) {
  const std::size_t mark = path.find('?');
  const RouteMatch match = find_route("GET", std::string_view(path).substr(0, mark));
  const bool takes = match.route != nullptr && match.route->query.starts_with("stale");
  if (!takes) return "";
  return path + (mark == std::string::npos ? "?stale" : "&stale");
}

}  // namespace

Result<std::string> AgentClient::get_agreed(const std::string& path) const {
  return ask("GET", path, "", {});
}

Result<std::string> AgentClient::get(const std::string& path) const {
  auto answer = get_agreed(path);
  const bool nobody =
      !answer && (answer.error().code == Code::Unavailable || answer.error().code == Code::Unknown);
  const std::string other = nobody ? stale_path(path) : "";
  if (other.empty()) return answer;
  const auto request = request_to(target_, "GET", other);
  if (!request) return answer;
  auto stale = answer_to(target_, *request, Duration::zero());  // ask() has waited
  return stale ? stale : answer;
}

Result<std::string> AgentClient::post(const std::string& path, std::string body) const {
  return ask("POST", path, std::move(body), {});
}

Result<std::string> AgentClient::put(const std::string& path, std::string body,
                                     Headers headers) const {
  return ask("PUT", path, std::move(body), std::move(headers));
}

Result<std::string> AgentClient::remove(const std::string& path, Headers headers) const {
  return ask("DELETE", path, "", std::move(headers));
}

Result<std::string> AgentClient::ask(const char* method, const std::string& path, std::string body,
                                     Headers headers) const {
  auto request = request_to(target_, method, path);
  if (!request) return tl::unexpected<Error>(request.error());
  // A file may have a thousand workloads, and each waits for the masters' disks.
  request->timeout += std::chrono::seconds(std::min<std::size_t>(body.size() / 512, 120));
  request->body = std::move(body);
  for (auto& header : headers) request->headers.push_back(std::move(header));
  if (!request->body.empty()) request->headers.emplace_back("Content-Type", "application/yaml");
  return ask(*request);
}

Result<std::string> AgentClient::download(const std::string& path, std::size_t bytes_max,
                                          Duration patience) const {
  auto request = request_to(target_, "GET", path);
  if (!request) return tl::unexpected<Error>(request.error());
  request->timeout = patience;
  request->body_bytes_max = bytes_max;
  return ask(*request);
}

Result<std::string> AgentClient::ask(const HttpRequest& request) const {
  return answer_to(target_, request, kPatience);
}

Status AgentClient::follow(const std::string& path,
                           std::function<bool(std::string_view)> take) const {
  auto request = request_to(target_, "GET", path);
  if (!request) return tl::unexpected<Error>(request.error());
  request->timeout = kFollowing;
  bool enough = false;
  request->on_body = [&](std::string_view bytes) {
    enough = !take(bytes);
    return !enough;
  };
  const Asked asked(*request);
  const HttpOutcome outcome = run(std::move(*request));
  if (enough) return {};
  if (outcome.status >= 300) return tl::unexpected<Error>(refusal(target_, asked, outcome));
  if (!outcome.reached) return tl::unexpected<Error>(no_agent(target_, asked, outcome));
  return {};
}

Exit exit_of(Code code) {
  switch (code) {
    case Code::NotFound: return Exit::NotFound;
    case Code::Unavailable:
    case Code::Unknown:
    case Code::Timeout: return Exit::Unavailable;
    default: return Exit::Failed;
  }
}

}  // namespace muster::agent
