#include "alerting/receivers/curl_receiver_kind.h"

#include "alerting/receivers/curl_message_fields.h"

namespace muster::alerting {
namespace {

Status compose_forwarded_alerts(MessageTexts& texts, HttpMessage& message) {
  message.request.url = url_with_path(message.request.url, "/api/v2/alerts");
  message.request.body = to_postable_json(texts.notification());
  return {};
}

Status compose_heartbeat(MessageTexts& /*texts*/, HttpMessage& message) {
  message.request.method = "GET";
  message.request.headers.clear();
  return {};
}

constexpr ReceiverKind kAlertmanagerReceiver{
    .name = "", .read = nullptr, .compose = compose_forwarded_alerts};
constexpr ReceiverKind kHeartbeatReceiver{
    .name = "", .read = nullptr, .compose = compose_heartbeat};

// The table of kinds. It is a switch without a default, so that the compiler reports a missing row.
// Returns null for a value after the last Channel.
const ReceiverKind* find_receiver_kind(Channel channel) {
  switch (channel) {
    case Channel::Webhook: return &kWebhookReceiver;
    case Channel::Email: return &kEmailReceiver;
    case Channel::Slack: return &kSlackReceiver;
    case Channel::Teams: return &kTeamsReceiver;
    case Channel::PagerDuty: return &kPagerDutyReceiver;
    case Channel::Telegram: return &kTelegramReceiver;
    case Channel::Ntfy: return &kNtfyReceiver;
    case Channel::Alertmanager: return &kAlertmanagerReceiver;
    case Channel::Heartbeat: return &kHeartbeatReceiver;
    case Channel::Discord: return &kDiscordReceiver;
    case Channel::Pushover: return &kPushoverReceiver;
    case Channel::Opsgenie: return &kOpsgenieReceiver;
  }
  return nullptr;
}

}  // namespace

const ReceiverKind& receiver_kind(Channel channel) {
  const ReceiverKind* kind = find_receiver_kind(channel);
  CHECK(kind != nullptr);
  return *kind;
}

std::vector<Channel> receiver_channels() {
  std::vector<Channel> channels;
  for (int value = 0;; ++value) {
    const auto channel = static_cast<Channel>(value);
    const ReceiverKind* kind = find_receiver_kind(channel);
    if (kind == nullptr) return channels;
    if (!kind->name.empty()) channels.push_back(channel);
  }
}

}  // namespace muster::alerting
