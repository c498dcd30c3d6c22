// The commands about alerts and outages. A part of base/model/command.h, under its rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/model/alert_record.h"
#include "base/model/command_kind.h"

namespace muster {

// These two while a master is older than kAlertingSince.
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

struct PutAlertDocument {  // the coordinator has read it before it proposes this
  static constexpr CommandKind kKind{.field = 55,
                                     .name = "put-alert-document",
                                     .role = Role::Admin,
                                     .since = kAlertingSince,
                                     .leaves_plan = true};
  std::string text;
  bool operator==(const PutAlertDocument&) const = default;
};
// By the coordinator. Of each in `firing` its texts and its start count.
struct ChangeAlerts {
  static constexpr CommandKind kKind{
      .field = 56, .name = "change-alerts", .since = kAlertingSince, .leaves_plan = true};
  AlertSource source = AlertSource::Cluster;
  std::vector<AlertRecord> firing{};
  std::vector<std::string> ended{};      // fingerprints; with Outside: unless it was renewed
  std::vector<std::string> forgotten{};  // of those that are over: nobody waits for their end
  bool operator==(const ChangeAlerts&) const = default;
};
// Of others, such as Prometheus. Each begins, is renewed or, by its `ends_at`, is over.
struct PostAlerts {
  static constexpr CommandKind kKind{.field = 57,
                                     .name = "post-alerts",
                                     .role = Role::Operator,
                                     .since = kAlertingSince,
                                     .leaves_plan = true};
  std::vector<AlertRecord> alerts;
  bool operator==(const PostAlerts&) const = default;
};
enum class Telling {
  Begins,    // it may hear of them from now on: written before anything is sent
  Accepted,  // it knows that they fire; with `why`: it does not want to know
  Over,      // it needs no more word of them
  Failed,    // an event; they are tried on
};
struct NoteTelling {  // AlertRecord::told
  static constexpr CommandKind kKind{
      .field = 58, .name = "note-telling", .since = kAlertingSince, .leaves_plan = true};
  Telling what = Telling::Begins;
  std::uint64_t flow = 0;
  std::vector<std::string> fingerprints{};
  std::string receiver{};
  bool escalates = false;
  std::string why{};  // what the receiver answered
  WallTime at{};
  bool operator==(const NoteTelling&) const = default;
};
struct AcknowledgeAlert {  // NotFound unless one that fires has such a fingerprint
  static constexpr CommandKind kKind{.field = 59,
                                     .name = "acknowledge-alert",
                                     .role = Role::Operator,
                                     .since = kAlertingSince,
                                     .leaves_plan = true};
  std::string id;    // a fingerprint, or how one alone begins
  Duration time{0};  // from Command::at
  std::string comment{};
  bool operator==(const AcknowledgeAlert&) const = default;
};

struct MoveSilence {  // by the coordinator: one that recurs, to its next occurrence
  static constexpr CommandKind kKind{
      .field = 104, .name = "move-silence", .since = kMonitoringSince, .leaves_plan = true};
  std::string id;
  WallTime starts{};
  WallTime ends{};
  bool operator==(const MoveSilence&) const = default;
};

struct FoundOutages {  // of one workload, for OutageLog::merge()
  std::string workload;
  std::vector<Outage> outages{};
  bool operator==(const FoundOutages&) const = default;
};
inline constexpr std::size_t kOutageLogsAtOnceMax = 256;
struct RecordOutages {  // by the coordinator
  static constexpr CommandKind kKind{
      .field = 89, .name = "record-outages", .since = kOutagesSince, .leaves_plan = true};
  std::vector<FoundOutages> found;
  bool operator==(const RecordOutages&) const = default;
};

}  // namespace muster
