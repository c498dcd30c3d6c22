// The external dependencies of a template: the current time, regular expressions and time zones.
//
// Plain values. alerting/gotemplate/re2_environment.h provides the real implementations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/time.h"

namespace muster::alerting::gotemplate {

struct Regex {
  // Returns the first match in `text` that starts at `from` or later: the whole match, then each
  // group. The views point into `text`, and a group that did not participate has null data. The
  // result is empty if nothing matches.
  std::function<std::vector<std::string_view>(std::string_view text, std::size_t from)> find;
  std::vector<std::string> group_names;  // by group number (0 is the whole match); empty if unnamed
  std::size_t size = 0;  // number of instructions: the worst-case cost for each input byte
};

struct ZoneState {
  int offset_seconds = 0;    // ahead of UTC
  std::string abbreviation;  // such as CEST
  bool daylight_saving = false;
};
using ZoneRules = std::function<ZoneState(std::int64_t unix_seconds)>;

struct Environment {
  WallTime now{};
  std::function<Result<Regex>(const std::string& pattern)> regex;
  // The name "Local" means this machine's time zone.
  std::function<Result<ZoneRules>(const std::string& name)> zone;
};

}  // namespace muster::alerting::gotemplate
