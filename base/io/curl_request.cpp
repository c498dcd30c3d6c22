#include "base/io/curl_request.h"

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/hosts.h"
#include "base/io/posix_route.h"
#include "base/io/posix_socket.h"
#include "base/ip_address.h"
#include "base/text.h"
#include "base/version.h"

namespace muster {
namespace {

constexpr int kRedirectsMax = 10;
constexpr std::size_t kHeaderBytesMax = std::size_t{64} << 10;

struct UrlDeleter {
  void operator()(CURLU* url) const { curl_url_cleanup(url); }
};
struct TextDeleter {
  void operator()(char* text) const { curl_free(text); }
};

// Empty when `url` cannot be parsed.
// Empty: it cannot be parsed.
std::string url_part(const char* url, CURLUPart part) {
  const std::unique_ptr<CURLU, UrlDeleter> parsed(curl_url());
  if (!parsed || curl_url_set(parsed.get(), CURLUPART_URL, url, 0) != CURLUE_OK) return {};
  char* raw = nullptr;
  if (curl_url_get(parsed.get(), part, &raw, CURLU_DEFAULT_PORT) != CURLUE_OK) return {};
  return std::unique_ptr<char, TextDeleter>(raw).get();
}

std::string host_of(const char* url) {
  return normalized_host(lower_case(url_part(url, CURLUPART_HOST)));
}

// A query may hold a token, too.
std::string without_credentials(const std::string& url) {
  const std::string host = url_part(url.c_str(), CURLUPART_HOST);
  if (host.empty()) return "a URL that is not valid";
  const std::string scheme = url_part(url.c_str(), CURLUPART_SCHEME);
  const std::string port = url_part(url.c_str(), CURLUPART_PORT);
  const std::string path = url_part(url.c_str(), CURLUPART_PATH);
  return scheme + "://" + host + (port == (scheme == "https" ? "443" : "80") ? "" : ":" + port) +
         path.substr(0, path.find(';'));
}

// Where `reference` leads from `base`: RFC 3986, 5. As it is, when it cannot be parsed.
std::string resolved(const std::string& base, const char* reference) {
  constexpr unsigned kLenient = CURLU_NON_SUPPORT_SCHEME | CURLU_ALLOW_SPACE | CURLU_URLENCODE;
  const std::unique_ptr<CURLU, UrlDeleter> url(curl_url());
  char* raw = nullptr;
  if (!url || curl_url_set(url.get(), CURLUPART_URL, base.c_str(), 0) != CURLUE_OK ||
      curl_url_set(url.get(), CURLUPART_URL, reference, kLenient) != CURLUE_OK ||
      curl_url_get(url.get(), CURLUPART_URL, &raw, 0) != CURLUE_OK) {
    return reference;
  }
  const std::unique_ptr<char, TextDeleter> text(raw);
  return text.get();
}

// A line break or a NUL in one field would smuggle another field into the request.
bool one_line(std::string_view text) {
  return text.find_first_of(std::string_view("\r\n\0", 3)) == std::string_view::npos;
}

long to_ms(Duration d) {
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
  return static_cast<long>(std::clamp<decltype(ms)>(ms, 1, 24L * 3600 * 1000));
}

}  // namespace

void initialise_curl() {
  static std::once_flag once;
  std::call_once(once, [] { CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK); });
}

CurlRequest::CurlRequest(std::uint64_t id, HttpRequest request, ChooseProxy choose_proxy)
    : id_(id),
      request_(std::move(request)),
      choose_proxy_(std::move(choose_proxy)),
      given_(request_.timeout),
      easy_(curl_easy_init()) {}

void CurlRequest::refuse(std::string why) {
  outcome_.unasked = true;
  fail(std::move(why));
}

bool CurlRequest::prepare() {
  if (!easy_) {
    refuse("out of memory");
    return false;
  }
  if (!one_line(request_.url) || !one_line(request_.method)) {
    refuse("the URL or the method holds a line break");
    return false;
  }
  set(CURLOPT_URL, request_.url.c_str());
  if (!request_.unix_socket.empty()) {
    set(CURLOPT_UNIX_SOCKET_PATH, request_.unix_socket.c_str());
  }
  set(CURLOPT_PATH_AS_IS, 1L);  // a key may be called a/../b
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set_proxy();
  set(CURLOPT_NETRC, static_cast<long>(CURL_NETRC_IGNORED));
  set(CURLOPT_NOSIGNAL, 1L);
  // Names are looked up on threads of libcurl's, which getaddrinfo may hold for minutes. Without
  // this a request that is over, and with it all others, would wait for its thread.
  set(CURLOPT_QUICK_EXIT, 1L);
  set(CURLOPT_NOPROGRESS, request_.goes_on ? 0L : 1L);
  set(CURLOPT_XFERINFOFUNCTION, &CurlRequest::on_progress);
  set(CURLOPT_XFERINFODATA, this);
  set(CURLOPT_FOLLOWLOCATION, 0L);
  set(CURLOPT_HTTP_VERSION, static_cast<long>(request_.http2 ? CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE
                                              : request_.offers_http2 ? CURL_HTTP_VERSION_2TLS
                                                                      : CURL_HTTP_VERSION_1_1));
  // A connection of its own each time: a probe must see that the service accepts, and an idle
  // connection that the peer has closed meanwhile would look like a failure of the peer.
  set(CURLOPT_FRESH_CONNECT, 1L);
  set(CURLOPT_FORBID_REUSE, 1L);
  set(CURLOPT_TIMEOUT_MS, to_ms(request_.timeout));
  set(CURLOPT_CONNECTTIMEOUT_MS, to_ms(std::min(request_.timeout, request_.connect_timeout)));
  set_tls();
  if (!request_.cache_lookups) set(CURLOPT_DNS_CACHE_TIMEOUT, 0L);
  if (request_.ip_version != 0)
    set(CURLOPT_IPRESOLVE,
        static_cast<long>(request_.ip_version == 4 ? CURL_IPRESOLVE_V4 : CURL_IPRESOLVE_V6));
  if (!request_.source_address.empty())
    set(CURLOPT_INTERFACE, ("host!" + request_.source_address).c_str());  // libcurl copies it
  if (!request_.connect_to.empty()) {
    connect_to_.reset(curl_slist_append(nullptr, request_.connect_to.c_str()));
    set(CURLOPT_CONNECT_TO, connect_to_.get());
  }
  set(CURLOPT_ERRORBUFFER, error_.data());
  set(CURLOPT_USERAGENT, "muster/" MUSTER_VERSION);
  set(CURLOPT_HEADERFUNCTION, &CurlRequest::on_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &CurlRequest::on_body);
  set(CURLOPT_WRITEDATA, this);
  set(CURLOPT_SOCKOPTFUNCTION, &CurlRequest::on_socket);
  set(CURLOPT_SOCKOPTDATA, this);
  if (request_.limits_window) {
    set(CURLOPT_CLOSESOCKETFUNCTION, &CurlRequest::close_socket);
    set(CURLOPT_CLOSESOCKETDATA, this);
  }
  set(CURLOPT_PRIVATE, this);
  // From one redirect to the next, in memory.
  if (request_.follow_all_redirects) set(CURLOPT_COOKIEFILE, "");
  if (request_.connect_only) {
    set(CURLOPT_CONNECT_ONLY, 1L);
  } else {
    set_method();
    if (!set_headers()) return false;
  }
  if (refused_ == CURLE_OK) return true;
  refuse(std::string("libcurl refused the request: ") + curl_easy_strerror(refused_));
  return false;
}

void CurlRequest::set_method() {
  if (request_.method == "GET" && request_.body.empty()) {
    set(CURLOPT_HTTPGET, 1L);
    return;
  }
  if (request_.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
    return;
  }
  if (request_.method == "POST" || !request_.body.empty()) {
    set(CURLOPT_POST, 1L);
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
    set(CURLOPT_POSTFIELDS, request_.body.data());
  }
  if (request_.method != "POST") set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
}

bool CurlRequest::set_headers() {
  // libcurl would wait up to a second for "100 Continue" before it sends a large body.
  std::vector<std::string> lines{"Expect:"};
  for (const auto& [name, value] : request_.headers) {
    if (name.empty() || !one_line(name) || !one_line(value) ||
        name.find_first_of(": \t") != std::string::npos) {
      refuse("the header \"" + name.substr(0, name.find_first_of("\r\n")) +
             "\" is not a name and a value on one line");
      return false;
    }
    // Who accepts an encoding gets the body decoded.
    if (curl_strequal(name.c_str(), "Accept-Encoding") != 0) set(CURLOPT_ACCEPT_ENCODING, "");
    // Without a value, libcurl wants a semicolon; with a colon it would drop the header.
    lines.push_back(name);
    lines.back().append(value.empty() ? ";" : ": ").append(value);
  }
  for (const std::string& line : lines) {
    curl_slist* longer = curl_slist_append(headers_.get(), line.c_str());
    if (longer == nullptr) {
      refuse("out of memory");
      return false;
    }
    (void)headers_.release();  // `longer` is the same list, or its first node
    headers_.reset(longer);
  }
  set(CURLOPT_HTTPHEADER, headers_.get());
  return true;
}

std::size_t CurlRequest::on_header(char* bytes, std::size_t size, std::size_t count, void* self) {
  auto& request = *static_cast<CurlRequest*>(self);
  const bool last = size * count <= 2 && (*bytes == '\r' || *bytes == '\n');
  if (last && request.request_.status_is_enough && request.good()) request.enough_ = true;
  request.headers_ended_ = last;
  if (request.header_bytes_ == 0 && request.request_.keep_certificate) request.note_certificates();
  if (request.request_.keep_headers) request.note_header({bytes, size * count});
  request.header_bytes_ += size * count;
  if (request.header_bytes_ <= kHeaderBytesMax) return size * count;
  request.too_many_headers_ = true;
  return 0;
}

std::size_t CurlRequest::on_body(char* bytes, std::size_t size, std::size_t count, void* self) {
  auto& request = *static_cast<CurlRequest*>(self);
  if (request.request_.limits_window) request.limit_window(size * count);
  if (request.request_.on_body && request.good()) {
    const bool more = request.request_.on_body(std::string_view(bytes, size * count));
    return more ? size * count : 0;
  }
  std::string& body = request.outcome_.body;
  const std::size_t room = request.request_.body_bytes_max - body.size();
  body.append(bytes, std::min(room, size * count));
  const HttpRequest& asked = request.request_;
  request.outcome_.body_bytes += size * count;
  if (request.outcome_.body_bytes <= asked.body_bytes_max + asked.drained_bytes_max)
    return size * count;
  request.outcome_.truncated = true;
  return 0;  // ends the request with CURLE_WRITE_ERROR
}

int CurlRequest::on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<CurlRequest*>(self)->request_.goes_on() ? 0 : 1;
}

// When libcurl gets no socket, it only says that the host cannot be reached.
int CurlRequest::on_socket(void* self, curl_socket_t made, curlsocktype /*purpose*/) {
  auto& request = *static_cast<CurlRequest*>(self);
  request.had_socket_ = true;
  const HttpRequest& asked = request.request_;
  if (asked.limits_window) request.sockets_.push_back(made);
  const bool closes = std::any_of(asked.headers.begin(), asked.headers.end(), [](const auto& one) {
    return one.first == "Connection" && one.second == "close";
  });
  if (closes && asked.unix_socket.empty() && asked.url.starts_with("http:")) {
    // It saves both sides a packet. But the answer is acknowledged 40 ms late, too: who writes it
    // in parts waits for that, unless it closes.
    delay_acknowledgements(made);
  }
  return CURL_SOCKOPT_OK;
}

bool CurlRequest::no_room(int error) const {
  if (error != EADDRNOTAVAIL) return error == ENOBUFS || error == ENOMEM;
  // No port is free. But so it is said, too, of an address of IPv6 where that is off: a name may
  // have one.
  const auto ip = parse_ip(host_of(request_.url.c_str()));
  return ip && (!ip->six || has_route_to(*ip));
}

int CurlRequest::status() const {
  long status = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
  return static_cast<int>(status);
}

bool CurlRequest::good() const { return status() >= 200 && status() < 300; }

// An answer without a length ends with its connection, and many servers close that without TLS's
// last word. Newer libcurl takes it for cut off, as RFC 9112, 9.8 advises; Go does not. Who does
// not verify the peer loses nothing by it.
bool CurlRequest::ended_by_closing(CURLcode code) const {
  if (code != CURLE_RECV_ERROR || request_.verify_tls || !headers_ended_) return false;
  curl_header* found = nullptr;
  for (const char* length : {"Content-Length", "Transfer-Encoding"}) {
    if (curl_easy_header(easy_.get(), length, 0, CURLH_HEADER, -1, &found) == CURLHE_OK)
      return false;
  }
  return std::string_view(error_.data()).find("unexpected eof") != std::string_view::npos;
}

std::optional<HttpOutcome> CurlRequest::take_early_outcome() {
  if (!std::exchange(enough_, false)) return std::nullopt;
  note_status();
  HttpOutcome early = outcome_;
  early.reached = true;
  return early;
}

bool CurlRequest::finish(CURLcode code) {
  note_times();
  outcome_.over_tls = starts_with_ignoring_case(request_.url, "https:");
  if (!request_.connect_only) note_status();
  if (code != CURLE_OK && !outcome_.truncated && !ended_by_closing(code)) {
    outcome_.body.clear();
    fail_with(code);
    return false;
  }
  outcome_.reached = true;
  // With the others, such as 300 and 304, a Location is no order to ask there: RFC 9110, 15.4.
  const int said = outcome_.status;
  const bool redirected = (said >= 301 && said <= 303) || said == 307 || said == 308;
  if (redirected && request_.stops_at && request_.stops_at(said)) return false;
  return redirected && (request_.follow_same_host_redirects || request_.follow_all_redirects) &&
         follow();
}

// The same words for the same cause, whatever it took: libcurl's own hold milliseconds.
void CurlRequest::fail_with(CURLcode code) {
  curl_off_t resolved_us = 0;
  curl_off_t connected_us = 0;
  long error = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_NAMELOOKUP_TIME_T, &resolved_us);
  curl_easy_getinfo(easy_.get(), CURLINFO_CONNECT_TIME_T, &connected_us);
  curl_easy_getinfo(easy_.get(), CURLINFO_OS_ERRNO, &error);
  // libcurl goes on to quote the URL, with its password.
  if (std::string_view(error_.data()).starts_with("Unsupported proxy"))
    return refuse("the URL of the proxy is not valid");
  // In a URL whose password has a slash, libcurl takes the user for the host, and would name it.
  if (code == CURLE_COULDNT_RESOLVE_PROXY) return fail("the name of the proxy does not resolve");
  if (code == CURLE_COULDNT_CONNECT && !had_socket_) return refuse("no socket can be opened here");
  const bool late = code == CURLE_OPERATION_TIMEDOUT;
  const bool unresolved = resolved_us == 0 && request_.unix_socket.empty();
  const std::string system = std::generic_category().message(static_cast<int>(error));
  // libcurl has one code for a URL of another protocol and for an answer in one.
  const bool strange =
      code == CURLE_UNSUPPORTED_PROTOCOL && (starts_with_ignoring_case(request_.url, "http:") ||
                                             starts_with_ignoring_case(request_.url, "https:"));
  if (strange) return fail("its answer is not HTTP");
  const bool bad_url = code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL;
  outcome_.unresolved = code == CURLE_COULDNT_RESOLVE_HOST || (late && unresolved);
  outcome_.unasked = outcome_.unresolved || code == CURLE_SSL_CACERT_BADFILE ||
                     (code == CURLE_SSL_CERTPROBLEM && !request_.certificate_pem.empty()) ||
                     code == CURLE_OUT_OF_MEMORY || (bad_url && redirects_ == 0) ||
                     (code == CURLE_COULDNT_CONNECT && no_room(static_cast<int>(error)));
  long sent = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_REQUEST_SIZE, &sent);
  outcome_.unsent = sent == 0 && redirects_ == 0;
  outcome_.unproved = code == CURLE_PEER_FAILED_VERIFICATION;
  if (too_many_headers_) return fail("the answer's headers are longer than 64 KiB");
  if (late) {
    return fail("timed out after " + std::to_string(to_ms(given_)) + " ms, " +
                (unresolved          ? "while its name was looked up"
                 : connected_us == 0 ? "while connecting"
                                     : "while waiting for the answer"));
  }
  const bool by_proxy = !request_.proxy.empty() && request_.no_proxy.empty();
  if (code == CURLE_COULDNT_CONNECT && error != 0)
    return fail((by_proxy ? "cannot connect to the proxy: " : "cannot connect: ") + system);
  fail(error_[0] != '\0' ? std::string(error_.data()) : std::string(curl_easy_strerror(code)));
}

bool CurlRequest::may_follow(const std::string& target) const {
  const std::string host = host_of(target.c_str());
  if (host.empty() || host != host_of(request_.url.c_str())) return false;
  const auto is_usual = [](const std::string& url) {
    const std::string port = url_part(url.c_str(), CURLUPART_PORT);
    return port == "80" || port == "443";
  };
  if (request_.stops_if_port_is_dropped && is_usual(target) && !is_usual(request_.url))
    return false;
  if (request_.method == "GET" || request_.method == "HEAD") return true;
  const bool same_request = outcome_.status == 307 || outcome_.status == 308;
  return same_request && (starts_with_ignoring_case(target, "https:") ||
                          !starts_with_ignoring_case(request_.url, "https:"));
}

bool CurlRequest::stays_in_domain(const std::string& target) {
  if (!request_.follow_to_subdomains) return false;
  const std::string from = host_of(request_.url.c_str());
  const std::string to = host_of(target.c_str());
  if (redirects_ == 0) first_host_ = from;
  return to != from && (to == first_host_ || to.ends_with("." + first_host_));
}

bool CurlRequest::follow_anywhere(const std::string& target) {
  const char* const from = request_.url.c_str();
  const bool to_tls = starts_with_ignoring_case(target, "https:");
  const bool same_port = url_part(target.c_str(), CURLUPART_PORT) == url_part(from, CURLUPART_PORT);
  const bool trusted =
      host_of(target.c_str()) == host_of(from) &&
      (to_tls == starts_with_ignoring_case(request_.url, "https:") ? same_port : to_tls);
  const bool same_request = outcome_.status == 307 || outcome_.status == 308;
  if (!trusted && same_request && !request_.body.empty()) return false;
  if (!same_request && request_.method != "HEAD") {
    request_.method = "GET";
    request_.body.clear();
    set(CURLOPT_CUSTOMREQUEST, static_cast<const char*>(nullptr));
    set_method();
  }
  if (trusted) return true;
  if (!request_.certificate_pem.empty()) {
    for (const CURLoption option : {CURLOPT_SSLCERT_BLOB, CURLOPT_SSLKEY_BLOB})
      set(option, static_cast<curl_blob*>(nullptr));
  }
  std::erase_if(request_.headers, [](const auto& header) {
    return header.first != "User-Agent" && header.first != "Connection" &&
           header.first != "Accept-Encoding";
  });
  headers_.reset();
  return set_headers();
}

bool CurlRequest::follow() {
  // CURLINFO_REDIRECT_URL is there only when all of the answer was read, and ended well.
  curl_header* location = nullptr;
  if (curl_easy_header(easy_.get(), "Location", 0, CURLH_HEADER, -1, &location) != CURLHE_OK ||
      *location->value == '\0') {
    return false;
  }
  const std::string target = resolved(request_.url, location->value);
  const bool anywhere = request_.follow_all_redirects || stays_in_domain(target);
  if (anywhere ? !follow_anywhere(target) : !may_follow(target)) {
    outcome_.redirect = target;
    return false;
  }
  curl_off_t spent_us = 0;
  curl_easy_getinfo(easy_.get(), CURLINFO_TOTAL_TIME_T, &spent_us);
  request_.timeout -= std::chrono::microseconds(spent_us);
  const bool again = ++redirects_ <= kRedirectsMax && request_.timeout > Duration{0};
  HttpOutcome next;
  next.chain = outcome_.chain;
  next.redirects = redirects_;
  next.times = outcome_.times;
  next.redirected_to = without_credentials(target);
  outcome_ = std::move(next);
  if (!again) {
    fail(redirects_ > kRedirectsMax ? "more than 10 redirects" : "no time left after a redirect");
    return false;
  }
  request_.url = target;
  header_bytes_ = 0;
  had_socket_ = headers_ended_ = false;
  error_[0] = '\0';
  set(CURLOPT_URL, request_.url.c_str());
  if (choose_proxy_) set_proxy();
  set(CURLOPT_TIMEOUT_MS, to_ms(request_.timeout));
  set(CURLOPT_CONNECTTIMEOUT_MS, to_ms(std::min(request_.timeout, request_.connect_timeout)));
  return true;
}

HttpOutcome CurlRequest::perform() {
  if (prepare()) {
    while (finish(curl_easy_perform(easy()))) {
    }
  }
  return take_outcome();
}

HttpOutcome run(HttpRequest request) {
  initialise_curl();
  return CurlRequest(0, std::move(request)).perform();
}

}  // namespace muster
