// The commands for alerts and outages. Included by base/model/command.h, whose rules apply.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/alert_record.h"
#include "base/model/command_kind.h"

namespace muster {

// These two commands are only in the logs of releases before 0.9.
struct AlertFiring {
  static constexpr CommandKind kKind{.field = 17, .name = "alert-firing"};
  std::string fingerprint;
  AlertRecord alert;
  bool operator==(const AlertFiring&) const = default;
};
struct AlertResolved {
  static constexpr CommandKind kKind{.field = 18, .name = "alert-resolved"};
  std::string fingerprint;
  bool operator==(const AlertResolved&) const = default;
};

struct PutAlertingConfig {  // the coordinator parses the text before it proposes this
  static constexpr CommandKind kKind{
      .field = 55, .name = "put-alert-document", .role = Role::Admin, .leaves_plan = true};
  std::string text;
  bool operator==(const PutAlertingConfig&) const = default;
};
// Proposed by the coordinator. Only the texts and the start time of each alert in `firing` are
// used.
struct ChangeAlerts {
  static constexpr CommandKind kKind{.field = 56, .name = "change-alerts", .leaves_plan = true};
  AlertSource source = AlertSource::Cluster;
  std::vector<AlertRecord> firing{};
  // Fingerprints of resolved alerts. With AlertSource::Outside, an alert that was renewed is
  // skipped.
  std::vector<std::string> ended{};
  // Fingerprints of resolved alerts for which no receiver awaits a notification.
  std::vector<std::string> forgotten{};
  bool operator==(const ChangeAlerts&) const = default;
};
// Alerts from an external sender, such as Prometheus. Each alert starts firing, is renewed, or is
// resolved if its `ends_at` has passed.
struct PostAlerts {
  static constexpr CommandKind kKind{
      .field = 57, .name = "post-alerts", .role = Role::Operator, .leaves_plan = true};
  std::vector<AlertRecord> alerts;
  bool operator==(const PostAlerts&) const = default;
};
enum class NotificationStep {
  Started,   // the receiver may get the alerts from now on; stored before anything is sent
  Accepted,  // the receiver has accepted the firing alerts, or rejected them if `why` is set
  Finished,  // the receiver needs no further notification of these alerts
  Failed,    // an attempt failed; this adds an event, and delivery is retried
};
struct RecordNotification {  // updates AlertRecord::notifications
  static constexpr CommandKind kKind{.field = 58, .name = "note-telling", .leaves_plan = true};
  NotificationStep what = NotificationStep::Started;
  std::uint64_t flow = 0;
  std::vector<std::string> fingerprints{};
  std::string receiver{};
  bool escalates = false;
  std::string why{};  // the receiver's answer
  WallTime at{};
  bool operator==(const RecordNotification&) const = default;
};
struct AcknowledgeAlert {  // NotFound unless `id` matches a firing alert
  static constexpr CommandKind kKind{
      .field = 59, .name = "acknowledge-alert", .role = Role::Operator, .leaves_plan = true};
  std::string id;    // a fingerprint, or a unique prefix of one
  Duration time{0};  // counted from Command::at
  std::string comment{};
  bool operator==(const AcknowledgeAlert&) const = default;
};

// Proposed by the coordinator: moves a recurring silence to its next occurrence.
struct MoveSilence {
  static constexpr CommandKind kKind{.field = 104, .name = "move-silence", .leaves_plan = true};
  std::string id;
  WallTime starts{};
  WallTime ends{};
  bool operator==(const MoveSilence&) const = default;
};

struct FoundOutages {  // the outages of one workload, for OutageLog::merge()
  std::string workload;
  std::vector<Outage> outages{};
  bool operator==(const FoundOutages&) const = default;
};
inline constexpr std::size_t kOutageLogsAtOnceMax = 256;
struct RecordOutages {  // proposed by the coordinator
  static constexpr CommandKind kKind{.field = 89, .name = "record-outages", .leaves_plan = true};
  std::vector<FoundOutages> found;
  bool operator==(const RecordOutages&) const = default;
};

}  // namespace muster
