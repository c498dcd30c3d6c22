// The table of the cluster's built-in alerts. The rules of nodes are in alerting/node/.
//
// Plain values and pure functions.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>

#include "alerting/alert.h"

namespace muster::alerting {

// By default, a pager, mail or chat hears of a problem when it has lasted this long.
inline constexpr std::chrono::seconds kPersonWaits{15};

struct BuiltinAlert {
  struct Subject {
    std::string_view kind;   // as in ProblemList::explaining()
    std::string_view label;  // the label with the subject's name; empty if there is only one
    bool operator==(const Subject&) const = default;
  };
  static constexpr Subject kBrake{"brake", ""};
  static constexpr Subject kCheck{"check", "check"};
  static constexpr Subject kCluster{"cluster", ""};
  static constexpr Subject kComponent{"component", "component"};
  static constexpr Subject kFormerCoordinator{"node", "from"};
  static constexpr Subject kNode{"node", "node"};
  static constexpr Subject kQuorum{"quorum", ""};
  static constexpr Subject kReceiver{"receiver", "integration"};
  static constexpr Subject kWorkload{"workload", "workload"};

  enum class Recovery {
    WithRule,     // it resolves as soon as its rule no longer matches
    WithSubject,  // it also keeps firing until its subject has been seen to work again
  };
  enum class Incident {
    Alone,      // it is a problem and an incident of its own
    OfSubject,  // the problem and the incident of its subject
    OfOutage,   // likewise, and it quotes the present cause of its workload's trouble
  };
  enum class Person {
    Waits,   // kPersonWaits after the alert's start
    AtOnce,  // its rule has already waited that long
    Never,   // it reports an event, and needs no reaction
  };
  enum class Source {
    State,       // alerting::evaluate() finds it on every master
    Record,      // only the coordinator can find it, so others read its record
    SharedName,  // likewise, and users' rules may have the same name, as in earlier releases
  };

  std::string_view name;
  Subject subject;
  std::string_view severity;  // empty if it is that of the check or the component
  Recovery recovery;
  Incident incident;
  Person person;
  Source source;
};

[[nodiscard]] std::span<const BuiltinAlert> builtin_alerts();  // ordered by name
// These two return null if there is no such built-in alert.
[[nodiscard]] const BuiltinAlert* find_builtin(std::string_view name);
[[nodiscard]] const BuiltinAlert* builtin_of(const Alert& alert);

// Whether the alert only reports an event, which needs no reaction.
[[nodiscard]] bool is_event(const Alert& alert);
// When a person hears of the alert by default: 0 for at once, WallTime::max() for never.
[[nodiscard]] WallTime due_for_person(const Alert& alert);

// Returns the labels alertname, severity and cluster, and the subject's unless `subject` is empty.
// Pre: the table has the alert, with a severity.
[[nodiscard]] Labels builtin_labels(std::string_view name, const std::string& cluster,
                                    const std::string& subject = {});

// Returns the annotations summary and description. The description is `cause` and then `advice`.
// With advice, there is also the annotation cause, which titles and `muster status` show instead.
[[nodiscard]] Labels builtin_texts(const std::string& summary, const std::string& cause,
                                   const std::string& advice);

// Every severity and every label that a built-in alert may have.
inline constexpr std::array<std::string_view, 2> kSeverities{"critical", "warning"};
inline constexpr std::array<std::string_view, 3> kFreeTextLabels{"check", "component",
                                                                 "integration"};
inline constexpr std::array<std::string_view, 8> kAlertLabels{
    "alertname", "cluster", "from", "node", "severity", "to", "workload", "zone"};

}  // namespace muster::alerting
