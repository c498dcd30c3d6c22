// What do an agent and its launcher say to each other, in bytes?
//
// A driver (base/wire's lists of fields). Nothing of it is stored or leaves the machine, but during
// an upgrade the two may be of different versions: a number keeps its meaning. What cannot be read
// is an error with the code Internal.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "workloads/process/posix_launch.h"

namespace muster::workloads {

[[nodiscard]] std::string encode_shortcomings(const Shortcomings& shortcomings);
[[nodiscard]] Result<Shortcomings> decode_shortcomings(std::string_view bytes);

// Without start.output, which travels beside it.
[[nodiscard]] std::string encode_launch(const Launch& launch);
[[nodiscard]] Result<Launch> decode_launch(std::string_view bytes);

[[nodiscard]] std::string encode_launched(const Result<Launched>& launched);
[[nodiscard]] Result<Launched> decode_launched(std::string_view bytes);

}  // namespace muster::workloads
