// What do masters announce of themselves on their link, and which announcements are tried?
//
// Core. Anybody on the link can announce anything: it is a place to try, never proof.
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
inline constexpr Duration kTriedEvery = std::chrono::minutes(1);

struct Announcement {
  std::string cluster;
  std::string id;  // of the cluster; empty: it is not formed yet
  NodeName node;
  Address address;  // of its API
  Address rpc;
  auto operator<=>(const Announcement&) const = default;
};
// "KEY=VALUE" each, as RFC 6763, 6 has them.
[[nodiscard]] std::vector<std::string> txt_of(const Announcement& announcement);
// Nothing: something is missing, or is no name or no numeric address. Other keys are left alone.
[[nodiscard]] std::optional<Announcement> announcement_in(const std::vector<std::string>& txt);

class Announcements {
 public:
  // Those of `found` that are of this cluster and to be tried now: no place twice within
  // kTriedEvery, and kAnnouncementsMax at most in that time. `id`: empty when it is not known.
  [[nodiscard]] std::vector<Announcement> due(const std::vector<Announcement>& found,
                                              const std::string& cluster, const std::string& id,
                                              Instant now);

 private:
  std::map<Address, Instant> tried_;
};

}  // namespace muster::discovery
