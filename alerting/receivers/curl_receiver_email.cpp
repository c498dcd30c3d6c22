// The receiver `email_configs`, with its defaults in `global.smtp_*`. curl_mail.h sends the mail.
//
// Driver (YAML, templates; no IO).
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "alerting/receivers/curl_mail.h"
#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"
#include "alerting/receivers/yaml_alert_http.h"
#include "base/problem.h"
#include "workloads/spec/workload_check.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kMailBytesMax = std::size_t{1} << 20;

constexpr std::array kEmailDefaultTexts{
    DefaultText{"Subject", "email.default.subject"},
    DefaultText{"html", "email.default.html"},
};

void read_addresses(const YamlNode& from, const std::string& key, AlertValues& values,
                    Integration& out) {
  std::string text;
  if (!from.read(text)) return;
  out.texts[key] = text;
  const std::vector<std::string> all = key == "to" ? addresses_in(text) : std::vector{text};
  if (all.size() > kRecipientsMax) from.wrong("more than " + std::to_string(kRecipientsMax));
  const bool has_tags = text.find("{{") != std::string::npos;
  for (const std::string& one : all) {
    if (!mailbox_of(one).empty()) continue;
    if (has_tags) return void(values.text(from, text));
    const std::string address = trimmed_text(one);
    if (!address.empty() && mailbox_of(address).empty())
      values.warn(from, in_quotes(one) +
                            " is not an address such as ops@example.org, so the mail will fail");
  }
}

void read_smarthost(const YamlNode& from, AlertValues& values, Integration& out) {
  std::string text;
  if (!from.read(text)) return;
  const Result<Address> server = parse_address(text);
  out.url.text = server ? server->text() : text;
  out.config_error = server ? "" : "its smarthost is wrong: " + server.error().text;
  if (server) return;
  // Alertmanager accepts any text with one colon, such as a placeholder.
  if (std::ranges::count(text, ':') != 1) return from.wrong(server.error().text);
  values.warn(from, server.error().text + "; no mail can be sent");
}

void check_login(const YamlNode& from, AlertValues& values, Integration& out) {
  const bool has_secret = out.password.given() || out.key.given();
  if (out.username.empty() == has_secret) {
    values.warn(from, std::string("has no ") + (has_secret ? "auth_username" : "auth_password") +
                          ", so muster does not log in");
    out.username.clear();
  }
  const auto server = parse_address(out.url.text);
  if (out.username.empty() || out.require_tls || !server || is_loopback(server->host) ||
      out.implicit_tls.value_or(server->port == 465)) {
    return;
  }
  values.warn(from,
              "muster never sends a password unencrypted, so it requires STARTTLS here despite "
              "require_tls: false");
  out.require_tls = true;
}

void read_mail_headers(const YamlNode& from, AlertValues& values, Integration& out) {
  constexpr std::array<std::string_view, 5> kGeneratedHeaders{
      "date", "message-id", "content-type", "mime-version", "content-transfer-encoding"};
  for (const auto& [name, node] : from.entries(kAlertHeadersMax)) {
    const std::string lower_name = lower_case(name);
    if (!workloads::valid_header(name, "")) node.wrong("is not a valid header name");
    if (lower_name == "bcc")
      node.wrong(
          "every recipient would see this header, and its addresses would get no mail: add an item "
          "to email_configs");
    std::string text;
    if (!values.text(node, text)) continue;
    if (std::ranges::find(kGeneratedHeaders, lower_name) == kGeneratedHeaders.end()) {
      out.details[lower_name == "subject" ? "Subject" : name] = text;
    } else {
      values.warn(node, "is ignored: muster writes this header itself");
    }
  }
}

// `prefix` starts each key: "smtp_" in `global`, otherwise "".
void read_mail_server(const YamlNode& from, const std::string& prefix, AlertValues& values,
                      Integration& out) {
  const auto key = [&](const char* name) { return values.given(from, prefix + name); };
  read_smarthost(key("smarthost"), values, out);
  read_addresses(key("from"), "from", values, out);
  if (std::string hello; key("hello").read(hello)) {
    if (parse_address(hello + ":25")) {
      out.texts["hello"] = hello;
    } else {
      values.warn(key("hello"), "is not a valid host name, so the master's own name is used");
    }
  }
  key("auth_username").read(out.username);
  key("auth_identity").read(out.auth_identity);
  values.secret(from, prefix + "auth_password", out.password);
  values.secret(from, prefix + "auth_secret", out.key);
  key("require_tls").read(out.require_tls);
  if (bool implicit = false; key("force_implicit_tls").read(implicit)) out.implicit_tls = implicit;
  const YamlNode tls = from.key(prefix + "tls_config");
  if (tls.is_mapping()) out.transport = {};
  read_tls_config(tls, values, out.transport);
}

void set_email_defaults(const YamlNode& global, AlertValues& values, Integration& out) {
  out.send_resolved = false;
  read_mail_server(global, "smtp_", values, out);
}

void read_email(const YamlNode& from, AlertValues& values, Integration& out) {
  read_mail_server(from, "", values, out);
  if (!out.url.given()) require_value(from, "smarthost", "write the mail server as host:port");
  if (!out.texts.contains("from")) require_value(from, "from", "write the sender's address");
  check_login(from, values, out);
  require_value(from, "to", "write the recipients' addresses");
  read_addresses(values.given(from, "to"), "to", values, out);
  values.texts(from, {"text"}, out.texts);
  values.texts(from, {"html"}, out.texts, gotemplate::Format::Html);
  read_mail_headers(from.key("headers"), values, out);
}

// An address has no default. If its template fails, the template text is used literally.
std::string address_field(MessageTexts& texts, const std::string& key) {
  const auto found = texts.to().texts.find(key);
  if (found == texts.to().texts.end()) return {};
  return trimmed_text(on_one_line(texts.render(key, found->second).value_or(found->second)));
}

void add_mail_headers(MessageTexts& texts, Mail& mail) {
  std::string subject = title_of(texts.notification());
  for (const auto& [name, one] : texts.to().details) {
    const std::optional<std::string> value = texts.render(name, one);
    if (!value) continue;
    const std::string small = lower_case(name);
    const std::string addresses = addresses_text(addresses_in(cut_text(*value, kTitleBytesMax)));
    if (name == "Subject") {
      subject = is_go_template(one) ? trimmed_text(*value) : *value;
    } else if (small == "to" || small == "from") {
      (small == "to" ? mail.shown_to : mail.shown_from) = addresses;
    } else {
      const bool has_addresses = small == "reply-to" || small == "cc";
      mail.headers.push_back(name + ": " +
                             (has_addresses ? addresses : header_text(*value, "\r\n ")));
    }
  }
  mail.headers.push_back("Subject: " + header_text(subject, "\r\n "));
}

}  // namespace

const ReceiverKind kEmailReceiver{
    .name = "email",
    .read = read_email,
    .compose = nullptr,
    .set_defaults = set_email_defaults,
    .default_texts = kEmailDefaultTexts,
};

Mail mail_for(const Integration& to, const Notification& notification) {
  MessageTexts texts(to, notification);
  Mail mail;
  mail.server = to.url.text;
  mail.hello = texts.field("hello");
  mail.from = address_field(texts, "from");
  for (std::string& one : addresses_in(address_field(texts, "to"))) {
    if (mailbox_of(one).empty()) {
      if (!one.empty()) texts.report("the recipient " + in_quotes(one) + " is not a valid address");
    } else if (mail.to.size() < kRecipientsMax) {
      mail.to.push_back(std::move(one));
    } else {
      texts.report("a mail has at most " + std::to_string(kRecipientsMax) + " recipients");
    }
  }
  mail.at = notification.at;
  mail.id = notification.idempotency_key;
  add_mail_headers(texts, mail);
  mail.text = cut_text(texts.field("text", "{{text}}\n{{externalURL}}\n"), kMailBytesMax);
  mail.html = cut_text(texts.field("html", "", html_style()), kMailBytesMax);
  mail.problems = texts.problems();
  return mail;
}

}  // namespace muster::alerting
