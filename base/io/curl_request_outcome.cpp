// Records libcurl's information about a response.
#include <algorithm>
#include <utility>

#include "base/io/curl_request.h"

namespace muster {

void CurlRequest::note_status() {
  outcome_.status = status();
  curl_off_t wait = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_RETRY_AFTER, &wait);
  if (wait > 0) {
    outcome_.retry_after =
        std::chrono::seconds(std::min<curl_off_t>(wait, curl_off_t{30} * 24 * 3600));
  }
  long version = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_HTTP_VERSION, &version);
  outcome_.http_version = version == CURL_HTTP_VERSION_1_0   ? 10
                          : version == CURL_HTTP_VERSION_1_1 ? 11
                          : version == CURL_HTTP_VERSION_2_0 ? 20
                                                             : 0;
  if (request_.keep_header.empty()) return;
  curl_header* kept = nullptr;
  const CURLHcode found = curl_easy_header(easy_.get(), request_.keep_header.c_str(), 0,
                                           CURLH_HEADER | CURLH_TRAILER, -1, &kept);
  if (found == CURLHE_OK) outcome_.header = kept->value;
}

// Collects the headers here, because reading libcurl's own header list takes quadratic time.
void CurlRequest::note_header(std::string_view line) {
  const auto stripped = [](std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    return std::string(text.substr(0, text.find_last_not_of(" \t\r\n") + 1));
  };
  auto& headers = outcome_.headers;
  const std::size_t colon = line.find(':');
  if (line.starts_with("HTTP/")) {
    headers.clear();
  } else if ((line.starts_with(' ') || line.starts_with('\t')) && !headers.empty()) {
    headers.back().second += " " + stripped(line);  // a folded line
  } else if (colon != line.npos) {
    headers.emplace_back(line.substr(0, colon), stripped(line.substr(colon + 1)));
  }
}

// Must be called while the connection is open. If redirects lead to several chains, the chain that
// expires first is kept.
void CurlRequest::note_certificates() {
  const curl_tlssessioninfo* session = nullptr;
  if (curl_easy_getinfo(easy_.get(), CURLINFO_TLS_SSL_PTR, &session) != CURLE_OK ||
      session->backend != CURLSSLBACKEND_OPENSSL || session->internals == nullptr) {
    return;
  }
  const ServerChain chain = chain_of(static_cast<const ssl_st*>(session->internals));
  if (outcome_.chain.ends() == WallTime{} || chain.ends() < outcome_.chain.ends())
    outcome_.chain = chain;
  outcome_.chain.tls_version = chain.tls_version;
}

void CurlRequest::note_times() {
  Duration before{0};
  const auto add = [&](Duration& phase, CURLINFO until) {
    curl_off_t us = 0;  // 0 if the transfer did not reach this phase
    curl_easy_getinfo(easy_.get(), until, &us);
    const Duration reached = std::max<Duration>(before, std::chrono::microseconds(us));
    phase += reached - std::exchange(before, reached);
  };
  HttpTimes& times = outcome_.times;
  add(times.resolve, CURLINFO_NAMELOOKUP_TIME_T);
  add(times.connect, CURLINFO_CONNECT_TIME_T);
  add(times.tls, CURLINFO_APPCONNECT_TIME_T);
  add(times.processing, CURLINFO_STARTTRANSFER_TIME_T);
  add(times.transfer, CURLINFO_TOTAL_TIME_T);
}

}  // namespace muster
