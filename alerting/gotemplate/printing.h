// Formats values as Go's package fmt does.
//
// Pure functions. They charge their steps to `work`, and fail only when a limit is exceeded. As in
// Go, a verb that does not match its value leaves a note in the output: %!d(string=a).
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "alerting/gotemplate/value.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

[[nodiscard]] Result<std::string> print(std::span<const Value> values, Workspace& work);
[[nodiscard]] Result<std::string> print_line(std::span<const Value> values, Workspace& work);
[[nodiscard]] Result<std::string> print_formatted(std::string_view format,
                                                  std::span<const Value> values, Workspace& work);

// Formats the output of an action: like print(), but nil is "<no value>".
[[nodiscard]] Result<std::string> print_for_output(std::span<const Value> values, Workspace& work);

// Like Go's json.Marshal. InvalidArgument: the value contains a complex number.
[[nodiscard]] Result<std::string> print_json(const Value& value, Workspace& work);

}  // namespace muster::alerting::gotemplate
