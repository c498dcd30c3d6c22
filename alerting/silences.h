// Which alerts does nobody want to hear of now?
//
// Core: pure functions over the replicated silences.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/alert.h"
#include "alerting/matchers.h"
#include "base/cluster_state.h"
#include "base/time.h"

namespace muster::alerting {

// `pattern` with * for any text, also for none; everything else is itself.
[[nodiscard]] bool like(std::string_view text, std::string_view pattern);

// Whether all of its matchers match; a label that is missing is empty. Never without matchers, nor
// with a regular expression that `whole_match` does not take; without that, with none.
[[nodiscard]] bool matches(const SilenceRecord& silence, const Labels& labels,
                           const WholeMatch& whole_match = {});

// The first silence that is in force and matches; empty: none.
[[nodiscard]] std::string silenced_by(const std::map<std::string, SilenceRecord>& silences,
                                      const Labels& labels, WallTime now,
                                      const WholeMatch& whole_match = {});

// Why a silence with it alone would silence nothing: it names an alert or a severity that there is
// not. Empty: it does not. For a warning, as a later muster may have them.
[[nodiscard]] std::string doubt_of(const Matcher& matcher, const WholeMatch& whole_match = {});

// Whether it matches an alert that has none of its labels, and so more than its author may mean:
// `workload!~"web.*"` alone keeps all alerts about nodes quiet, too.
[[nodiscard]] bool matches_the_unlabelled(const SilenceRecord& silence,
                                          const WholeMatch& whole_match = {});

// Marks those that are silenced as well: Pipeline::set_active() tells nobody of them.
void mute(std::vector<Alert>& alerts, const std::map<std::string, SilenceRecord>& silences,
          WallTime now, const WholeMatch& whole_match = {});

}  // namespace muster::alerting
