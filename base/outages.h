// Periods in which an instance or a whole workload served nobody, with their causes.
//
// Plain values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "base/uptime.h"

namespace muster {

inline constexpr std::uint32_t kOutagesSince = 12;  // the state version with all of this
inline constexpr std::size_t kCauseBytesMax = 512;
inline constexpr std::size_t kOutagesMax = 100;  // of one workload
inline constexpr std::size_t kGapsMax = 8;       // of one instance

struct Outage {
  WallTime from{};
  WallTime until{};     // 0: it has not ended
  std::string cause{};  // for people
  [[nodiscard]] bool is_open() const { return until == WallTime{}; }
  bool operator==(const Outage&) const = default;
};

// What an agent knows about the failures of one instance. Secrets are hidden in all texts.
struct RecentFailures {
  std::string last_exit{};     // how its process last failed
  std::string output{};        // its last few lines at that time, or while it was not ready
  std::string answer{};        // the start of the body with which it refused an HTTP probe
  std::vector<Outage> gaps{};  // in its service, oldest first; by the agent's clock
  // The answer, or else the last line of the output.
  [[nodiscard]] std::string_view last_words() const;
  bool operator==(const RecentFailures&) const = default;
};

struct OutageLog {                // of one workload
  std::vector<Outage> outages{};  // oldest first; only the last may be open
  UptimeHistory older{};          // with the outages that no longer fit into the list
  TimeSpans planned{};            // downtime, also in the future; since kMonitoringSince

  // Replaces the open outage, and joins the others with the outages that they touch. Keeps `most`.
  void merge(const std::vector<Outage>& found, std::size_t most);
  [[nodiscard]] const Outage* open() const;  // null: none is
  [[nodiscard]] UptimeHistory history(WallTime now) const;
  bool operator==(const OutageLog&) const = default;
};

// At most `bytes_max` bytes, not cut inside a character.
[[nodiscard]] std::string shortened(std::string_view text, std::size_t bytes_max = kCauseBytesMax);

}  // namespace muster
