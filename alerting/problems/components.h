// Lists the components of an agent that can fail, with the severity and remedy of each failure.
//
// Pure. A driver reports a component's state with the event ComponentChanged.
#pragma once

#include <string_view>

namespace muster::alerting {

enum class Severity {
  Critical,  // service is affected
  Warning,   // service is at risk
  Info,      // some protection is switched off
  Advice,    // not a problem, but the cluster's setup is risky
  Note,      // not a problem: a planned operation is in progress
};
[[nodiscard]] std::string_view to_text(Severity severity);  // "critical", "warning", ...

struct Component {
  std::string_view name;   // the component's key in muster.yaml, if it has one
  std::string_view title;  // "the HTTP load balancer does not work"
  Severity severity;       // Critical and Warning fire ComponentFailing
  std::string_view remedy;
  bool is_for_services = true;  // `muster status` lists the component even while it works
};

// Returns a generic entry for an unknown name, which a newer agent may report.
[[nodiscard]] const Component& component_named(std::string_view name);

inline constexpr const char* kSnapshotsOff = "snapshots.interval";

}  // namespace muster::alerting
