// Owns the memory of one rendering, and enforces its limits on steps and memory.
//
// Pure; used by one thread. No value is freed before the Workspace is destroyed, so the total that
// a rendering allocates is also its peak.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/gotemplate/environment.h"
#include "alerting/gotemplate/value.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// A step is one operand, one loop iteration, or reading kBytesPerStep bytes.
inline constexpr std::size_t kStepsMax = 4'000'000;
inline constexpr std::size_t kBytesPerStep = 16;
inline constexpr std::size_t kMemoryBytesMax = 64 << 20;
// Limits the nesting of actions, parentheses and template calls, and of lists within lists.
inline constexpr std::size_t kDepthMax = 200;

[[nodiscard]] tl::unexpected<Error> too_large();  // Exhausted: exceeds kOutputBytesMax
[[nodiscard]] tl::unexpected<Error> too_deep();   // Exhausted: exceeds kDepthMax

// A method that exceeds a limit fails with Exhausted.
class Workspace {
 public:
  explicit Workspace(const Environment& environment) : environment_(environment) {}

  [[nodiscard]] Status spend(std::size_t steps);

  [[nodiscard]] Result<Value> keep(std::string text);
  [[nodiscard]] Result<Value> keep(std::vector<Value> items, Type type);
  [[nodiscard]] Result<const Location*> keep(Location location);

  [[nodiscard]] Time now() const { return time_of(environment_.now); }
  // The pointer is valid until the next call.
  [[nodiscard]] Result<const Regex*> regex(std::string_view pattern);
  [[nodiscard]] Result<const Location*> location(std::string_view name);

 private:
  Status reserve(std::size_t bytes);

  const Environment& environment_;
  std::size_t steps_ = 0;
  std::size_t bytes_ = 0;
  std::deque<std::string> texts_;
  std::deque<std::vector<Value>> lists_;
  std::deque<Location> locations_;
  std::map<std::string, const Location*, std::less<>> zones_;
  std::map<std::string, Regex, std::less<>> regexes_;
};

}  // namespace muster::alerting::gotemplate
