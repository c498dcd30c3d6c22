// The rules of the state machine that changed between the releases 0.1 and 0.9.
//
// Pure. No master writes commands of the versions 4 to 9, but stored logs contain them, and a log
// must replay to the same state as when it was written. Each function takes the version of a
// command or of a state.
#pragma once

#include <cstdint>

namespace muster::failover::interim {

constexpr bool remembers_requests_by_time(std::uint32_t version) { return version >= 4; }
constexpr bool quotes_unicode(std::uint32_t version) { return version >= 4; }
constexpr bool has_new_deletion_limit(std::uint32_t version) { return version >= 4; }
constexpr bool keeps_former_specs(std::uint32_t version) { return version >= 4; }
constexpr bool reports_probes(std::uint32_t version) { return version >= 4; }
// Events say that an instance has failed, when it starts again, and when its probe answered.
constexpr bool reports_outcomes(std::uint32_t version) { return version >= 5; }
constexpr bool counts_setbacks(std::uint32_t version) { return version >= 6; }
constexpr bool records_decisions(std::uint32_t version) { return version >= 6; }
constexpr bool checks_services(std::uint32_t version) { return version >= 8; }

}  // namespace muster::failover::interim
