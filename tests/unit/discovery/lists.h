// Helpers that build service lists for tests.
#pragma once

#include <string>

#include "discovery/directory.h"

namespace muster::discovery {

// Adds instance `number` of `workload`, on node nNUMBER at 10.0.0.NUMBER.
inline void add_instance(Services& to, const std::string& workload, int number,
                         std::uint32_t weight = 10, std::uint16_t port = 80) {
  const std::string digits = std::to_string(number);
  to[workload].endpoints.put(static_cast<EndpointId>(number),
                             {workload, "n" + digits, {"10.0.0." + digits, port}, weight});
}

// Feeds a Directory with service lists and gossip updates.
struct DirectoryFixture {
  const ServiceList& send_list() {
    directory.on_services({true, services}, {});
    return directory.list();
  }
  const ServiceList& report_member(const NodeName& node, gossip::MemberState state,
                                   std::size_t live = 4) {
    directory.on_member({node, state, true, false, live}, {}, now);
    return directory.list();
  }
  [[nodiscard]] std::size_t ready(const std::string& service = "web") const {
    return backends_of(directory.list(), *directory.list().find(service)).size();
  }

  Services services;
  Directory directory{std::nullopt, {}};
  Instant now{};
};

}  // namespace muster::discovery
