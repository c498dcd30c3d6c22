// The mDNS announcement that a master makes on its local network, and the choice of announcements
// that an agent tries.
//
// Core. Any host on the network can announce anything, so an announcement is only an address to
// try, never proof.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace muster::discovery {

inline constexpr const char* kAnnouncedType = "_muster._tcp";
inline constexpr std::size_t kAnnouncementsMax = 64;
inline constexpr Duration kAnnouncementRetryInterval = std::chrono::minutes(1);

struct Announcement {
  std::string cluster;
  std::string id;  // the cluster's ID; empty if the cluster is not formed yet
  NodeName node;
  Address address;  // of the master's API
  Address rpc;
  auto operator<=>(const Announcement&) const = default;
};
// Returns the TXT record: one "KEY=VALUE" string per field (RFC 6763, section 6).
[[nodiscard]] std::vector<std::string> txt_of(const Announcement& announcement);
// Parses a TXT record. Returns nothing if a key is missing, a name is invalid or an address is not
// numeric. Unknown keys are ignored.
[[nodiscard]] std::optional<Announcement> announcement_in(const std::vector<std::string>& txt);

class Announcements {
 public:
  // Returns the announcements in `found` that belong to this cluster and should be tried now.
  // Within kAnnouncementRetryInterval, no address is tried twice, and at most kAnnouncementsMax are
  // tried. `id` is empty if the cluster's ID is not known.
  [[nodiscard]] std::vector<Announcement> due(const std::vector<Announcement>& found,
                                              const std::string& cluster, const std::string& id,
                                              Instant now);

 private:
  std::map<Address, Instant> tried_;
};

}  // namespace muster::discovery
