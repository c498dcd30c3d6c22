// What must another resolver be told, so that it asks muster for muster's names?
//
// Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"

namespace muster::discovery {

// For the configuration of "unbound", "dnsmasq" or "bind". Pre: it is one of them.
[[nodiscard]] std::string forwarding_for(std::string_view resolver, const std::string& domain,
                                         const Address& listen);

}  // namespace muster::discovery
