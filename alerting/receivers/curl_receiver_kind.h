// Defines a kind of receiver, such as Slack: its keys, defaults, message and retry rule.
//
// Driver (no IO); any thread. Each kind is in its own file, curl_receiver_NAME.cpp.
// docs/dev/architecture.md says how to add one.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "alerting/alerting_config.h"
#include "alerting/delivery.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/re2_message_texts.h"
#include "alerting/receivers/redefined_defaults.h"
#include "alerting/receivers/yaml_alert_values.h"
#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::alerting {

struct ReceiverKind {
  // The NAME of the key NAME_configs. Empty for a destination outside `receivers`.
  std::string_view name;
  // Reads one item of NAME_configs. On entry, `out` has the defaults. Null if `name` is empty.
  void (*read)(const YamlNode& from, AlertValues& values, Integration& out);
  // Completes `message`, which on entry is a JSON POST request to the integration's URL. Null for
  // mail, which mail_for() builds.
  Status (*compose)(MessageTexts& texts, HttpMessage& message);

  // Sets the defaults that differ from those of Integration, and reads the kind's keys in `global`.
  void (*set_defaults)(const YamlNode& global, AlertValues& values, Integration& out) = nullptr;
  // The texts that change if a template file redefines one of Alertmanager's default templates.
  std::span<const DefaultText> default_texts{};
  // The retry rule. On entry, `out` has the response's status, Retry-After and error.
  void (*adjust_outcome)(const HttpOutcome& outcome, const Integration& to,
                         DeliveryOutcome& out) = nullptr;
  // Whether the body of a 2xx response can report a failure, so the delivery must wait for it.
  bool needs_success_body = false;
};

extern const ReceiverKind kWebhookReceiver;
extern const ReceiverKind kEmailReceiver;
extern const ReceiverKind kSlackReceiver;
extern const ReceiverKind kTeamsReceiver;
extern const ReceiverKind kPagerDutyReceiver;
extern const ReceiverKind kTelegramReceiver;
extern const ReceiverKind kNtfyReceiver;
extern const ReceiverKind kDiscordReceiver;
extern const ReceiverKind kPushoverReceiver;
extern const ReceiverKind kOpsgenieReceiver;

[[nodiscard]] const ReceiverKind& receiver_kind(Channel channel);
// Returns the channels that have a key NAME_configs, in the order of the enum.
[[nodiscard]] std::vector<Channel> receiver_channels();

}  // namespace muster::alerting
