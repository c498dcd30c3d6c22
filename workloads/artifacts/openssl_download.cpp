#include "workloads/artifacts/openssl_download.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <memory>
#include <system_error>

#include <openssl/evp.h>

#include "base/io/curl_proxy.h"
#include "base/io/posix_file.h"
#include "base/text.h"
#include "workloads/spec/artifact_validation.h"

namespace muster::workloads {
namespace {

constexpr Duration kDownloadMax = std::chrono::hours(2);
constexpr std::chrono::seconds kSilenceMax{30};

class Sha256 {
 public:
  Sha256() { CHECK(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1); }
  void add(std::string_view bytes) {
    CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
  }
  std::string finish() {
    std::array<unsigned char, 32> digest{};
    CHECK(EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr) == 1);
    return to_hex(digest);
  }

 private:
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context_{EVP_MD_CTX_new(),
                                                                   EVP_MD_CTX_free};
};

Result<HttpRequest> request_for(const Artifact& artifact, const DownloadSecrets& secrets) {
  HttpRequest request;
  request.url = artifact.url;
  request.timeout = kDownloadMax;
  request.follow_all_redirects = true;
  request.limits_window = true;
  request.headers.assign(artifact.headers.begin(), artifact.headers.end());
  for (const auto& [header, name] : artifact.secret_headers) {
    const auto secret = secrets.find(name);
    if (secret == secrets.end()) return fail(Code::Exhausted, "it waits for secret " + name);
    const std::string& value = secret->second;  // a secret read from a file ends with a newline
    request.headers.emplace_back(header, trim_end(value, "\r\n"));
  }
  return request;
}

Status write_failure() {
  return fail(Code::Exhausted, "it cannot be written: " + std::generic_category().message(errno));
}

}  // namespace

std::string cache_key_of(const Artifacts& artifacts) {
  Sha256 digest;
  for (const Artifact& one : artifacts)
    digest.add(one.sha256 + "/" + (one.unpack ? "" : stored_name_of(one)) + "/");
  return digest.finish().substr(0, 32);
}

std::string source_key_of(const Artifact& artifact) {
  Sha256 digest;
  digest.add(artifact.sha256 + " " + artifact.url);
  return digest.finish();
}

std::string shown_url(const Artifact& artifact) {
  return artifact.url.substr(0, artifact.url.find_first_of("?#"));
}

Status download(const Artifact& artifact, const DownloadSecrets& secrets, int file,
                const ReserveBytes& reserve, const std::atomic<bool>& cancelled) {
  Result<HttpRequest> request = request_for(artifact, secrets);
  if (!request) return tl::unexpected(request.error());
  Sha256 digest;
  Status status;
  auto received_at = std::chrono::steady_clock::now();
  request->on_body = [&](std::string_view bytes) {
    digest.add(bytes);
    status = reserve(bytes.size());
    if (status && !write_all(file, bytes)) status = write_failure();
    received_at = std::chrono::steady_clock::now();
    return status.has_value();
  };
  request->goes_on = [&] {
    if (std::chrono::steady_clock::now() - received_at > kSilenceMax)
      status = fail(Code::Exhausted, "the server has sent nothing for 30 s");
    return status && !cancelled;
  };
  const HttpOutcome outcome = run_with_environment_proxy(std::move(*request));
  if (!status) return status;
  if (!outcome.reached) return fail(Code::Exhausted, outcome.error);
  if (outcome.status == 407)  // a fault of this node, and not of the artifact
    return fail(Code::Exhausted, "the proxy requires a valid user and password (status 407)");
  if (outcome.status >= 300) {
    const bool is_transient =
        outcome.status >= 500 || outcome.status == 429 || outcome.status == 408;
    return fail(is_transient ? Code::Exhausted : Code::NotFound,
                "the server answers with status " + std::to_string(outcome.status));
  }
  if (const std::string found = digest.finish(); found != artifact.sha256)
    return fail(Code::InvalidArgument, "wrong checksum: its sha256 is " + found);
  return {};
}

}  // namespace muster::workloads
