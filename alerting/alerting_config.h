// Defines the alerting configuration (`AlertingConfig`): routes, receivers, rules and everything
// else in docs/ALERTING.md.
//
// Plain values, validated and with all defaults filled in. alerting/config/yaml_alerts.h parses the
// configuration. A parsed AlertingConfig is shared and never modified.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "alerting/matchers.h"
#include "alerting/node_rule.h"
#include "alerting/time_intervals.h"
#include "base/error.h"
#include "base/model/key_value.h"
#include "base/time.h"

namespace muster::alerting {

namespace gotemplate {
class Templates;
}

struct Secret {
  std::string text{};
  std::string file{};  // a file on the master, read for each notification; if empty, `text` is used
  std::string name{};  // the name of a cluster secret; with_secrets() puts its value into `text`

  [[nodiscard]] bool given() const { return !text.empty() || !file.empty() || !name.empty(); }
  bool operator==(const Secret&) const = default;
};

// The kind of an integration. alerting/receivers/curl_receiver_kind.h says what each kind does.
enum class Channel {
  Webhook,
  Email,
  Slack,
  Teams,
  PagerDuty,
  Telegram,
  Ntfy,
  Alertmanager,
  Heartbeat,
  Discord,
  Pushover,
  Opsgenie
};

using SecretHeaders = std::vector<std::pair<std::string, Secret>>;

// The TLS and proxy settings for connecting to a server.
struct Transport {
  std::string ca_file{};
  std::string certificate_file{};
  std::string key_file{};
  bool verify_tls = true;
  std::string server_name{};  // the name that the certificate must have; empty for the URL's host
  int tls_min = 0;            // 12 is TLS 1.2; 0: the library's default
  int tls_max = 0;
  bool http2 = false;  // whether HTTP/2 is offered in the TLS handshake
  Secret proxy{};      // a URL, which may hold a password
  std::string no_proxy{};
  bool proxy_from_environment = false;
  SecretHeaders proxy_headers{};
  bool operator==(const Transport&) const = default;
};

// The client credentials grant of RFC 6749, 4.4.
struct OAuth2 {
  std::string client_id{};
  Secret client_secret{};
  Secret token_url{};
  std::vector<std::pair<std::string, std::string>> parameters{};  // including scope
  Transport transport{};
  bool operator==(const OAuth2&) const = default;
};

// The files listed under `templates`.
struct TemplateFiles {
  std::shared_ptr<const gotemplate::Templates> parsed{};  // null: only the default templates
  std::uint64_t digest = 0;                               // of the files' contents
  bool operator==(const TemplateFiles& other) const { return digest == other.digest; }
};

using Texts = std::map<std::string, std::string>;

// One destination of a receiver: an item of webhook_configs, email_configs, ...
struct Integration {
  Channel channel = Channel::Webhook;
  std::string receiver{};
  // Such as "ops/webhook[0]". Unique, and stable while the item keeps its position in the list.
  std::string name{};
  Secret url{};  // Email: the smarthost, as host:port
  bool send_resolved = true;
  // A pager (PagerDuty, Opsgenie) keeps one incident per alert group, and notifies people only when
  // an incident is opened.
  bool is_pager = false;
  // Webhook: the signing key. Email: the CRAM-MD5 secret. Others: the service's key or token.
  Secret key{};
  Secret recipient{};  // Pushover: the user key. Telegram: the chat ID, if it is in a file.
  std::vector<std::pair<std::string, std::string>> headers{};  // the values count as secrets
  // Maps a header to the Secret::name of its value.
  std::map<std::string, std::string> secret_headers{};
  std::string username{};  // with `password`: HTTP Basic authentication, or SMTP AUTH
  Secret password{};
  std::string scheme = "Bearer";  // with `credentials`: the Authorization header
  Secret credentials{};
  SecretHeaders http_headers{};
  std::optional<OAuth2> oauth2{};
  Transport transport{};
  bool require_tls = true;             // Email
  std::optional<bool> implicit_tls{};  // Email; if unset, TLS is implicit on port 465
  std::string auth_identity{};         // Email
  bool follow_redirects = true;
  Duration timeout = std::chrono::seconds(10);
  std::size_t max_alerts = 0;  // Webhook; 0 means no limit
  std::string payload{};       // Webhook: JSON whose strings are templates; empty if not set
  Texts texts{};               // by configuration key; most values are templates
  Texts details{};             // templates: `details`, or the headers of Email
  std::map<std::string, std::vector<Texts>> lists{};  // templates: Slack's fields and similar lists
  TemplateFiles templates{};
  // Why nothing can be sent, such as a placeholder in place of a server; empty if there is no
  // error.
  std::string config_error{};
  bool operator==(const Integration&) const = default;
};

struct Receiver {
  std::string name;
  std::vector<Integration> integrations{};  // if empty, nobody is notified
};

struct Escalation {
  Duration after{};          // counted from the first attempt to notify the route's receiver
  std::size_t receiver = 0;  // an index into AlertingConfig::receivers
};

struct Route {
  std::string key = "{}";           // as in Alertmanager: the matchers from the root to this route
  std::size_t duplicate_index = 0;  // the number of earlier routes with the same key and receiver
  Matchers matchers{};
  // Indexes into AlertingConfig::receivers. Only muster.yaml can give a route several receivers.
  std::vector<std::size_t> receivers{};
  std::vector<std::string> group_by{"alertname"};
  bool group_by_all = false;
  bool groups_by_default = true;  // group_by is not set, so messages follow incidents
  // How long to wait for more alerts of the group.
  Duration group_wait = std::chrono::milliseconds(500);
  bool waits_by_default = true;  // group_wait is not set, so people wait for kPersonWaits
  // The minimum time between two notifications of a group.
  Duration group_interval = std::chrono::seconds(5);
  // Unless group_interval is set, the alert of a newly failing check waits at most one second.
  bool hurries_checks = true;
  Duration repeat_interval = std::chrono::hours(4);  // the time between reminders of firing alerts
  std::vector<Escalation> escalate{};
  bool continues = false;  // `continue`: the following sibling routes are also tried
  std::vector<std::string> mute_during{};  // names in AlertingConfig::time_intervals
  std::vector<std::string> active_during{};
  std::vector<Route> routes{};
};

struct InhibitRule {
  Matchers source;
  Matchers target;
  std::vector<std::string> equal;
};

struct AlertingConfig {
  Route route;
  std::vector<Receiver> receivers;
  std::vector<InhibitRule> inhibit_rules;
  std::map<std::string, TimeIntervals> time_intervals;
  std::optional<Integration> heartbeat;
  Duration heartbeat_interval = std::chrono::minutes(1);
  std::vector<Integration> alertmanagers;
  Duration resolve_timeout = std::chrono::minutes(5);
  NodeRules nodes;
  std::vector<NodeRule> workload_rules;  // evaluated by the coordinator
  std::string for_nodes = "{}";          // `nodes` as a separate document, without secrets
  std::string shown = "{}";              // the configuration as written, in JSON, without secrets
  std::vector<std::string> warnings;     // what the configuration needs and this machine lacks
  std::vector<std::string> secrets;      // every Secret::name, sorted
  // Likely mistakes and their locations. Filled only with ConfigReadOptions::wants_advice.
  std::vector<std::string> advice;
};

[[nodiscard]] std::vector<Secret*> secrets_of(Integration& integration);

// Returns the names that belong in AlertingConfig::secrets.
[[nodiscard]] std::vector<std::string> secrets_in(AlertingConfig& config);
// Fills in the values of cluster secrets, without trailing line breaks. A secret that cannot be
// read, or is not one line of text, adds a warning.
[[nodiscard]] AlertingConfig with_secrets(
    AlertingConfig config, const std::function<Result<Blob>(const std::string&)>& open);

struct ConfigReadOptions {
  std::string file = "alerts";  // the prefix of error messages
  Duration over_max = std::chrono::hours(24 * 31);
  // The configuration was accepted earlier, so it is not rejected for what this machine lacks.
  bool stored = false;
  // Also analyze Go templates. That can be slow, so never set this on the control thread.
  bool wants_advice = false;
};
// Parses an alerting configuration. An InvalidArgument error lists every problem with its location,
// one per line. The function is injected, because cores cannot parse YAML.
using ReadConfig = std::function<Result<std::shared_ptr<const AlertingConfig>>(
    std::string_view text, const ConfigReadOptions&)>;

// Adds NodeRules::node_labels to the text of AlertingConfig::for_nodes.
[[nodiscard]] std::string with_node_labels(std::string for_nodes,
                                           const std::map<std::string, std::string>& labels);

}  // namespace muster::alerting
