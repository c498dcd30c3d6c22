#include "alerting/receivers/curl_mail.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include <curl/curl.h>

#include "alerting/receivers/wording.h"
#include "base/ids.h"
#include "base/io/curl_request.h"
#include "base/io/posix_file.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

// Returns the host name for EHLO. Some relays reject "localhost", and libcurl's default omits the
// domain.
std::string own_mail_name() {
  std::array<char, 256> name{};
  const bool is_known =
      ::gethostname(name.data(), name.size() - 1) == 0 && parse_address(name.data(), 25);
  return is_known ? name.data() : "localhost";
}

using List = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

List list_of(const std::vector<std::string>& lines) {
  curl_slist* list = nullptr;
  for (const std::string& line : lines) {
    list = curl_slist_append(list, line.c_str());
    CHECK(list != nullptr);
  }
  return {list, curl_slist_free_all};
}

std::vector<std::string> head_of(const Mail& mail) {
  const std::time_t at = std::chrono::system_clock::to_time_t(mail.at);
  std::tm parts{};
  std::array<char, 64> date{};
  const std::size_t length =  // The agent sets no locale, so day and month names are English.
      std::strftime(date.data(), date.size(), "%a, %d %b %Y %H:%M:%S +0000",
                    ::gmtime_r(&at, &parts));
  const std::string_view from = mailbox_of(mail.from);
  std::vector<std::string> lines{
      "Date: " + std::string(date.data(), length),
      "From: " + (mail.shown_from.empty() ? address_text(mail.from) : mail.shown_from),
      "To: " + (mail.shown_to.empty() ? addresses_text(mail.to) : mail.shown_to),
      "Message-ID: <" + mail.id + std::string(from.substr(std::min(from.find('@'), from.size()))) +
          ">",
      "Auto-Submitted: auto-generated"};
  lines.insert(lines.end(), mail.headers.begin(), mail.headers.end());
  return lines;
}

void add_part(curl_mime* parts, const std::string& text, const char* type) {
  std::string lines;
  for (const char c : text) {
    if (c != '\r') lines.append(c == '\n' ? "\r" : "").append(1, c);
  }
  curl_mimepart* part = curl_mime_addpart(parts);
  CHECK(curl_mime_data(part, lines.data(), lines.size()) == CURLE_OK &&
        curl_mime_type(part, type) == CURLE_OK &&
        curl_mime_encoder(part, "quoted-printable") == CURLE_OK);
}

// Tracks the server's replies, line by line.
struct SmtpDialog {
  bool needs_auth = false;
  bool greeted = false;
  bool authenticated = false;
  bool auth_skipped = false;  // the server would have accepted the mail without AUTH
  std::string refusals{};
  std::string replies{};  // the first digit of each reply before the 354 that asks for the mail
  bool data_requested = false;         // the 354 reply has arrived
  bool has_temporary_failure = false;  // some reply was a temporary failure (4xx)

  static std::size_t on_line(char* bytes, std::size_t size, std::size_t count, void* self) {
    SmtpDialog& dialog = *static_cast<SmtpDialog*>(self);
    std::string_view line(bytes, size * count);
    line = line.substr(0, line.find_first_of("\r\n"));
    dialog.greeted = dialog.greeted || line.starts_with("250");
    dialog.authenticated = dialog.authenticated || line.starts_with("235");
    if ((line.starts_with('4') || line.starts_with('5')) && dialog.refusals.size() < 200) {
      dialog.refusals += (dialog.refusals.empty() ? "" : ", ") + in_quotes(line);
    }
    dialog.data_requested = dialog.data_requested || line.starts_with("354");
    if (!dialog.data_requested && line.size() >= 3 && line.substr(3, 1) != "-")
      dialog.replies += line.front();
    dialog.has_temporary_failure = dialog.has_temporary_failure || line.starts_with('4');
    // libcurl continues without AUTH if the server offers none. Abort at 354, which asks for the
    // mail's content.
    dialog.auth_skipped = line.starts_with("354") && dialog.needs_auth && !dialog.authenticated;
    return dialog.auth_skipped ? 0 : size * count;
  }
};

class Handle {
 public:
  template <class Value>
  void set(CURLoption option, Value value) {
    if (refused_ == CURLE_OK) refused_ = curl_easy_setopt(easy_.get(), option, value);
  }
  void set_file(CURLoption option, const std::string& path) {
    if (!path.empty()) set(option, path.c_str());
  }
  [[nodiscard]] CURL* get() const { return easy_.get(); }
  [[nodiscard]] CURLcode perform() {
    return refused_ == CURLE_OK ? curl_easy_perform(get()) : refused_;
  }

 private:
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy_{curl_easy_init(), curl_easy_cleanup};
  CURLcode refused_ = CURLE_OK;
};

void set_login(Handle& handle, const Integration& how) {
  if (how.username.empty()) return;
  const bool has_password = how.password.given();
  handle.set(CURLOPT_USERNAME, how.username.c_str());
  handle.set(CURLOPT_PASSWORD, (has_password ? how.password : how.key).text.c_str());
  if (!how.auth_identity.empty()) handle.set(CURLOPT_SASL_AUTHZID, how.auth_identity.c_str());
  // Allow only password mechanisms. libcurl would try NTLM and GSSAPI first.
  handle.set(CURLOPT_LOGIN_OPTIONS,
             has_password ? "AUTH=PLAIN;AUTH=LOGIN;AUTH=CRAM-MD5" : "AUTH=CRAM-MD5");
}

void set_connection(Handle& handle, const Mail& mail, const Integration& how) {
  const Transport& tls = how.transport;
  const bool implicit_tls = how.implicit_tls.value_or(mail.server.ends_with(":465"));
  const std::string server = tls.server_name.empty() ? mail.server : tls.server_name;
  handle.set(CURLOPT_URL, ((implicit_tls ? "smtps://" : "smtp://") + server + "/" +
                           (mail.hello.empty() ? own_mail_name() : mail.hello))
                              .c_str());
  handle.set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  handle.set(CURLOPT_PROXY, "");
  handle.set(CURLOPT_NOSIGNAL, 1L);
  handle.set(CURLOPT_QUICK_EXIT, 1L);
  handle.set(CURLOPT_FORBID_REUSE, 1L);  // Send QUIT while the timeout and `stop` still apply.
  handle.set(CURLOPT_TIMEOUT_MS, static_cast<long>(how.timeout / std::chrono::milliseconds(1)));
  handle.set(CURLOPT_SERVER_RESPONSE_TIMEOUT,
             static_cast<long>(how.timeout / std::chrono::seconds(1)) + 1);
  handle.set(CURLOPT_USE_SSL,
             static_cast<long>(how.require_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
  handle.set(CURLOPT_SSL_VERIFYPEER, tls.verify_tls ? 1L : 0L);
  handle.set(CURLOPT_SSL_VERIFYHOST, tls.verify_tls ? 2L : 0L);
  handle.set_file(CURLOPT_CAINFO, ca_file_or_default(tls.ca_file));
  if (!tls.ca_file.empty()) handle.set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  handle.set_file(CURLOPT_SSLCERT, tls.certificate_file);
  handle.set_file(CURLOPT_SSLKEY, tls.key_file);
  handle.set(CURLOPT_SSLVERSION, curl_tls_versions(tls.tls_min, tls.tls_max));
  set_login(handle, how);
}

DeliveryOutcome outcome_of(CURLcode code, const SmtpDialog& dialog, const char* error_text) {
  if (code == CURLE_OK) {
    return {
        200, {}, dialog.refusals.empty() ? "" : "not all recipients get it: " + dialog.refusals};
  }
  if (dialog.auth_skipped) return {0, {}, "the server offers no AUTH: nothing was sent"};
  if (code == CURLE_USE_SSL_FAILED)
    return {0, {}, "the server offers no STARTTLS: nothing was sent (require_tls)"};
  // Only a rejection of this mail is permanent. A wrong password may be fixed in its file, and an
  // error in the server's greeting is not about this mail.
  const bool is_about_mail =
      code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR || code == CURLE_WEIRD_SERVER_REPLY;
  const bool final =
      is_about_mail && !dialog.refusals.empty() && !dialog.has_temporary_failure && dialog.greeted;
  if (!dialog.refusals.empty()) return {final ? 400 : 0, {}, "the server says " + dialog.refusals};
  return {0, {}, *error_text != '\0' ? error_text : curl_easy_strerror(code)};
}

}  // namespace

std::string_view mailbox_of(std::string_view address) {
  if (!one_line_text(address)) return {};
  if (address.ends_with('>') && address.rfind('<') != address.npos) {
    address = address.substr(address.rfind('<') + 1);
    address.remove_suffix(1);
  }
  const std::size_t at = address.find('@');
  const bool good = at != address.npos && at > 0 && at + 1 < address.size() &&
                    at == address.rfind('@') && address.find_first_of(" <>,;{}\"") == address.npos;
  return good ? address : std::string_view();
}

DeliveryOutcome send_mail(const Mail& mail, const Integration& how, const std::atomic<bool>& stop,
                          std::vector<std::string>& deferred) {
  if (mailbox_of(mail.from).empty())
    return {400, {}, "the sender " + in_quotes(mail.from) + " is not a valid address"};
  if (mail.to.empty()) return {400, {}, "it has no recipient"};
  initialise_curl();
  std::array<char, CURL_ERROR_SIZE> error_text{};
  SmtpDialog dialog{.needs_auth = !how.username.empty()};
  std::vector<std::string> boxes;
  const std::vector<std::string>& to = mail.only.empty() ? mail.to : mail.only;
  boxes.reserve(to.size());
  for (const std::string& one : to) boxes.push_back("<" + std::string(mailbox_of(one)) + ">");
  std::vector<std::string> head = head_of(mail);
  if (!mail.html.empty()) head.emplace_back("Content-Type: multipart/alternative");
  const List recipients = list_of(boxes);
  const List headers = list_of(head);
  const List connect_to = list_of({"::" + mail.server});  // the URL may name another host
  std::unique_ptr<curl_mime, decltype(&curl_mime_free)> parts(nullptr, curl_mime_free);
  Handle handle;  // destroyed before everything that it points to
  if (handle.get() == nullptr) return {0, {}, "out of memory"};
  parts.reset(curl_mime_init(handle.get()));
  add_part(parts.get(), mail.text, "text/plain; charset=utf-8");
  if (!mail.html.empty()) add_part(parts.get(), mail.html, "text/html; charset=utf-8");
  set_connection(handle, mail, how);
  if (!how.transport.server_name.empty()) handle.set(CURLOPT_CONNECT_TO, connect_to.get());
  handle.set(CURLOPT_MAIL_FROM, ("<" + std::string(mailbox_of(mail.from)) + ">").c_str());
  handle.set(CURLOPT_MAIL_RCPT, recipients.get());
  handle.set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);  // libcurl's own spelling
  handle.set(CURLOPT_HTTPHEADER, headers.get());
  handle.set(CURLOPT_MIMEPOST, parts.get());
  handle.set(CURLOPT_ERRORBUFFER, error_text.data());
  handle.set(CURLOPT_HEADERFUNCTION, &SmtpDialog::on_line);
  handle.set(CURLOPT_HEADERDATA, &dialog);
  handle.set(CURLOPT_NOPROGRESS, 0L);
  handle.set(CURLOPT_XFERINFODATA, &stop);
  handle.set(
      CURLOPT_XFERINFOFUNCTION,
      +[](void* stop_flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
        return *static_cast<const std::atomic<bool>*>(stop_flag) ? 1 : 0;
      });
  const CURLcode code = handle.perform();
  for (std::size_t i = 0; code == CURLE_OK && dialog.replies.size() >= to.size() && i < to.size();
       ++i) {
    if (dialog.replies[dialog.replies.size() - to.size() + i] == '4') deferred.push_back(to[i]);
  }
  DeliveryOutcome outcome = outcome_of(code, dialog, error_text.data());
  curl_off_t connected_us = 0;
  curl_easy_getinfo(handle.get(), CURLINFO_CONNECT_TIME_T, &connected_us);
  outcome.is_unsent = code != CURLE_OK && connected_us == 0;
  return outcome;
}

}  // namespace muster::alerting
