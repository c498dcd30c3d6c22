#include "discovery/traffic/openssl_certificates.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <memory>
#include <set>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/problem.h"

namespace muster::discovery {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPemBytesMax = std::size_t{64} << 10;
constexpr int kNamedMax = 8;

std::string key_file_of(const std::string& path) {
  return fs::path(path).replace_extension(".key");
}

// Stored files get this suffix, because HAProxy treats NAME.crt as a part of NAME.
constexpr std::string_view kKeptEnding = ".pem";
std::string kept_file(const std::string& name) {
  return (kKeptCertificates + ("/" + name)).append(kKeptEnding);
}

// No file name from the source directory has this suffix.
constexpr std::string_view kSecretEnding = ".secret";
std::string secret_named_by(const std::string& name) {  // empty if `name` is a file
  return name.ends_with(kSecretEnding) ? name.substr(0, name.size() - kSecretEnding.size()) : "";
}
std::string source_text(const std::string& name) {
  const std::string secret = secret_named_by(name);
  return secret.empty() ? in_quotes(name) : "secret " + secret;
}

std::string stamp_of(const std::string& path) {
  std::error_code missing;  // a missing file also gives a stamp
  return std::to_string(fs::last_write_time(path, missing).time_since_epoch().count()) + " " +
         std::to_string(fs::file_size(path, missing)) + " " + fs::canonical(path, missing).string();
}

// The name is used in a crt-list and in HAProxy commands, so only safe characters are allowed.
bool is_plain(const std::string& name) {
  return std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_';
  });
}

using MemoryBio = std::unique_ptr<BIO, decltype(&BIO_free)>;
MemoryBio reading(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

int no_passphrase(char* /*into*/, int /*size*/, int /*writing*/, void* /*data*/) { return -1; }

// Validates the PEM text and encodes it again, without comments, CRs and empty lines, which would
// end an HAProxy command.
Result<std::string> checked_pem(const std::string& text) {
  const auto refuse = [](const char* why) {
    ERR_clear_error();
    return fail(Code::InvalidArgument, why);
  };
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> tried(SSL_CTX_new(TLS_server_method()),
                                                                SSL_CTX_free);
  const MemoryBio out(BIO_new(BIO_s_mem()), BIO_free);
  const MemoryBio certificates = reading(text);
  CHECK(tried && out && certificates);
  int count = 0;
  while (X509* one = PEM_read_bio_X509(certificates.get(), nullptr, no_passphrase, nullptr)) {
    const std::unique_ptr<X509, decltype(&X509_free)> held(one, X509_free);
    const bool taken = count++ == 0 ? SSL_CTX_use_certificate(tried.get(), one) == 1
                                    : SSL_CTX_add1_chain_cert(tried.get(), one) == 1;
    if (!taken) return refuse("a certificate in it is too weak for this machine's OpenSSL");
    CHECK(PEM_write_bio_X509(out.get(), one) == 1);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE || count == 0) {
    return refuse("it contains no complete PEM certificate");
  }
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(reading(text).get(), nullptr, no_passphrase, nullptr), EVP_PKEY_free);
  if (!key) return refuse("neither it nor its .key file has a key without a passphrase");
  if (X509_check_private_key(SSL_CTX_get0_certificate(tried.get()), key.get()) != 1) {
    return refuse("its key does not match its first certificate");
  }
  ERR_clear_error();
  CHECK(PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out.get(), &bytes);
  return std::string(bytes, static_cast<std::size_t>(size));
}

std::shared_ptr<X509> first_certificate(const std::string& checked) {
  return {PEM_read_bio_X509(reading(checked).get(), nullptr, no_passphrase, nullptr), X509_free};
}

// Returns the hosts for which the certificate is not valid, as a list for a message. A wildcard
// host needs any one matching name in the certificate.
std::string hosts_missing_in(const std::string& checked, const std::set<std::string>& hosts) {
  const std::shared_ptr<X509> certificate = first_certificate(checked);
  std::string missing;
  for (const std::string& host : hosts) {
    const std::string name = host.substr(host.starts_with('*') ? 1 : 0);
    if (X509_check_host(certificate.get(), name.data(), name.size(), 0, nullptr) != 1)
      missing += (missing.empty() ? "" : ", ") + host;
  }
  return missing;
}

bool has_expired(const std::shared_ptr<X509>& certificate) {
  return certificate && X509_cmp_current_time(X509_get0_notAfter(certificate.get())) < 0;
}

std::chrono::seconds time_between(const ASN1_TIME* from, const ASN1_TIME* to) {  // null means now
  int days = 0;
  int seconds = 0;
  if (ASN1_TIME_diff(&days, &seconds, from, to) != 1) return {};
  return std::chrono::days(days) + std::chrono::seconds(seconds);
}

Result<std::string> read_pem(const std::string& path) {
  std::string text;
  std::string key;
  if (!read_file(path, kPemBytesMax, text)) return fail(Code::NotFound, "it cannot be read");
  if (text.find("PRIVATE KEY") == std::string::npos) {
    if (!read_file(key_file_of(path), kPemBytesMax, key)) {
      return fail(Code::NotFound,
                  "it contains no key, and " + key_file_of(path) + " cannot be read");
    }
    if (key.starts_with("\xef\xbb\xbf")) key.erase(0, 3);
    text += "\n" + key;
  }
  return checked_pem(text);
}

Result<std::set<std::string>> names_in(const std::string& directory) {
  std::set<std::string> names;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (!name.starts_with('.') && (name.ends_with(".pem") || name.ends_with(".crt")))
      names.insert(name);
  }
  if (error) return fail(Code::NotFound, "cannot read " + directory + ": " + error.message());
  return names;
}

}  // namespace

bool are_readable_certificates(const std::string& pem) {
  const MemoryBio text = reading(pem);
  CHECK(text != nullptr);
  int count = 0;
  while (X509* one = PEM_read_bio_X509(text.get(), nullptr, no_passphrase, nullptr)) {
    X509_free(one);
    ++count;
  }
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  return at_end && count != 0;
}

OpensslCertificates::OpensslCertificates(std::string from, const std::string& router_directory)
    : from_(std::move(from)), router_(router_directory + "/") {
  for (const std::string& name :
       names_in(router_ + kKeptCertificates).value_or(std::set<std::string>())) {
    seen_[name.substr(0, name.size() - kKeptEnding.size())].kept = true;
  }
}

// An unreadable directory removes no certificates, because it may not be mounted yet.
std::vector<OpensslCertificates::Change> OpensslCertificates::refresh() {
  std::vector<Change> changes;
  const auto names = from_.empty() ? std::set<std::string>() : names_in(from_);
  unreadable_ = names ? "" : names.error().text;
  for (const std::string& name : names.value_or(std::set<std::string>())) take_file(name, changes);
  if (secrets_) {
    for (const auto& [secret, certificate] : *secrets_) take_secret(secret, certificate, changes);
  }
  std::erase_if(seen_, [&](const auto& one) {
    const std::string secret = secret_named_by(one.first);
    const bool stays = secret.empty() ? !names || names->contains(one.first)
                                      : !secrets_ || secrets_->contains(secret);
    if (stays) return false;
    if (!one.second.kept) return true;
    std::error_code error;
    fs::remove(router_ + kept_file(one.first), error);
    if (error) return false;  // retried by the next call
    changes.push_back({kept_file(one.first), ""});
    return true;
  });
  return changes;
}

void OpensslCertificates::take_file(const std::string& name, std::vector<Change>& changes) {
  const std::string path = from_ + "/" + name;
  const std::string stamp = stamp_of(path) + " " + stamp_of(key_file_of(path));
  if (std::exchange(seen_[name].stamp, stamp) == stamp) return;
  keep(name,
       is_plain(name) ? read_pem(path)
                      : fail(Code::InvalidArgument, "use only letters, digits and .-_ in its name"),
       changes);
}

void OpensslCertificates::take_secret(const std::string& secret,
                                      const RouteCertificate& certificate,
                                      std::vector<Change>& changes) {
  if (certificate.exists && !certificate.pem) return;  // the secret has not arrived yet
  const std::string name = secret + std::string(kSecretEnding);
  const std::set<std::string>& hosts = hosts_[secret];
  std::string stamp = certificate.pem ? std::to_string(fnv1a64(*certificate.pem)) : "none";
  for (const std::string& host : hosts) stamp += " " + host;
  if (std::exchange(seen_[name].stamp, stamp) == stamp) return;
  if (!certificate.pem) return keep(name, fail(Code::NotFound, "it does not exist"), changes);
  if (certificate.pem->size() > kPemBytesMax)
    return keep(name, fail(Code::InvalidArgument, "it has more than 64 KiB"), changes);
  if (certificate.pem->find("PRIVATE KEY") == std::string::npos)
    return keep(name,
                fail(Code::InvalidArgument, "it must hold the certificate and its key, in PEM"),
                changes);
  Result<std::string> pem = checked_pem(*certificate.pem);
  const std::string missing = pem ? hosts_missing_in(*pem, hosts) : "";
  if (missing.empty()) return keep(name, std::move(pem), changes);
  std::string kept;
  if (read_file(router_ + kept_file(name), 2 * kPemBytesMax, kept) && checked_pem(kept) &&
      hosts_missing_in(kept, hosts).empty())
    pem = fail(Code::InvalidArgument, "it is not valid for " + missing);
  keep(name, std::move(pem), changes);
  std::string& trouble = seen_[name].trouble;
  if (trouble.empty()) trouble = source_text(name) + " is not valid for " + missing;
}

void OpensslCertificates::keep(const std::string& name, Result<std::string> pem,
                               std::vector<Change>& changes) {
  Seen& seen = seen_[name];
  const std::shared_ptr<X509> certificate = pem ? first_certificate(*pem) : nullptr;
  std::string kept;
  if (has_expired(certificate) && read_file(router_ + kept_file(name), 2 * kPemBytesMax, kept) &&
      kept != *pem) {
    pem = fail(Code::InvalidArgument, "it has expired");
    seen.stamp.clear();  // retry later: the clock may be wrong
  }
  std::error_code ignored;  // an error shows up when the file is written
  fs::create_directory(router_ + kKeptCertificates, ignored);
  if (pem && !replace_file(router_ + kept_file(name), *pem)) {
    pem = fail(Code::Internal, "it cannot be stored in " + router_);
    seen.stamp.clear();
  }
  seen.trouble = pem ? ""
                     : source_text(name) + " is not taken: " + pem.error().text +
                           (seen.kept ? "; the one before stays" : "");
  if (!pem) return;
  seen.served = certificate;
  changes.push_back({kept_file(name), std::move(*pem), !std::exchange(seen.kept, true)});
}

bool OpensslCertificates::has(const std::string& name) const {
  return seen_.contains(name) && seen_.at(name).kept;
}

std::string OpensslCertificates::list_text(const std::string& first) const {
  std::string text = has(first) ? kept_file(first) + "\n" : "";
  for (const auto& [name, seen] : seen_) {
    if (seen.kept && name != first) text += kept_file(name) + "\n";
  }
  return text;
}

std::string OpensslCertificates::expiring() const {
  constexpr std::chrono::seconds kWarnAhead = std::chrono::days(14);
  constexpr std::chrono::days kShortLived{7};
  std::string text;
  int named = 0;
  for (const auto& [name, seen] : seen_) {
    if (!seen.served) continue;
    const ASN1_TIME* ends = X509_get0_notAfter(seen.served.get());
    const auto lifetime = time_between(X509_get0_notBefore(seen.served.get()), ends);
    const auto left = time_between(nullptr, ends);
    if (left > (lifetime <= kShortLived ? lifetime / 4 : kWarnAhead) || ++named > kNamedMax)
      continue;
    std::tm day{};
    std::array<char, 32> date{};
    if (ASN1_TIME_to_tm(ends, &day) != 1 ||
        std::strftime(date.data(), date.size(), "%F %H:%M UTC", &day) == 0)
      continue;
    text.append(text.empty() ? "" : "; ").append(source_text(name)).append(" is valid until ");
    text.append(date.data());
  }
  return text;
}

std::string OpensslCertificates::trouble() const {
  std::string text = unreadable_;
  int named = 0;
  for (const auto& [name, seen] : seen_) {
    if ((seen.trouble.empty() && !has_expired(seen.served)) || ++named > kNamedMax) continue;
    if (!text.empty()) text += "; ";
    text += seen.trouble.empty()
                ? source_text(name) + " has expired, and is served: renew or remove it"
                : seen.trouble;
  }
  return text;
}

}  // namespace muster::discovery
