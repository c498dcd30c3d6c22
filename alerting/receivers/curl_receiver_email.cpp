// Reads the mail settings of the alerting configuration: `email_configs` and `global.smtp_*`.
#include <algorithm>
#include <array>

#include "alerting/receivers/curl_mail.h"
#include "alerting/receivers/wording.h"
#include "alerting/config/yaml_alert_parts.h"
#include "base/problem.h"
#include "workloads/spec/workload_check.h"

namespace muster::alerting {
namespace {

void read_addresses(const YamlNode& from, const std::string& key, AlertValues& values,
                    Integration& out) {
  std::string text;
  if (!from.read(text)) return;
  out.texts[key] = text;
  const std::vector<std::string> all = key == "to" ? addresses_in(text) : std::vector{text};
  if (all.size() > kRecipientsMax) from.wrong("more than " + std::to_string(kRecipientsMax));
  const bool has_tags = text.find("{{") != std::string::npos;
  if (has_tags) values.note_new_feature(from, "a template");
  for (const std::string& one : all) {
    if (!mailbox_of(one).empty()) continue;
    if (has_tags) return void(values.text(from, text));
    values.note_new_feature(from, "the value");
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
    if (lower_name == "to" || lower_name == "from") values.note_new_feature(node, "the header");
    std::string text;
    if (!values.text(node, text)) continue;
    if (std::ranges::find(kGeneratedHeaders, lower_name) == kGeneratedHeaders.end()) {
      out.details[lower_name == "subject" ? "Subject" : name] = text;
    } else {
      values.warn(node, "is ignored: muster writes this header itself");
    }
  }
}

}  // namespace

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

void read_email(const YamlNode& from, AlertValues& values, Integration& out) {
  values.note_new_keys(from, {"auth_identity", "auth_secret", "force_implicit_tls"});
  read_mail_server(from, "", values, out);
  if (!out.url.given()) require_value(from, "smarthost", "write the mail server as host:port");
  if (!out.texts.contains("from")) require_value(from, "from", "write the sender's address");
  check_login(from, values, out);
  require_value(from, "to", "write the recipients' addresses");
  read_addresses(values.given(from, "to"), "to", values, out);
  values.texts(from, {"text"}, out.texts);
  values.texts(from, {"html"}, out.texts, AlertValues::Format::Html);
  read_mail_headers(from.key("headers"), values, out);
}

}  // namespace muster::alerting
