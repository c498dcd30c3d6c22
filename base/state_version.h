// The state version of each release: the newest format of commands, state and frames that it reads.
//
// Plain values. A peer whose version lies between two releases is treated as the older of them.
#pragma once

#include <cstdint>

namespace muster {

inline constexpr std::uint32_t kRelease0_1 = 3;
inline constexpr std::uint32_t kRelease0_9 = 10;
inline constexpr std::uint32_t kRelease0_10 = 11;
inline constexpr std::uint32_t kRelease0_11 = 12;
inline constexpr std::uint32_t kRelease0_12 = 13;
inline constexpr std::uint32_t kRelease0_13 = 14;

inline constexpr std::uint32_t kStateVersion = kRelease0_13;  // of this program
// Agents and masters of an earlier release are refused. Their stored data still opens.
inline constexpr std::uint32_t kOldestPeer = kRelease0_12;
inline constexpr const char* kOldPeerRemedy = "upgrade every node to 0.12 first";

// The Command::version of a command that the coordinator has not prepared yet.
inline constexpr std::uint32_t kCommandVersion = 2;

}  // namespace muster
