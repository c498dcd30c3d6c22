#include "identity/openssl_join.h"

#include <chrono>
#include <vector>

#include "base/hosts.h"
#include "base/io/curl_transfers.h"
#include "base/io/posix_lookup.h"
#include "base/ip_address.h"
#include "base/quantity.h"
#include "identity/clock.h"
#include "identity/join_json.h"
#include "identity/openssl_certificate.h"
#include "identity/openssl_handles.h"

namespace muster::identity {
namespace {

constexpr Duration kConnectTimeout = std::chrono::seconds(5);  // for each address
constexpr Duration kAnswerTimeout = std::chrono::seconds(15);  // includes the handshake
constexpr std::size_t kAnswerBytesMax = std::size_t{320} << 10;
// The other ports of a master end the connection, too.
constexpr const char* kWhomToAsk =
    "give the address and the HTTP port of a master, such as 10.0.0.1:7948";

struct Expected {
  std::string pin;
  WallTime now{};
  Error refusal;  // once something was wrong
};

int refuse(Expected& expected, std::string why) {
  expected.refusal = {Code::PermissionDenied, std::move(why)};
  return 0;
}

// The chain ends in the authority with the pin, which came with it, and begins with a master.
int verify(X509_STORE_CTX* shown, void* argument) {
  Expected& expected = *static_cast<Expected*>(argument);
  X509* const leaf = X509_STORE_CTX_get0_cert(shown);
  STACK_OF(X509)* const chain = X509_STORE_CTX_get0_untrusted(shown);
  X509* authority = nullptr;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const CertificateFacts facts = facts_of(sk_X509_value(chain, i));
    if (facts.authority && facts.pin == expected.pin) authority = sk_X509_value(chain, i);
  }
  if (authority == nullptr) {
    return refuse(
        expected,
        "the other side is not of the cluster that the token is for, or its CA was changed since "
        "the token was made: check the address, or make another token; it was not sent");
  }
  const Store store(X509_STORE_new());
  const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> context(X509_STORE_CTX_new());
  CHECK(store != nullptr && context != nullptr);
  CHECK(X509_STORE_add_cert(store.get(), authority) == 1);
  CHECK(X509_STORE_CTX_init(context.get(), store.get(), leaf, nullptr) == 1);
  CHECK(X509_STORE_CTX_set_default(context.get(), "ssl_server") == 1);
  X509_STORE_CTX_set_time(
      context.get(), 0,
      std::chrono::floor<std::chrono::seconds>(expected.now.time_since_epoch()).count());
  const CertificateFacts facts = facts_of(leaf);
  if (X509_verify_cert(context.get()) != 1) {
    const int error = X509_STORE_CTX_get_error(context.get());
    ERR_clear_error();
    if (error == X509_V_ERR_CERT_NOT_YET_VALID || error == X509_V_ERR_CERT_HAS_EXPIRED) {
      return refuse(expected, "the master's certificate is valid from " + utc_text(facts.begins) +
                                  " to " + utc_text(facts.ends) +
                                  ", and this machine's clock says " + utc_text(expected.now) +
                                  ": set the clock that is wrong (`timedatectl` shows it)");
    }
    return refuse(expected, std::string("the master's certificate is refused: ") +
                                X509_verify_cert_error_string(error));
  }
  const auto* const role = facts.name ? std::get_if<NodeRole>(&facts.name->role) : nullptr;
  if (role == nullptr || *role != NodeRole::Master) {
    return refuse(expected,
                  "the other side is no master, and a token is shown to masters only: give the "
                  "address of one");
  }
  return 1;
}

// One request to one address of the master, and how far it got.
struct PinnedAttempt {
  Expected expected;
  bool connected = false;
  bool proved = false;  // the handshake is complete, so the server has the certificate's key
  bool timed_out = false;
  HttpOutcome outcome{};
};

void note_handshake(const SSL* connection, int event, int /*value*/) {
  if ((event & SSL_CB_HANDSHAKE_DONE) == 0) return;
  static_cast<PinnedAttempt*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(connection)))->proved = true;
}

PinnedAttempt attempt_post(const PinnedPost& post, const HostAddress& to,
                           const std::string& source) {
  PinnedAttempt attempt{{post.pin, post.now, {}}};
  auto deadline = std::chrono::steady_clock::now() + kConnectTimeout;
  HttpRequest request;
  request.method = "POST";
  request.url = "https://" + to.url_host() + ":" + std::to_string(post.to.port) + post.path;
  request.source_address = source;
  request.headers = {
      {"Host", post.to.text()}, {"Content-Type", "application/json"}, {"Connection", "close"}};
  request.body = post.body;
  request.body_bytes_max = kAnswerBytesMax;
  request.tls_min = 13;
  // verify() replaces libcurl's checks: it trusts only the pinned CA, and requires a master's role
  // instead of a host name. If it refuses, the handshake fails and the token is not sent.
  request.verify_tls = false;
  request.configure_tls = [&](SSL_CTX* context) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set_cert_verify_callback(context, verify, &attempt.expected);
    CHECK(SSL_CTX_set_app_data(context, &attempt) == 1);
    SSL_CTX_set_info_callback(context, note_handshake);
    SSL_CTX_set_keylog_callback(context, nullptr);  // SSLKEYLOGFILE would reveal the token
    attempt.connected = true;
    deadline = std::chrono::steady_clock::now() + kAnswerTimeout;
  };
  request.timeout = 2 * (kConnectTimeout + kAnswerTimeout);  // `deadline` always comes first
  request.goes_on = [&] {
    attempt.timed_out = std::chrono::steady_clock::now() >= deadline;
    return !attempt.timed_out;
  };
  attempt.outcome = run(std::move(request));
  return attempt;
}

// Pre: the attempt has connected.
Result<std::string> answer_body(const PinnedAttempt& attempt, const Address& to) {
  const HttpOutcome& outcome = attempt.outcome;
  if (!attempt.expected.refusal.text.empty()) return tl::unexpected(attempt.expected.refusal);
  if (!attempt.proved) {
    const std::string why = attempt.timed_out ? "timed out" : outcome.error;
    return fail(Code::Unavailable,
                "no TLS handshake with " + to.text() + " (" + why + "): " + kWhomToAsk);
  }
  if (outcome.truncated) return fail(Code::InvalidArgument, "the master's answer is too long");
  if (outcome.reached && outcome.status == 200) return outcome.body;
  if (outcome.reached) return tl::unexpected(join_error(outcome.status, outcome.body));
  if (attempt.timed_out) return fail(Code::Timeout, "the master did not answer in time: try again");
  if (outcome.status != 0) {
    return fail(Code::InvalidArgument,
                "the answer is not HTTP that can be understood: it is not whole");
  }
  return fail(Code::Unavailable, "the other side ended the connection without an answer: " +
                                     std::string(kWhomToAsk) + ", or try again");
}

tl::unexpected<Error> no_master_at(const Address& to, const std::string& why) {
  return fail(Code::Unavailable,
              "no master answers HTTPS at " + to.text() + ": " + why + ": " + kWhomToAsk);
}

// The master's addresses that are of the same family as `post.from`.
Result<std::vector<HostAddress>> master_addresses(const PinnedPost& post) {
  auto addresses = look_up_host(post.to.host);
  if (!addresses) return no_master_at(post.to, post.to.host + " is no host that is known here");
  if (post.from.empty()) return addresses;
  const bool six = is_ipv6(post.from);
  std::erase_if(*addresses, [&](const HostAddress& one) { return one.ip.six != six; });
  if (!addresses->empty()) return addresses;
  return fail(Code::InvalidArgument,
              post.to.host + " has no address of " + (six ? "IPv6" : "IPv4") + ", as " + post.from +
                  " is: a certificate is for the address that the master sees, so name a master by "
                  "one of that kind");
}

}  // namespace

Result<std::string> post_pinned(const PinnedPost& post, bool* proved) {
  const auto addresses = master_addresses(post);
  if (!addresses) return tl::unexpected(addresses.error());
  std::vector<std::string> sources;
  if (parse_ip(post.from)) sources.push_back(post.from);
  sources.emplace_back();  // if there is no route from that address, the kernel chooses one
  std::string why;
  PinnedPost sent = post;
  for (const std::string& source : sources) {
    if (source.empty() && !post.fallback_body.empty()) sent.body = post.fallback_body;
    for (const HostAddress& address : *addresses) {
      const PinnedAttempt attempt = attempt_post(sent, address, source);
      if (attempt.proved && proved != nullptr) *proved = true;
      if (attempt.connected) return answer_body(attempt, post.to);
      why = attempt.timed_out ? "Connection timed out" : attempt.outcome.error;
    }
  }
  return no_master_at(post.to, why);
}

}  // namespace muster::identity
