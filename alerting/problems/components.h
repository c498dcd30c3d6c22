// The components of an agent that can be broken, and what it means when one is.
//
// Pure. A driver reports a component with the event PartChanged.
#pragma once

#include <string_view>

namespace muster::alerting {

enum class Severity {
  Critical,  // it costs service
  Warning,   // it threatens service
  Info,      // some protection is switched off
  Advice,    // no problem, but the cluster is set up in a risky way
  Note,      // no problem: something planned is going on
};
[[nodiscard]] std::string_view to_text(Severity severity);  // "critical", "warning", ...

struct Component {
  std::string_view name;   // its key in muster.yaml, if it has one
  std::string_view title;  // "the HTTP load balancer does not work"
  Severity severity;       // Critical and Warning fire ComponentFailing
  std::string_view remedy;
  bool is_for_services = true;  // `muster status` lists it also while it works
};

// A newer agent may report one that this release does not know. That gets a general entry.
[[nodiscard]] const Component& component_named(std::string_view name);

inline constexpr const char* kSnapshotsOff = "snapshots.interval";

}  // namespace muster::alerting
