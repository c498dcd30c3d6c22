#include "health/probes/curl_prober.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "base/hosts.h"
#include "base/ids.h"
#include "base/problem.h"
#include "base/version.h"
#include "health/probes/protobuf_health_check.h"

namespace muster::health {
namespace {

constexpr std::size_t kBodyBytesMax = std::size_t{10} << 10;  // the body of an answer is not used

std::string target_of(const ProbeSpec& spec) {
  return Address{plain_host(spec.host), spec.port}.text();
}

std::string url_of(const ProbeSpec& spec) {
  const std::string at = target_of(spec);
  if (spec.kind == ProbeKind::Tcp) return "http://" + at;  // the scheme is never spoken
  if (spec.kind == ProbeKind::Grpc) return "http://" + at + std::string(kHealthCheckPath);
  return spec.scheme + "://" + at + (spec.path.starts_with('/') ? "" : "/") + spec.path;
}

// `name`: in small letters.
bool has_header(const ProbeSpec& spec, std::string_view name) {
  return std::any_of(spec.headers.begin(), spec.headers.end(), [&](const auto& header) {
    return std::equal(header.first.begin(), header.first.end(), name.begin(), name.end(),
                      [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + 32 : a) == b; });
  });
}

// Of google.rpc.Code those that a server gives that was asked how it is.
std::string grpc_error(const std::string& code, const std::string& service) {
  if (code.empty()) return "its answer is not gRPC";
  if (code == "5") return "it knows no service " + in_quotes(service);
  if (code == "12") return "it does not offer grpc.health.v1.Health";
  return "gRPC status " + code.substr(0, 16);
}

std::pair<CheckResult, std::string> judge_grpc(const ProbeSpec& spec, const HttpOutcome& outcome) {
  const std::string what = "grpc " + target_of(spec) + ": ";
  if (outcome.unasked) return {CheckResult::NotMade, what + outcome.error};
  if (!outcome.reached) return {CheckResult::Failed, what + outcome.error};
  if (outcome.status != 200) {
    return {CheckResult::Failed, what + "HTTP status " + std::to_string(outcome.status)};
  }
  if (outcome.header != "0") {
    return {CheckResult::Failed, what + grpc_error(outcome.header, spec.service)};
  }
  const Status serving = check_serving(outcome.body);
  if (!serving) return {CheckResult::Failed, what + serving.error().text};
  return {CheckResult::Passed, {}};
}

std::pair<CheckResult, std::string> judge(const ProbeSpec& spec, const std::string& url,
                                          const HttpOutcome& outcome) {
  if (spec.kind == ProbeKind::Grpc) return judge_grpc(spec, outcome);
  const bool tcp = spec.kind == ProbeKind::Tcp;
  const bool good = tcp || (outcome.status >= 200 && outcome.status < 400);
  if (outcome.reached && good && outcome.redirect.empty()) return {CheckResult::Passed, {}};
  const std::string what = tcp ? "tcp " + target_of(spec) + ": " : "GET " + url + ": ";
  if (outcome.unasked) return {CheckResult::NotMade, what + outcome.error};
  if (!outcome.reached) return {CheckResult::Failed, what + outcome.error};
  if (!outcome.redirect.empty()) {
    return {CheckResult::Passed, what + "warning: redirected to another host, which was not asked"};
  }
  return {CheckResult::Failed, what + "status " + std::to_string(outcome.status)};
}

void ask_grpc(const ProbeSpec& spec, HttpRequest& request) {
  request.method = "POST";
  request.http2 = true;
  request.body = health_check_request(spec.service);
  request.headers = {{"Content-Type", "application/grpc"}, {"TE", "trailers"}};
  request.keep_header = "grpc-status";
}

}  // namespace

std::uint64_t CurlProber::check(ProbeSpec spec, Done done, std::function<void(WallTime)> shown) {
  CHECK(spec.kind != ProbeKind::Exec);
  HttpRequest request;
  request.url = url_of(spec);
  request.timeout = spec.timeout;
  request.body_bytes_max = kBodyBytesMax;
  if (spec.kind == ProbeKind::Tcp) {
    request.connect_only = true;
  } else if (spec.kind == ProbeKind::Grpc) {
    ask_grpc(spec, request);
  } else {
    request.headers = spec.headers;
    if (!has_header(spec, "user-agent")) {
      request.headers.emplace_back("User-Agent", "muster-probe/" MUSTER_VERSION);
    }
    // As the kubelet says: the server need not wait for another request.
    if (!has_header(spec, "connection")) request.headers.emplace_back("Connection", "close");
    request.follow_same_host_redirects = true;
    request.verify_tls = false;  // a probe asks whether it answers, not who it is
  }
  request.keep_certificate = shown && request.url.starts_with("https:");
  std::string url = request.url;
  return transfers_.start(std::move(request),
                          [spec = std::move(spec), url = std::move(url), done = std::move(done),
                           shown = std::move(shown)](HttpOutcome outcome) {
                            if (outcome.certificate_ends != WallTime{})
                              shown(outcome.certificate_ends);
                            auto [result, text] = judge(spec, url, outcome);
                            done(result, std::move(text));
                          });
}

}  // namespace muster::health
