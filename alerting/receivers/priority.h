// Ranks the label `severity`, which may have any value, for services that know only a few levels.
//
// Pure.
#pragma once

#include "alerting/payload.h"

namespace muster::alerting {

// From least to most urgent. An alert without a known severity must still wake somebody.
enum class Priority { Info, Warning, Unrated, Error, Critical };

[[nodiscard]] Priority priority_of(const Alert& alert);
// The highest among the firing alerts, or among the resolved ones if none fires.
[[nodiscard]] Priority priority_of(const Notification& notification);

}  // namespace muster::alerting
