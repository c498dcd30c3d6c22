// Who is to be told of an alert with these labels?
//
// Pure. As Alertmanager's dispatch/route.go: the first child that matches wins unless it continues,
// and a route counts itself when none of its children does.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "alerting/document.h"
#include "base/model/alert_record.h"

namespace muster::alerting {

// Never empty, in the document's order. They lie in `document`, as does all below.
[[nodiscard]] std::vector<const Route*> routes_of(const Document& document, const Labels& labels,
                                                  const WholeMatch& whole_match);

// Whether its time intervals let it tell anybody then.
[[nodiscard]] bool is_open(const Document& document, const Route& route, WallTime at);

// The flows of one group key towards one integration differ by less than this: they are those of
// routes that are twins, and of steps of escalation.
inline constexpr std::uint64_t kFlowsAlikeSpan = 1 << 16;

// A group of one route towards one integration.
struct Way {
  std::uint64_t flow = 0;  // the same on every master, and under every document that has this way
  const Route* route = nullptr;
  const Integration* to = nullptr;
  Duration after{0};  // not 0: it is an escalation
  Labels group;
  std::string group_key;
};
// Each flow once, escalations behind the others of their route. `record`: where an older
// coordinator has announced the alert by its labels alone, it stays in that group. May be null.
[[nodiscard]] std::vector<Way> ways_of(const Document& document, const Alert& alert,
                                       const WholeMatch& whole_match,
                                       const AlertRecord* record = nullptr);
// What `record` says of Way::flow; it points into `record`. Null: nothing was announced there.
[[nodiscard]] const AlertTold* told_in(const AlertRecord& record, std::uint64_t flow);

// By its group_by, in which `instance` is instance_of().
[[nodiscard]] Labels group_of(const Route& route, const Alert& alert);

// Null: there is none of this name.
[[nodiscard]] const Receiver* receiver_called(const Document& document, const std::string& name);
// The one at the same place of a receiver of the same name as `other`, which is of another
// document.
[[nodiscard]] const Integration* integration_like(const Document& document,
                                                  const Integration& other);

}  // namespace muster::alerting
