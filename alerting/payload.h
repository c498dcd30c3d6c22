// What does a receiver get? Alertmanager's webhook body, version 4.
//
// Pure. One Notification is one POST: a group of alerts as it is now, to one receiver.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"

namespace muster::alerting {

struct NotifiedAlert {
  Alert alert;
  std::string fingerprint;
  bool firing = true;
  WallTime ends_at{};  // when not firing; to an Alertmanager also when it fires
};

struct Notification {
  std::string receiver;
  Labels group_labels;
  std::string group_key;
  std::vector<NotifiedAlert> alerts;  // not empty; firing ones first
  std::size_t truncated = 0;          // alerts of the group that are left out
  std::string external_url;
  // Equal for every attempt at telling the same thing, whichever coordinator makes it. Receivers
  // get it as the header Idempotency-Key and may drop what they have seen.
  std::string idempotency_key;
  std::string reason = "first notification";  // in Alertmanager's words
  WallTime at{};                              // when it is sent

  [[nodiscard]] std::size_t firing() const;  // how many of `alerts`
};

// Which alerts, in which state and since when, to whom. `repeat_of`: when they were told last, for
// a reminder; the epoch otherwise.
[[nodiscard]] std::string idempotency_key(const Notification& notification, WallTime repeat_of);

// Firing ones first. Then by the labels job and instance, of which who lacks one comes last; then
// fewer labels before more, then by the first label that differs, of which who lacks it comes
// first. Source: Alertmanager's AlertSlice.Less.
void sort_for_reading(std::vector<NotifiedAlert>& alerts);

// Never fails: bytes that are not UTF-8 are replaced.
[[nodiscard]] std::string to_json(const Notification& notification);

// The body of POST /api/v2/alerts.
[[nodiscard]] std::string to_postable_json(const Notification& notification);

// The labels, or annotations, that all of its alerts have with the same value.
[[nodiscard]] Labels common(const Notification& notification, Labels Alert::*of);
// Without those beyond the first `most`, which `truncated` counts; ends stay before what fires.
[[nodiscard]] Notification cut_to(Notification notification, std::size_t most);

// 2026-11-20T23:59:01.123Z
[[nodiscard]] std::string rfc3339(WallTime time);
// Of any such time, and of what else Alertmanager takes: with a blank for the T, a zone as +0800 or
// none for UTC, without seconds, or a day alone. Nothing: it is none.
[[nodiscard]] std::optional<WallTime> from_iso8601(std::string_view text);

// The highest among the firing alerts, or among the resolved ones if none fires.
[[nodiscard]] Priority priority_of(const Notification& notification);

}  // namespace muster::alerting
