// The sentences that released versions store or compare, and the only code that parses sentences.
//
// Pure. Before kTypedEventsSince the masters stored each event as a sentence, and read facts back
// out of it. Such events are still in snapshots, and are still made while an older master is in the
// cluster. Nothing in this file may be reworded: the golden log's hashes and older agents rely on
// it.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/model/event.h"

namespace muster {

// Texts that are codes of the protocol, because older agents, masters and clients compare them.
// InstanceStatus::why of a process that an agent found running at its start.
inline constexpr std::string_view kAdopted = "adopted";
// InstanceStatus::why of a process that ended while its agent was down: its outcome is unknown.
inline constexpr const char* kUnwatched = "ended while no agent watched";
// The Outcome of PostAlerts when there was room for all.
inline constexpr std::string_view kAllAlertsTaken = "alerts taken";
// StepRebalance::why of a rebalance that ends well.
inline constexpr const char* kBalanced = "no move would help";

// The messages as older masters store them. Answers to commands use them too, because the state
// remembers answers.
[[nodiscard]] std::span<const EventMessage> frozen_event_messages();
[[nodiscard]] std::string legacy_event_text(std::string_view kind, const EventFields& fields);

// The fields that can be recovered from a stored sentence: those that code reads.
[[nodiscard]] EventFields legacy_event_fields(std::string_view kind, std::string_view subject,
                                              std::string_view text);

// For a Setback that was stored with its sentence alone.
[[nodiscard]] bool is_legacy_failover(std::string_view what);
[[nodiscard]] bool is_legacy_move_off(std::string_view what, const NodeName& node);

// For an older master's refusal to change this config set: its version is not the expected one.
[[nodiscard]] bool is_legacy_precondition_failure(const Error& error, const std::string& set);

}  // namespace muster
