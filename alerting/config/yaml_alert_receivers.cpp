// Reads the destinations of notifications in the alerting configuration.
#include <array>

#include "alerting/config/yaml_alert_parts.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/yaml_alert_http.h"
#include "alerting/routing.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kReceiversMax = 256;
constexpr std::size_t kConfigsMax = 16;  // configs of one kind in a receiver; also `alertmanagers`
constexpr std::size_t kNameBytesMax = 128;

constexpr std::string_view kUnsupported =
    "muster has no such receiver: write webhook_configs with a payload";
constexpr std::array kOtherReceivers{
    ForeignKey{"incidentio_configs", kUnsupported},
    ForeignKey{"jira_configs", kUnsupported},
    ForeignKey{"mattermost_configs", "muster has no such receiver: Mattermost takes slack_configs"},
    ForeignKey{"rocketchat_configs", kUnsupported},
    ForeignKey{"sns_configs", kUnsupported},
    ForeignKey{"victorops_configs", kUnsupported},
    ForeignKey{"webex_configs", kUnsupported},
    ForeignKey{"wechat_configs", kUnsupported},
    ForeignKey{"msteams_configs",
               "Microsoft has retired those connectors: write msteamsv2_configs"}};

// Many files have these keys, copied from an example, although no receiver uses them.
void skip_defaults_of_other_receivers(const YamlNode& global, AlertValues& values) {
  for (const std::string name :
       {"jira_api_url", "mattermost_webhook_url", "rocketchat_api_url", "rocketchat_token",
        "rocketchat_token_id", "victorops_api_key", "victorops_api_url", "webex_api_url",
        "wechat_api_corp_id", "wechat_api_secret", "wechat_api_url"}) {
    for (const std::string& key : {name, name + "_file"}) {
      if (!global.has(key)) continue;
      global.key(key).conceal();
      values.warn(global.key(key), "has no effect: muster has no such receiver");
    }
  }
}

void refuse_other_receivers(const YamlNode& receiver) {
  for (const ForeignKey& other : kOtherReceivers) {
    if (!receiver.has(other.key)) continue;
    const YamlNode list = receiver.key(other.key);
    if (!list.is_blank() && list.json() != "[]") list.wrong(other.instead);
  }
}

// Returns the defaults of each kind of receiver: Alertmanager's, overridden by `global`.
std::vector<Integration> read_receiver_defaults(const YamlNode& global, AlertValues& values) {
  std::vector<Integration> all;
  for (const Channel channel : receiver_channels()) {
    Integration& defaults = all.emplace_back(Integration{.channel = channel});
    if (const auto set = receiver_kind(channel).set_defaults) set(global, values, defaults);
  }
  skip_defaults_of_other_receivers(global, values);
  return all;
}

class ReceiverReader {
 public:
  ReceiverReader(const YamlNode& global, AlertValues& values)
      : values_(values), defaults_(read_receiver_defaults(global, values)) {
    read_http_config(global.key("http_config"), values, global_http_);
  }

  void read(const YamlNode& from, AlertingConfig& out) {
    Receiver receiver;
    refuse_other_receivers(from);
    const YamlNode name = from.key("name");
    name.require("routes refer to a receiver by its name");
    if (name.read(receiver.name) &&
        (receiver.name.empty() || receiver.name.size() > kNameBytesMax ||
         !one_line_text(receiver.name))) {
      name.wrong("expected a line of 1 to " + std::to_string(kNameBytesMax) + " bytes");
    }
    if (find_receiver(out, receiver.name) != nullptr)
      name.wrong(in_quotes(receiver.name) + " is listed twice");
    for (const Integration& defaults : defaults_) {
      const ReceiverKind& kind = receiver_kind(defaults.channel);
      const std::string kind_name(kind.name);
      std::size_t index = 0;
      for (const YamlNode& item : from.key(kind_name + "_configs").items(kConfigsMax, "a list")) {
        Integration& to = receiver.integrations.emplace_back(defaults);
        to.receiver = receiver.name;
        to.name = receiver.name + "/" + kind_name + "[" + std::to_string(index++) + "]";
        kind.read(item, values_, to);
        values_.add_template_files(kind.default_texts, to);
        read_common(item, to);
      }
    }
    out.receivers.push_back(std::move(receiver));
  }

 private:
  void read_common(const YamlNode& from, Integration& to) {
    values_.given(from, "send_resolved").read(to.send_resolved);
    const YamlNode timeout = values_.given(from, "timeout");
    // A receiver may act on a request before it answers, so an early repeat would be a duplicate.
    to.timeout = 1min;
    // 0 is Alertmanager's default.
    if (const std::string written = from.peek("timeout"); written != "0" && written != "0s") {
      read_between(timeout, to.timeout, 100ms, 5min);
    }
    if (to.channel == Channel::Email) return;
    const YamlNode own = from.key("http_config");
    read_http_config(own, values_, to);
    if (own.is_mapping()) return;  // it replaces global.http_config completely
    to.username = global_http_.username;
    to.password = global_http_.password;
    to.scheme = global_http_.scheme;
    to.credentials = global_http_.credentials;
    to.http_headers = global_http_.http_headers;
    to.oauth2 = global_http_.oauth2;
    to.transport = global_http_.transport;
    to.follow_redirects = global_http_.follow_redirects;
  }

  AlertValues& values_;
  std::vector<Integration> defaults_;  // one for each kind
  Integration global_http_;            // global.http_config
};

// Reads either a plain URL or a mapping {url, http_config}.
Integration read_target(const YamlNode& from, AlertValues& values, Channel channel,
                        const std::string& name) {
  Integration to{.channel = channel, .receiver = name, .name = name};
  if (from.is_text()) {
    values.secret_value(from, to.url);
    values.check_url(from, to.url.text);
    return to;
  }
  require_secret(from, "url", values.url(from, "url", to.url));
  read_http_config(from.key("http_config"), values, to);
  return to;
}

}  // namespace

void read_receivers(const YamlNode& root, AlertValues& values, AlertingConfig& out) {
  ReceiverReader reader(root.key("global"), values);
  for (const YamlNode& item : root.key("receivers").items(kReceiversMax, "a list of receivers"))
    reader.read(item, out);
  if (const YamlNode heartbeat = root.key("heartbeat"); heartbeat.present()) {
    out.heartbeat = read_target(heartbeat, values, Channel::Heartbeat, "heartbeat");
    if (!heartbeat.is_text())
      read_between(heartbeat.key("interval"), out.heartbeat_interval, 1s, 24h);
  }
  for (const YamlNode& item : root.key("alertmanagers").items(kConfigsMax, "a list of URLs")) {
    const std::string name = "alertmanagers[" + std::to_string(out.alertmanagers.size()) + "]";
    out.alertmanagers.push_back(read_target(item, values, Channel::Alertmanager, name));
  }
}

}  // namespace muster::alerting
