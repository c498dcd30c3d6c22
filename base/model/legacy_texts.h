// The sentences that released versions store or compare, and the only code that parses sentences.
//
// Pure. Before 0.10, the masters store each event as a sentence and parse facts out of it. Such
// events are still in snapshots, and the replay of an old log still creates them. No string here or
// in legacy_texts.cpp may be reworded, because stored states rely on them, and so do the state
// hashes in the replay test's golden log.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/model/event.h"

namespace muster {

// These texts are part of the protocol, because agents, masters and clients compare them.
//
// InstanceStatus::why of a process that was already running when its agent started.
inline constexpr std::string_view kAdopted = "adopted";
// InstanceStatus::why of a process that exited while its agent was down. Its outcome is unknown.
inline constexpr const char* kUnwatched = "ended while no agent watched";
// InstanceStatus::why of a ready instance whose processes exit early without an error.
inline constexpr std::string_view kKeepsExiting =
    "its last processes each exited with status 0 within seconds";
// The start of InstanceStatus::why of an installed unit that has not failed, but was stopped.
inline constexpr std::string_view kUnitWasStopped = "its unit was stopped";
// Why the planner waits with a workload that has an entry in ClusterState::unplaceable.
inline constexpr std::string_view kNoNodeCanTakeIt = "no node can take another instance";
// The Outcome of PostAlerts when there was room for all alerts.
inline constexpr std::string_view kAllAlertsTaken = "alerts taken";
// StepRebalance::why of a rebalance that ends successfully.
inline constexpr const char* kBalanced = "no move would help";

// The messages as releases before 0.10 store them. Answers to commands use them too, because the
// state stores those answers.
[[nodiscard]] std::span<const EventMessage> frozen_event_messages();
[[nodiscard]] std::string legacy_event_text(std::string_view kind, const EventFields& fields);

// Recovers the fields that code reads from a stored sentence.
[[nodiscard]] EventFields legacy_event_fields(std::string_view kind, std::string_view subject,
                                              std::string_view text);

// These three classify a Setback that was stored with only its sentence.
[[nodiscard]] bool is_legacy_failover(std::string_view what);
[[nodiscard]] bool is_legacy_move_off(std::string_view what, const NodeName& node);
[[nodiscard]] bool is_legacy_lost_work(std::string_view what, const std::string& workload);

}  // namespace muster
