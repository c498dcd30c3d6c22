// What does a message of DNS ask?
//
// A driver (ldns), without state or IO; any thread. The bytes are hostile.
#pragma once

#include <optional>
#include <string_view>

#include "discovery/names/dns_message.h"

namespace muster::discovery {

// Nothing: it gets no answer, for it is one itself or has no head.
[[nodiscard]] std::optional<DnsQuestion> read_question(std::string_view bytes);

}  // namespace muster::discovery
