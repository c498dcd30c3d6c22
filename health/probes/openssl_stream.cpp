#include "health/probes/openssl_stream.h"

#include <array>
#include <map>
#include <mutex>
#include <optional>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/hosts.h"
#include "base/io/posix_file.h"

namespace muster::health {
namespace {

using Context = std::shared_ptr<SSL_CTX>;

constexpr std::chrono::minutes kUnusedContextKept{2};

std::string openssl_reason(const char* otherwise) {
  const unsigned long code = ERR_get_error();
  const char* reason = ERR_reason_error_string(code);
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return errno_text(ERR_GET_REASON(code));
  return reason != nullptr ? reason : otherwise;
}

// OpenSSL parses the extensions of a certificate at its first use, and publishes them with an
// atomic flag that ThreadSanitizer cannot see. So parse them before threads share the context.
void parse_extensions(const SSL_CTX* context) {
  STACK_OF(X509)* const trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  // An invalid certificate stays marked, and fails the handshakes that need it.
  for (int i = 0; i < sk_X509_num(trusted); ++i)
    X509_check_purpose(sk_X509_value(trusted, i), -1, 0);
  sk_X509_pop_free(trusted, X509_free);
  ERR_clear_error();
}

// Without `ca_file`, the context trusts no CA.
Result<Context> make_context(const std::optional<std::string>& ca_file) {
  Context context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return fail(Code::Exhausted, "cannot set up TLS: " + openssl_reason("no memory"));
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
  // As in libcurl, a trusted certificate need not be a root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  if (!ca_file) return context;
  const std::string file = ca_file_or_default(*ca_file);
  const int loaded = file.empty() ? SSL_CTX_set_default_verify_paths(context.get())
                                  : SSL_CTX_load_verify_file(context.get(), file.c_str());
  if (loaded != 1) {
    return fail(Code::InvalidArgument, "cannot read the CA file " + *ca_file + ": " +
                                           openssl_reason("it has no certificate"));
  }
  parse_extensions(context.get());
  return context;
}

// Contexts are cached, because reading the machine's CAs takes much longer than a handshake.
Result<Context> context_for(const std::string& ca_file) {
  static std::mutex mutex;
  static std::map<std::string, std::pair<ProbeDeadline::Clock::time_point, Context>> cache;
  const auto now = ProbeDeadline::Clock::now();
  const std::chrono::seconds lifetime = ca_cache_lifetime(ca_file);
  {
    const std::lock_guard lock(mutex);
    if (const auto found = cache.find(ca_file); found != cache.end()) {
      if (now < found->second.first + lifetime) return found->second.second;
      found->second.first = now;  // other threads use the old context meanwhile
    }
  }
  Result<Context> made = make_context(ca_file);
  const std::lock_guard lock(mutex);
  std::erase_if(cache, [&](const auto& one) {
    return one.first == ca_file || one.second.first + kUnusedContextKept < now;
  });
  if (made) cache[ca_file] = {now, *made};
  return made;
}

class TlsStream : public ByteStream {
 public:
  TlsStream(SSL_CTX* context, int socket, const ProbeDeadline& deadline)
      : ssl_(SSL_new(context), SSL_free), socket_(socket), deadline_(deadline) {}
  ~TlsStream() override {
    if (is_open_) SSL_shutdown(ssl_.get());  // so that the server logs no error
    ERR_clear_error();
  }

  // `pem`: a certificate, its chain and its key.
  Status identify_with(const std::string& pem) {
    using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
    const auto open = [&] {
      return Bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
    };
    pem_password_cb* const no_passphrase = [](char*, int, int, void*) { return -1; };
    const Bio certificates = open();
    bool good = ssl_ && certificates;
    for (bool is_first = true; good; is_first = false) {
      const std::unique_ptr<X509, decltype(&X509_free)> one(
          PEM_read_bio_X509(certificates.get(), nullptr, no_passphrase, nullptr), X509_free);
      if (!one && !is_first) break;
      good = one && (is_first ? SSL_use_certificate(ssl_.get(), one.get()) == 1
                              : SSL_add1_chain_cert(ssl_.get(), one.get()) == 1);
    }
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        good ? PEM_read_bio_PrivateKey(open().get(), nullptr, no_passphrase, nullptr) : nullptr,
        EVP_PKEY_free);
    if (key && SSL_use_PrivateKey(ssl_.get(), key.get()) == 1) return {};
    return fail(Code::InvalidArgument,
                "the client certificate is not a certificate with its key, in PEM");
  }

  Result<ServerChain> handshake(const std::string& name, bool verifies) {
    SSL* const ssl = ssl_.get();
    if (ssl == nullptr || SSL_set_fd(ssl, socket_) != 1 || !expect_name(name))
      return fail(Code::Exhausted, "cannot set up TLS: " + openssl_reason("no memory"));
    SSL_set_verify(ssl, verifies ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
    const Status done = retry("in the TLS handshake", [&] { return SSL_connect(ssl); });
    if (done) return await_acceptance().map([&] { return chain_of(ssl); });
    const long verdict = SSL_get_verify_result(ssl);
    if (!verifies || verdict == X509_V_OK) return tl::unexpected(done.error());
    return fail(Code::Unavailable, std::string("the certificate is not valid: ") +
                                       X509_verify_cert_error_string(verdict));
  }

  Status write(std::string_view bytes) override {
    std::size_t sent = 0;
    return retry("sending",
                 [&] { return SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &sent); });
  }

  Status read(std::string& into) override {
    std::array<char, 4096> buffer{};
    std::size_t got = 0;
    return retry("waiting for the answer",
                 [&] { return SSL_read_ex(ssl_.get(), buffer.data(), buffer.size(), &got); })
        .map([&] { into.append(buffer.data(), got); });
  }

  // A server without session tickets shows its verdict only in its answer to our close_notify.
  Status finish() override {
    if (!awaits_verdict_) return {};
    is_open_ = false;
    SSL_shutdown(ssl_.get());
    if (!deadline_.wait(socket_, Ready::ToRead, deadline_.left() / 2)) return {};
    ERR_clear_error();
    char first = 0;
    const bool is_alert = SSL_peek(ssl_.get(), &first, 1) <= 0 &&
                          ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL &&
                          ERR_GET_REASON(ERR_peek_error()) > SSL_AD_REASON_OFFSET;
    return is_alert ? fail(Code::Unavailable, "TLS failed: " + openssl_reason("an alert"))
                    : Status();
  }

 private:
  // In TLS 1.3 the handshake ends before the server has verified the client's certificate. A
  // refusal arrives within a round trip, and so does the session ticket with which most servers
  // accept it.
  Status await_acceptance() {
    SSL* const ssl = ssl_.get();
    if (SSL_get_certificate(ssl) == nullptr || SSL_version(ssl) < TLS1_3_VERSION) return {};
    const Duration timeout = std::min<Duration>(
        deadline_.elapsed() + std::chrono::milliseconds(100), deadline_.left() / 2);
    awaits_verdict_ = !deadline_.wait(socket_, Ready::ToRead, timeout);
    if (awaits_verdict_) return {};
    char first = 0;
    if (SSL_get_error(ssl, SSL_peek(ssl, &first, 1)) != SSL_ERROR_SSL) return {};
    is_open_ = false;
    return fail(Code::Unavailable, "TLS failed: " + openssl_reason("the connection was closed"));
  }

  bool expect_name(std::string name) {
    SSL* const ssl = ssl_.get();
    if (name.ends_with('.')) name.pop_back();  // neither SNI nor a certificate has it (RFC 6066, 3)
    if (parse_ip(name))
      return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) == 1;
    SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    return SSL_set_tlsext_host_name(ssl, name.c_str()) == 1 &&
           SSL_set1_host(ssl, name.c_str()) == 1 && accept_wildcard_for(name);
  }

  // Unlike libcurl, OpenSSL matches no wildcard with a label that has an underscore. It does match
  // one with a literal *.
  bool accept_wildcard_for(const std::string& name) {
    const std::size_t dot = name.find('.');
    if (name.find('_') >= dot || dot == name.rfind('.')) return true;
    return SSL_add1_host(ssl_.get(), ("*" + name.substr(dot)).c_str()) == 1;
  }

  template <class Step>
  Status retry(const char* doing, const Step& step) {
    for (;;) {
      ERR_clear_error();
      const int status = step();
      is_open_ = status == 1;
      if (is_open_) return {};
      const int error = SSL_get_error(ssl_.get(), status);
      if (error == SSL_ERROR_ZERO_RETURN)
        return fail(Code::Unavailable, "the connection was closed");
      if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
        return fail(Code::Unavailable,
                    "TLS failed: " + openssl_reason("the connection was closed"));
      if (!deadline_.wait(socket_, error == SSL_ERROR_WANT_READ ? Ready::ToRead : Ready::ToWrite))
        return deadline_.timed_out(doing);
    }
  }

  std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  int socket_;
  const ProbeDeadline& deadline_;
  bool is_open_ = false;
  bool awaits_verdict_ = false;  // on the client certificate
};

}  // namespace

Result<TlsConnection> start_tls(int socket, const ProbeOrder& order,
                                const ProbeDeadline& deadline) {
  const ProbeOptions& options = options_of(order.probe);
  const bool needs_cas = verifies_certificate(order) || !options.ca_file.empty();
  const Result<Context> context = needs_cas ? context_for(options.ca_file) : make_context({});
  if (!context) return tl::unexpected(context.error());
  auto stream = std::make_unique<TlsStream>(context->get(), socket, deadline);
  if (!options.client_certificate.empty()) {
    if (Status ok = stream->identify_with(order.secrets.at(options.client_certificate)); !ok)
      return tl::unexpected(ok.error());
  }
  const std::string name =
      normalized_host(options.server_name.empty() ? order.probe.host : options.server_name);
  const Result<ServerChain> chain = stream->handshake(name, verifies_certificate(order));
  if (!chain) return tl::unexpected(chain.error());
  return TlsConnection{std::move(stream), *chain};
}

}  // namespace muster::health
