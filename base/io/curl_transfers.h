// How does muster speak HTTP to others? Many requests at once, each with an end in sight.
//
// A driver (libcurl). start() and cancel() may be called from any thread; `done` runs on the
// driver's own thread, so callers post from there to their loop. It never uses a proxy
// from the environment, cookies, or another scheme than http and https, and follows a redirect to
// another host only when told to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/io/openssl_chain.h"
#include "base/time.h"

struct ssl_ctx_st;

namespace muster {

struct HttpRequest {
  std::string method = "GET";
  std::string url;
  // Of who is asked, on this machine, whatever host the URL names; empty: the URL says it.
  std::string unix_socket;
  std::vector<std::pair<std::string, std::string>> headers;  // name, value
  std::string body;
  Duration timeout = std::chrono::seconds(10);  // for everything, redirects included; >= 1 ms
  Duration connect_timeout = Duration::max();   // a part of that
  // Ten at most. A body follows only 307 and 308, and never from https to http.
  bool follow_same_host_redirects = false;
  // With that: also from shop.example to www.shop.example, under the rules of follow_all_redirects.
  bool follow_to_subdomains = false;
  // With follow_same_host_redirects: a redirect from another port to 80 or 443 is not followed.
  bool stops_if_port_is_dropped = false;
  // As a browser does. `headers` are not sent to another host or from https to http, and a redirect
  // that would send the body there is not followed.
  bool follow_all_redirects = false;
  std::function<bool(int status)> stops_at;  // a redirect with it is not followed; may be left out
  int ip_version = 0;                        // 4 or 6; 0: either
  std::string connect_to;                    // CURLOPT_CONNECT_TO: where the URL's host is reached
  std::string source_address;                // the local IP address to connect from; empty: any
  bool cache_lookups = true;                 // of names, for a minute
  bool verify_tls = true;        // the certificate's authority, and that it is for the URL's host
  std::string ca_file;           // PEM of whom to trust; empty: whom the machine trusts
  std::string certificate_file;  // PEM of who asks; empty: nobody in particular
  std::string key_file;          // PEM of its key; empty: it is in certificate_file
  std::string certificate_pem;   // with its key, instead of those two files; a secret
  int tls_min = 0;               // 12 is TLS 1.2; 0: the library's default
  int tls_max = 0;
  // Called once TCP is connected, before the handshake. Its settings override those above.
  std::function<void(ssl_ctx_st*)> configure_tls;
  std::string proxy;     // its URL; empty: none
  std::string no_proxy;  // hosts, domains and networks that are reached directly, with commas
  std::vector<std::pair<std::string, std::string>> proxy_headers;
  bool offers_http2 = false;  // in the TLS handshake
  bool http2 = false;         // nothing else is spoken, also without TLS: gRPC
  bool connect_only = false;  // a TCP connection to the URL's host and port, nothing sent
  std::size_t body_bytes_max = std::size_t{1} << 20;  // of the answer; the rest is not read
  // So much more of it is read and dropped, so that an answer that breaks off is noticed.
  std::size_t drained_bytes_max = 0;
  bool keep_certificate = false;  // HttpOutcome::chain
  std::string keep_header;        // its value goes into HttpOutcome::header, also that of a trailer
  bool keep_headers = false;      // HttpOutcome::headers
  // Of a 2xx answer nothing else matters: it is handed over as soon as its headers are there. For
  // CurlTransfers; what follows is read and dropped while `timeout` lasts.
  bool status_is_enough = false;
  // Takes the body of a 2xx answer as it comes, in place of HttpOutcome::body; false ends the
  // request, which then was not reached.
  std::function<bool(std::string_view)> on_body;
  // Called at least once a second; false ends the request, which then was not reached.
  std::function<bool()> goes_on;
  // A download: its receive window is kept so small that it fills no queue on its path.
  bool limits_window = false;
};

struct HttpTimes {  // of a request and its redirects together
  Duration resolve{};
  Duration connect{};
  Duration tls{};
  Duration processing{};  // until the first byte of the answer
  Duration transfer{};
  [[nodiscard]] Duration total() const { return resolve + connect + tls + processing + transfer; }
};

struct HttpOutcome {
  bool reached = false;    // a whole answer came, or one cut at body_bytes_max; or TCP connected
  int status = 0;          // of the answer, also of one that broke off; 0: none came
  std::string body;        // at most body_bytes_max
  bool truncated = false;  // the answer was longer
  std::string error;       // why it was not reached; empty otherwise; never names the URL's secrets
  std::optional<Duration> retry_after;  // the answer's Retry-After, when it had one
  std::string header;                   // the value of keep_header, if it came
  std::string redirect;                 // the target of one that was not followed; may hold secrets
  // Nobody was asked: the host's name did not resolve (in time), the request cannot be made, or
  // this machine had no room for it. It says nothing of the host.
  bool unasked = false;
  // Who answered did not prove to be the URL's host, to those in ca_file or whom the machine
  // trusts.
  bool unproved = false;
  bool unresolved = false;  // with `unasked`: the cause is the host's name
  bool unsent = false;      // it failed before any byte of a request was sent
  ServerChain chain{};
  std::size_t body_bytes = 0;  // that were read
  int redirects = 0;           // that were followed
  bool over_tls = false;       // the last request
  int http_version = 0;        // of the last response: 11 is HTTP/1.1; 0: none came
  std::string redirected_to;   // the last URL, without its user and query; empty: the first
  std::vector<std::pair<std::string, std::string>> headers;  // of the last response
  HttpTimes times{};
};

// Blocks the calling thread until the answer is there or the timeout has passed.
[[nodiscard]] HttpOutcome run(HttpRequest request);

class CurlTransfers {
 public:
  using Done = std::function<void(HttpOutcome)>;
  static constexpr std::size_t kTransfersMax = 512;  // at once; more are refused with an error

  // Cheap: thread and sockets come with the first start().
  explicit CurlTransfers(std::size_t at_once = kTransfersMax);
  // Drops what still runs without calling its `done`; waits for a `done` that is running now.
  // Must not be called from within one.
  ~CurlTransfers();
  CurlTransfers(const CurlTransfers&) = delete;
  CurlTransfers& operator=(const CurlTransfers&) = delete;

  // Returns an id that is never reused. `done` is called exactly once unless cancelled; also for a
  // request that cannot be made (a wrong URL, a header with a line break), and inside start() for
  // one too many. It must not throw or block; it may call start() and cancel().
  std::uint64_t start(HttpRequest request, Done done);
  // After it returns, `done` of `id` will not begin (it may be running at this moment). Unknown
  // and ended ids are ignored.
  void cancel(std::uint64_t id);

 private:
  class Loop;
  std::unique_ptr<Loop> loop_;
};

}  // namespace muster
