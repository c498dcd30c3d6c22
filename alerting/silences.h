// Which alerts does a silence mean?
//
// Core: pure functions. alerting/muting.h asks all silences.
#pragma once

#include <string>

#include "alerting/alert.h"
#include "alerting/matchers.h"
#include "base/model/cluster_state.h"

namespace muster::alerting {

// Whether all of its matchers match. Never without matchers.
[[nodiscard]] bool matches(const SilenceRecord& silence, const Labels& labels,
                           const WholeMatch& whole_match = {});

// Why a silence with it alone would silence none of the cluster's own alerts: it names an alert, a
// severity, a label or a name that they do not have. Empty: it does not. For a warning, as the
// alerts of rules and of others may have anything.
[[nodiscard]] std::string doubt_of(const Matcher& matcher, const WholeMatch& whole_match = {});

// Whether it matches an alert that has none of its labels, and so more than its author may mean:
// `workload!~"web.*"` alone keeps all alerts about nodes quiet, too.
[[nodiscard]] bool matches_the_unlabelled(const SilenceRecord& silence,
                                          const WholeMatch& whole_match = {});
// Alertmanager refuses such a one: it matches_the_unlabelled(), and no matcher says what is left
// out.
[[nodiscard]] bool names_no_alert(const SilenceRecord& silence, const WholeMatch& whole_match);

}  // namespace muster::alerting
