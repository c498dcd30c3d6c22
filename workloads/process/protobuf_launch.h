// Encodes and decodes the messages between an agent and its launcher.
//
// A driver (base/wire's field lists). The messages are never stored and never leave the machine.
// But the two sides may have different versions during an upgrade, so a field number must keep its
// meaning. A decoding error has the code Internal.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "workloads/process/posix_launch.h"

namespace muster::workloads {

[[nodiscard]] std::string encode_shortcomings(const Shortcomings& shortcomings);
[[nodiscard]] Result<Shortcomings> decode_shortcomings(std::string_view bytes);

// Omits start.output, which is passed as a descriptor with the message.
[[nodiscard]] std::string encode_launch(const Launch& launch);
[[nodiscard]] Result<Launch> decode_launch(std::string_view bytes);

[[nodiscard]] std::string encode_launched(const Result<Launched>& launched);
[[nodiscard]] Result<Launched> decode_launched(std::string_view bytes);

}  // namespace muster::workloads
