// Parses the question of a DNS message.
//
// A driver (ldns), without state or IO; any thread. The input is untrusted.
#pragma once

#include <optional>
#include <string_view>

#include "discovery/names/dns_message.h"

namespace muster::discovery {

// Returns nothing if the message must get no reply, because it is itself a reply or has no header.
[[nodiscard]] std::optional<DnsQuestion> read_question(std::string_view bytes);

}  // namespace muster::discovery
