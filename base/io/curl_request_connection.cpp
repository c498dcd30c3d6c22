// Sets up the connection of a CurlRequest: the proxy, TLS and the receive window.
#include <chrono>

#include "base/io/curl_request.h"
#include "base/io/posix_file.h"
#include "base/io/posix_socket.h"
#include "base/problem.h"

namespace muster {

long curl_tls_versions(int least, int most) {
  constexpr int kMaxShift = 16;  // converts a version to CURL_SSLVERSION_MAX_*
  const auto number = [](int version) {
    return version == 0 ? 0L : static_cast<long>(CURL_SSLVERSION_TLSv1_0) + (version - 10);
  };
  return number(least) | (number(most) << kMaxShift);
}

int CurlRequest::close_socket(void* self, curl_socket_t socket) {
  auto& request = *static_cast<CurlRequest*>(self);
  std::erase(request.sockets_, socket);
  request.window_.reset();  // a redirect uses a different network path
  const Descriptor closes(socket);
  return 0;
}

void CurlRequest::limit_window(std::size_t received) {
  if (sockets_.empty()) return;
  const Instant now(std::chrono::steady_clock::now().time_since_epoch());
  if (!window_) window_.emplace(round_trip_of(sockets_.front()), now);
  limit_receive_window(sockets_.front(), window_->on_received(received, now));
}

void CurlRequest::set_proxy() {
  if (choose_proxy_) choose_proxy_(request_);
  set(CURLOPT_PROXY, request_.proxy.c_str());
  if (request_.proxy.empty()) return;
  set(CURLOPT_NOPROXY, request_.no_proxy.c_str());
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  if (const std::string file = ca_file_or_default(request_.ca_file);
      !file.empty() && request_.proxy.starts_with("https:")) {
    set(CURLOPT_PROXY_CAINFO, file.c_str());
  }
  proxy_headers_.reset();
  for (const auto& [name, value] : request_.proxy_headers) {
    const std::string line = std::string(name).append(": ").append(value);
    curl_slist* longer =
        one_line_text(line) ? curl_slist_append(proxy_headers_.get(), line.c_str()) : nullptr;
    if (longer == nullptr) {
      refused_ = CURLE_BAD_FUNCTION_ARGUMENT;
      return;
    }
    (void)proxy_headers_.release();  // `longer` is the same list, or its first node
    proxy_headers_.reset(longer);
  }
  set(CURLOPT_PROXYHEADER, proxy_headers_.get());
}

CURLcode CurlRequest::on_tls_context(CURL* /*easy*/, void* context, void* self) {
  static_cast<CurlRequest*>(self)->request_.configure_tls(static_cast<ssl_ctx_st*>(context));
  return CURLE_OK;
}

void CurlRequest::set_tls() {
  if (request_.configure_tls) {
    set(CURLOPT_SSL_CTX_FUNCTION, &CurlRequest::on_tls_context);
    set(CURLOPT_SSL_CTX_DATA, this);
  }
  if (request_.tls_min != 0 || request_.tls_max != 0)
    set(CURLOPT_SSLVERSION, curl_tls_versions(request_.tls_min, request_.tls_max));
  set(CURLOPT_SSL_VERIFYPEER, request_.verify_tls ? 1L : 0L);
  set(CURLOPT_SSL_VERIFYHOST, request_.verify_tls ? 2L : 0L);
  if (const std::string file = ca_file_or_default(request_.ca_file); !file.empty()) {
    set(CURLOPT_CAINFO, file.c_str());
    // otherwise the machine's CAs would be trusted too
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (!request_.certificate_file.empty()) {
    set(CURLOPT_SSLCERT, request_.certificate_file.c_str());
    const std::string& key = request_.key_file;
    set(CURLOPT_SSLKEY, key.empty() ? request_.certificate_file.c_str() : key.c_str());
  }
  if (std::string& pem = request_.certificate_pem; !pem.empty()) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    set(CURLOPT_SSLCERT_BLOB, &blob);
    set(CURLOPT_SSLKEY_BLOB, &blob);
    set(CURLOPT_KEYPASSWD, "");  // otherwise OpenSSL would prompt on the terminal
  }
  if (request_.keep_certificate) {
    set(CURLOPT_SSL_SESSIONID_CACHE, 0L);  // a resumed session has no certificate
    // libcurl caches the CA file in memory only if no CA directory is set. Reading the file takes
    // 30 ms or more.
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    set(CURLOPT_CA_CACHE_TIMEOUT, static_cast<long>(ca_cache_lifetime(request_.ca_file).count()));
  }
}

}  // namespace muster
