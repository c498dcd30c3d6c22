// What does the document for alerts say?
//
// Plain values: routes, receivers and all else of docs/ALERTING.md, checked and with every default
// filled in. agent/config/yaml_alerts.h reads it; whoever has one shares it and never changes it.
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
  std::string file{};  // on the master, read for each notification; empty: it is `text`
  std::string name{};  // of one that the masters keep: with_secrets() puts it into `text`

  [[nodiscard]] bool given() const { return !text.empty() || !file.empty() || !name.empty(); }
  bool operator==(const Secret&) const = default;
};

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

// How a server is reached: TLS and the proxy.
struct Transport {
  std::string ca_file{};
  std::string certificate_file{};
  std::string key_file{};
  bool verify_tls = true;
  std::string server_name{};  // that the certificate must have; empty: the host of the URL
  int tls_min = 0;            // 12 is TLS 1.2; 0: the library's default
  int tls_max = 0;
  bool http2 = false;  // it is offered in the TLS handshake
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
  std::vector<std::pair<std::string, std::string>> parameters{};  // with scope
  Transport transport{};
  bool operator==(const OAuth2&) const = default;
};

// The files of `templates`.
struct TemplateFiles {
  std::shared_ptr<const gotemplate::Templates> parsed{};  // null: only the default templates
  std::uint64_t digest = 0;                               // of their texts
  bool operator==(const TemplateFiles& other) const { return digest == other.digest; }
};

using Texts = std::map<std::string, std::string>;

// One way to a receiver: an item of webhook_configs, email_configs, ...
struct Integration {
  Channel channel = Channel::Webhook;
  std::string receiver{};
  std::string name{};  // "ops/webhook[0]": unique, and the same for as long as it keeps its place
  Secret url{};        // Email: its smarthost, host:port
  bool send_resolved = true;
  Secret key{};  // Webhook: for signatures; Email: for CRAM-MD5; others: the service's key or token
  Secret recipient{};  // Pushover: the user's key; Telegram: the chat, if it is in a file
  std::vector<std::pair<std::string, std::string>> headers{};  // secrets, too
  std::map<std::string, std::string> secret_headers{};  // Secret::name of those that have one
  std::string username{};  // with `password`: HTTP's Basic, or SMTP's AUTH
  Secret password{};
  std::string scheme = "Bearer";  // with `credentials`: the header Authorization
  Secret credentials{};
  SecretHeaders http_headers{};
  std::optional<OAuth2> oauth2{};
  Transport transport{};
  bool require_tls = true;             // Email
  std::optional<bool> implicit_tls{};  // Email; nothing: on port 465
  std::string auth_identity{};         // Email
  bool follow_redirects = true;
  Duration timeout = std::chrono::seconds(10);
  std::size_t max_alerts = 0;  // Webhook; 0: all
  std::string payload{};       // Webhook: JSON whose texts are templates; empty: none
  Texts texts{};               // by their keys in the document; most are templates
  Texts details{};             // `details`, or Email's headers: templates
  std::map<std::string, std::vector<Texts>> lists{};  // Slack's fields and the like: templates
  TemplateFiles templates{};
  std::string flaw{};  // why nothing can be sent, such as a placeholder for a server
  bool operator==(const Integration&) const = default;
};

struct Receiver {
  std::string name;
  std::vector<Integration> integrations{};  // none: nobody is told
};

struct Escalation {
  Duration after{};          // the first attempt at telling the route's receiver
  std::size_t receiver = 0;  // in Document::receivers
};

struct Route {
  std::string key = "{}";  // Alertmanager's: the matchers from the root down to it
  std::size_t twins = 0;   // routes before it with this key and this receiver
  Matchers matchers{};
  std::vector<std::size_t> receivers{};  // in Document::receivers; several only by muster.yaml
  std::vector<std::string> group_by{"alertname"};
  bool group_by_all = false;
  bool groups_by_default = true;  // nobody has set group_by: pagers group by incident_of()
  Duration group_wait = std::chrono::milliseconds(500);  // for more of the group to come along
  Duration group_interval = std::chrono::seconds(5);     // between two news of one group
  // Until somebody sets group_interval, a check that begins to fail waits a second at most.
  bool hurries_checks = true;
  Duration repeat_interval = std::chrono::hours(4);  // between reminders of what still fires
  std::vector<Escalation> escalate{};
  bool continues = false;                  // its later siblings are asked as well
  std::vector<std::string> mute_during{};  // names in Document::time_intervals
  std::vector<std::string> active_during{};
  std::vector<Route> routes{};
};

struct InhibitRule {
  Matchers source;
  Matchers target;
  std::vector<std::string> equal;
};

struct Document {
  Route route;
  std::vector<Receiver> receivers;
  std::vector<InhibitRule> inhibit_rules;
  std::map<std::string, TimeIntervals> time_intervals;
  std::optional<Integration> heartbeat;
  Duration heartbeat_interval = std::chrono::minutes(1);
  std::vector<Integration> alertmanagers;
  Duration resolve_timeout = std::chrono::minutes(5);
  NodeRules nodes;
  std::vector<NodeRule> workload_rules;  // the coordinator evaluates them
  std::string for_nodes = "{}";          // `nodes` as a document of its own, without a secret
  std::string shown = "{}";              // all as it was written, as JSON, without a secret
  std::vector<std::string> warnings;     // what this machine lacks for it
  std::vector<std::string> secrets;      // every Secret::name, sorted
  std::vector<std::string> advice;  // with Reading::advises: likely mistakes, with their places
  std::string novelty;  // the first thing that no master before kGoTemplatesSince reads, if any
};

inline constexpr std::uint32_t kGoTemplatesSince = 11;  // kStateVersion

[[nodiscard]] std::vector<Secret*> secrets_of(Integration& integration);

// The names that Document::secrets is to have.
[[nodiscard]] std::vector<std::string> secrets_in(Document& document);
// With their values, less the line end behind each. One that is none, or no line, is a warning.
[[nodiscard]] Document with_secrets(Document document,
                                    const std::function<Result<Blob>(const std::string&)>& open);

struct Reading {                // of a document
  std::string file = "alerts";  // what problems begin with
  Duration over_max = std::chrono::hours(24 * 31);
  bool stored = false;  // it was taken before: what this machine lacks is no reason to refuse it
  bool advises =
      false;  // Go templates are examined, which may take long: not on the control thread
};
// InvalidArgument: every problem, each on a line with its place. From outside, as cores know no
// YAML.
using ReadDocument =
    std::function<Result<std::shared_ptr<const Document>>(std::string_view text, const Reading&)>;

// Document::for_nodes with NodeRules::node_labels.
[[nodiscard]] std::string with_node_labels(std::string for_nodes,
                                           const std::map<std::string, std::string>& labels);

}  // namespace muster::alerting
