// Events: structured records of what happened in the cluster.
//
// Plain values and pure functions. An event has a kind, a subject and named fields. Its text is
// rendered from these when the event is shown (base/model/event_messages.cpp), so code reads the
// fields and never the text. Events that were stored as sentences get their fields from
// base/model/legacy_texts.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/model/alert_texts.h"
#include "base/time.h"

namespace muster {

inline constexpr std::size_t kEventsMax = 1024;

// Values are never empty. The field "variant" selects one of several messages for a kind.
using EventFields = AlertTexts;

struct EventRecord {
  std::uint64_t sequence = 0;
  WallTime at{};
  std::string kind;     // "node-failed", "placed", ...: docs/reference/events.md lists them
  std::string subject;  // "node/n3", "workload/web", "instance/17", "cluster"
  // Only one of these two is stored: the sentence before 0.10, and the fields since 0.10.
  std::string stored_text{};
  EventFields stored_fields{};

  [[nodiscard]] EventFields fields() const;
  [[nodiscard]] std::string text() const;  // for display only

  // These return an empty string, or 0, if the event has no such field.
  [[nodiscard]] std::string field(std::string_view name) const;
  [[nodiscard]] std::uint64_t number(std::string_view name) const;
  [[nodiscard]] std::string workload() const { return field("workload"); }
  [[nodiscard]] NodeName node() const { return field("node"); }
  [[nodiscard]] InstanceId instance() const { return number("instance"); }
  [[nodiscard]] InstanceId replaces() const { return number("replaces"); }
  [[nodiscard]] std::string reason() const { return field("reason"); }

  bool operator==(const EventRecord&) const = default;
};

// The text of one kind of event, as a template:
//   {name}           the value of a field
//   {name|one|many}  `one` if the value is 1, else `many`
//   {?name}          nothing; for a field that only decides whether a section is shown
//   {actor}          " by NAME from ADDRESS", as far as the fields `by` and `from` are there
//   [...]            a section that is shown only if all fields in it are there
struct EventMessage {
  std::string_view key;  // "KIND", "KIND.VARIANT", or ".VARIANT" for all kinds with that variant
  std::string_view wording;
};

// The messages that users see. They can be reworded freely.
[[nodiscard]] std::span<const EventMessage> event_messages();

// Returns null if `messages` has no message for such an event.
[[nodiscard]] const EventMessage* message_for(std::span<const EventMessage> messages,
                                              std::string_view kind, const EventFields& fields);

// An event without a message is shown as its kind and its fields.
[[nodiscard]] std::string render_event(std::span<const EventMessage> messages,
                                       std::string_view kind, const EventFields& fields);

// Converts external text to a single line of at most 1 KiB.
[[nodiscard]] std::string one_line_of(std::string text);

}  // namespace muster
