// The state version of each release: the newest format of commands, state and frames that it reads.
//
// Plain values. A peer whose version lies between two releases is treated as the older of them.
#pragma once

#include <cstdint>

namespace muster {

// Also assumed for a peer that does not report its version.
inline constexpr std::uint32_t kRelease0_1 = 3;
inline constexpr std::uint32_t kRelease0_9 = 10;
inline constexpr std::uint32_t kRelease0_10 = 11;
inline constexpr std::uint32_t kRelease0_11 = 12;
inline constexpr std::uint32_t kRelease0_12 = 13;
inline constexpr std::uint32_t kRelease0_13 = 14;

inline constexpr std::uint32_t kStateVersion = kRelease0_13;  // of this program

// The Command::version of commands that use no newer feature, so that older masters can read them.
inline constexpr std::uint32_t kCommandVersion = 2;

}  // namespace muster
