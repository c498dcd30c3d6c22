// The part of the document for alerts that says where notifications go. What is wrong with a secret
// is said without quoting it.
#include <algorithm>
#include <array>
#include <span>

#include "agent/config/urls.h"
#include "agent/config/yaml_alert_parts.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/mustache_templates.h"
#include "alerting/receivers/openssl_digests.h"
#include "alerting/receivers/wording.h"
#include "alerting/routing.h"
#include "base/problem.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;
using alerting::Channel;
using alerting::Integration;
using alerting::Secret;

constexpr std::size_t kReceiversMax = 256;
constexpr std::size_t kEachMax = 16;  // configs of one kind, Alertmanagers, headers, details
constexpr std::size_t kRecipientsMax = 100;
constexpr std::size_t kNameBytesMax = 128;

constexpr std::string_view kLacks =
    "muster has no such receiver: write webhook_configs with a payload";
constexpr std::array kOtherReceivers{
    ForeignKey{"discord_configs", kLacks},
    ForeignKey{"jira_configs", kLacks},
    ForeignKey{"opsgenie_configs", kLacks},
    ForeignKey{"pushover_configs", kLacks},
    ForeignKey{"rocketchat_configs", kLacks},
    ForeignKey{"sns_configs", kLacks},
    ForeignKey{"victorops_configs", kLacks},
    ForeignKey{"webex_configs", kLacks},
    ForeignKey{"wechat_configs", kLacks},
    ForeignKey{"msteams_configs",
               "Microsoft has retired those connectors: write msteamsv2_configs"}};
constexpr std::array kOtherPagerDuty{
    ForeignKey{"service_key", "only the Events API v2 is spoken: write routing_key"}};
constexpr std::array kOtherHttp{ForeignKey{"proxy_url", "muster uses no proxy"},
                                ForeignKey{"oauth2", "muster has no OAuth: write authorization"}};

bool read_path(const YamlNode& from, std::string& out) {
  if (!from.read(out)) return false;
  if (!out.starts_with('/') || !one_line_text(out))
    from.wrong("expected an absolute path, on the masters");
  return true;
}

// {secret: NAME}. False: it is something else, which is not shown.
bool read_secret_name(const YamlNode& from, std::string& out) {
  const YamlNode name = from.is_mapping() ? from.key("secret") : from;
  if (!from.is_mapping() || !name.is_text()) {
    from.conceal();
    return false;
  }
  name.read(out);
  if (!valid_name(out)) name.wrong("expected the name of a secret, as in `muster secret list`");
  return true;
}

void refuse_concealed(const YamlNode& from, const std::string& text) {
  if (text == YamlNode::kConcealed)
    from.wrong("this is how a secret is shown: write the secret itself");
}

// KEY or KEY_file. False: it is not there inline.
bool read_secret(const YamlNode& from, const std::string& key, Secret& out) {
  const YamlNode text = from.key(key);
  const YamlNode file = from.key(key + "_file");
  if (text.present() && file.present()) file.wrong("write either this or " + key);
  if (text.present() || file.present()) out = {};
  read_path(file, out.file);
  if (read_secret_name(text, out.name) || !text.read(out.text)) return false;
  refuse_concealed(text, out.text);
  if (out.text.empty() || !one_line_text(out.text)) text.wrong("expected one line of text");
  return true;
}

void check_url(const YamlNode& from, const std::string& url) {
  if (!is_http_url(url)) return from.wrong("expected a URL that begins with http:// or https://");
  if (const std::string why = url_problem(url); !why.empty()) from.wrong(why);
}

void read_url(const YamlNode& from, const std::string& key, Secret& out) {
  if (read_secret(from, key, out)) check_url(from.key(key), out.text);
}

void need(const YamlNode& from, const std::string& key, bool has) {
  if (!has) from.key(key).require("write it, or " + key + "_file");
}

void read_template(const YamlNode& from, std::string& out) {
  if (!from.read(out)) return;
  if (const Status good = alerting::check_template(out); !good) from.wrong(good.error().text);
}

void read_templates(const YamlNode& from, std::initializer_list<const char*> keys,
                    Integration& out) {
  for (const char* key : keys) {
    if (const YamlNode node = from.key(key); node.present()) read_template(node, out.texts[key]);
  }
}

void read_tls(const YamlNode& from, Integration& out) {
  read_path(from.key("ca_file"), out.ca_file);
  read_path(from.key("cert_file"), out.certificate_file);
  read_path(from.key("key_file"), out.key_file);
  bool skip = false;
  if (from.key("insecure_skip_verify").read(skip)) out.verify_tls = !skip;
}

void read_http(const YamlNode& from, Integration& out) {
  from.foreign(kOtherHttp);
  const YamlNode basic = from.key("basic_auth");
  const YamlNode authorization = from.key("authorization");
  if (basic.present()) basic.key("username").require("write who asks");
  basic.key("username").read(out.username);
  read_secret(basic, "password", out.password);
  if (authorization.key("type").read(out.scheme) && !workloads::valid_header(out.scheme, "")) {
    authorization.key("type").wrong("expected a word such as Bearer");
  }
  read_secret(authorization, "credentials", out.credentials);
  if (authorization.present()) need(authorization, "credentials", out.credentials.given());
  if (basic.present() && authorization.present()) basic.wrong("write either this or authorization");
  read_tls(from.key("tls_config"), out);
  from.key("follow_redirects").read(out.follow_redirects);
}

void read_webhook(const YamlNode& from, Integration& out) {
  read_url(from, "url", out.url);
  need(from, "url", out.url.given());
  from.key("max_alerts").read_number<std::size_t>(out.max_alerts, 0, 1'000'000);
  if (read_secret(from, "secret", out.key) && !alerting::signing_key(out.key.text)) {
    from.key("secret").wrong(
        "expected whsec_ and base64 of 24 to 64 bytes: `openssl rand -base64 32` makes those");
  }
  for (const auto& [name, node] : from.key("headers").entries(kEachMax)) {
    std::string& value = out.headers.emplace_back(name, "").second;
    std::string secret;
    if (read_secret_name(node, secret)) out.secret_headers[name] = secret;
    if ((!secret.empty() || node.read(value)) && !workloads::valid_header(name, value))
      node.wrong("is not a header that HTTP can carry");
  }
  const YamlNode payload = from.key("payload");
  if (!payload.present()) return;
  out.payload = payload.json(true);
  payload.conceal();  // many services take their token there
  if (const Status good = alerting::check_payload(out.payload); !good)
    payload.wrong(good.error().text);
}

void read_address(const YamlNode& from, const std::string& address) {
  if (alerting::mailbox_of(address).empty())
    from.wrong(in_quotes(address) + " is no address such as ops@example.org");
}

// `prefix`: smtp_ in `global`.
void read_server(const YamlNode& from, const std::string& prefix, Integration& out) {
  Address server;
  if (from.key(prefix + "smarthost").read_address(server)) out.url.text = server.text();
  if (std::string sender; from.key(prefix + "from").read(sender))
    read_address(from.key(prefix + "from"), out.texts["from"] = sender);
  if (std::string hello; from.key(prefix + "hello").read(hello)) {
    if (!parse_address(hello + ":25"))
      from.key(prefix + "hello").wrong("expected the name of a host");
    out.texts["hello"] = hello;
  }
  from.key(prefix + "auth_username").read(out.username);
  read_secret(from, prefix + "auth_password", out.password);
  from.key(prefix + "require_tls").read(out.require_tls);
}

void read_email(const YamlNode& from, Integration& out) {
  read_server(from, "", out);
  if (!out.url.given()) from.key("smarthost").require("write the mail server as host:port");
  if (!out.texts.contains("from")) from.key("from").require("write the sender's address");
  if (!out.username.empty()) need(from, "auth_password", out.password.given());
  if (out.password.given() && out.username.empty())
    from.key("auth_username").require("there is a password");
  const auto server = parse_address(out.url.text);
  if (!out.username.empty() && !out.require_tls && server && server->port != 465 &&
      !is_loopback(server->host)) {
    from.wrong("its password would cross the network in the clear: take require_tls: false away");
  }
  std::string all;
  if (from.key("to").require("write who gets it") && from.key("to").read(all)) {
    out.to = alerting::addresses_in(all);
    if (out.to.size() > kRecipientsMax)
      from.key("to").wrong("more than " + std::to_string(kRecipientsMax));
    for (const std::string& one : out.to) read_address(from.key("to"), one);
  }
  read_tls(from.key("tls_config"), out);
  read_templates(from, {"text", "html"}, out);
  for (const auto& [name, node] : from.key("headers").entries(kEachMax)) {
    constexpr std::array<std::string_view, 6> kOwn{"to",         "from",         "date",
                                                   "message-id", "content-type", "mime-version"};
    const std::string small = lower_case(name);
    if (!workloads::valid_header(name, "")) node.wrong("is no name of a header");
    if (std::find(kOwn.begin(), kOwn.end(), small) != kOwn.end())
      node.wrong("muster writes this header itself");
    if (small == "bcc")
      node.wrong("all would see it, and none of them get the mail: add an item to email_configs");
    read_template(node, out.details[small == "subject" ? "Subject" : name]);
  }
}

void read_slack(const YamlNode& from, Integration& out) {
  read_url(from, "api_url", out.url);
  need(from, "api_url", out.url.given());
  read_templates(from,
                 {"channel", "username", "icon_emoji", "icon_url", "title", "title_link", "pretext",
                  "text", "fallback", "footer", "color"},
                 out);
}

void read_teams(const YamlNode& from, Integration& out) {
  read_url(from, "webhook_url", out.url);
  need(from, "webhook_url", out.url.given());
  read_templates(from, {"title", "text"}, out);
}

void read_pagerduty(const YamlNode& from, Integration& out) {
  from.foreign(kOtherPagerDuty);
  read_url(from, "url", out.url);
  read_secret(from, "routing_key", out.key);
  need(from, "routing_key", out.key.given());
  read_templates(
      from,
      {"description", "severity", "source", "class", "component", "group", "client", "client_url"},
      out);
  for (const auto& [name, node] : from.key("details").entries(kEachMax))
    read_template(node, out.details[name]);
}

void read_telegram(const YamlNode& from, Integration& out) {
  read_url(from, "api_url", out.url);
  read_secret(from, "bot_token", out.key);
  need(from, "bot_token", out.key.given());
  from.key("chat_id").require("write the number of the chat");
  constexpr std::int64_t kMost = std::int64_t{1} << 53;
  for (const char* key : {"chat_id", "message_thread_id"}) {
    if (std::int64_t id = 0; from.key(key).read_number(id, -kMost, kMost))
      out.texts[key] = std::to_string(id);
  }
  if (bool quiet = false; from.key("disable_notifications").read(quiet) && quiet)
    out.texts["disable_notifications"] = "true";
  if (std::string mode; from.key("parse_mode").read(mode)) {
    const bool known = mode.empty() || mode == "HTML" || mode == "Markdown" || mode == "MarkdownV2";
    if (!known) from.key("parse_mode").wrong("expected HTML, Markdown, MarkdownV2 or \"\"");
    out.texts["parse_mode"] = mode;
  }
  read_templates(from, {"message"}, out);
}

void read_ntfy(const YamlNode& from, Integration& out) {
  read_url(from, "url", out.url);
  need(from, "url", out.url.given());
  read_templates(from, {"title", "message", "priority", "tags"}, out);
}

struct Kind {
  const char* name;  // before _configs
  void (*read)(const YamlNode&, Integration&);
  Integration usual;
};

// With Alertmanager's defaults, and what `global` says.
std::vector<Kind> kinds_under(const YamlNode& global) {
  Integration email{.channel = Channel::Email, .send_resolved = false, .timeout = 30s};
  Integration slack{.channel = Channel::Slack, .send_resolved = false};
  Integration pagerduty{.channel = Channel::PagerDuty,
                        .url = {"https://events.pagerduty.com/v2/enqueue"}};
  Integration telegram{.channel = Channel::Telegram, .url = {"https://api.telegram.org"}};
  read_server(global, "smtp_", email);
  read_url(global, "slack_api_url", slack.url);
  read_url(global, "pagerduty_url", pagerduty.url);
  read_url(global, "telegram_api_url", telegram.url);
  return {{"webhook", read_webhook, {}},
          {"email", read_email, email},
          {"slack", read_slack, slack},
          {"msteamsv2", read_teams, {.channel = Channel::Teams}},
          {"pagerduty", read_pagerduty, pagerduty},
          {"telegram", read_telegram, telegram},
          {"ntfy", read_ntfy, {.channel = Channel::Ntfy}}};
}

void read_receiver(const YamlNode& from, const std::vector<Kind>& kinds, alerting::Document& out) {
  alerting::Receiver receiver;
  from.foreign(kOtherReceivers);
  const YamlNode name = from.key("name");
  name.require("routes call it by that");
  if (name.read(receiver.name) && (receiver.name.empty() || receiver.name.size() > kNameBytesMax ||
                                   !one_line_text(receiver.name))) {
    name.wrong("expected a line of 1 to " + std::to_string(kNameBytesMax) + " bytes");
  }
  if (alerting::receiver_called(out, receiver.name) != nullptr)
    name.wrong(in_quotes(receiver.name) + " is listed twice");
  for (const Kind& kind : kinds) {
    std::size_t place = 0;
    for (const YamlNode& item :
         from.key(std::string(kind.name) + "_configs").items(kEachMax, "a list")) {
      Integration& to = receiver.integrations.emplace_back(kind.usual);
      to.receiver = receiver.name;
      to.name = receiver.name + "/" + kind.name + "[" + std::to_string(place++) + "]";
      kind.read(item, to);
      item.key("send_resolved").read(to.send_resolved);
      read_between(item.key("timeout"), to.timeout, 100ms, 5min);
      if (to.channel != Channel::Email) read_http(item.key("http_config"), to);
    }
  }
  out.receivers.push_back(std::move(receiver));
}

// A URL, or {url, http_config}.
Integration read_target(const YamlNode& from, Channel channel, const std::string& name) {
  Integration to{.channel = channel, .receiver = name, .name = name};
  if (from.is_text()) {
    from.conceal();
    if (!from.read(to.url.text)) return to;
    refuse_concealed(from, to.url.text);
    check_url(from, to.url.text);
    return to;
  }
  read_url(from, "url", to.url);
  need(from, "url", to.url.given());
  read_http(from.key("http_config"), to);
  return to;
}

}  // namespace

void read_receivers(const YamlNode& root, alerting::Document& out) {
  const std::vector<Kind> kinds = kinds_under(root.key("global"));
  for (const YamlNode& item : root.key("receivers").items(kReceiversMax, "a list of receivers")) {
    read_receiver(item, kinds, out);
  }
  if (const YamlNode heartbeat = root.key("heartbeat"); heartbeat.present()) {
    out.heartbeat = read_target(heartbeat, Channel::Heartbeat, "heartbeat");
    if (!heartbeat.is_text())
      read_between(heartbeat.key("interval"), out.heartbeat_interval, 1s, 24h);
  }
  for (const YamlNode& item : root.key("alertmanagers").items(kEachMax, "a list of URLs")) {
    const std::string name = "alertmanagers[" + std::to_string(out.alertmanagers.size()) + "]";
    out.alertmanagers.push_back(read_target(item, Channel::Alertmanager, name));
  }
}

}  // namespace muster::agent
