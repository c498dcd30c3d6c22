#include "discovery/announcements.h"

#include <algorithm>

#include "base/hosts.h"
#include "base/ip_address.h"
#include "base/problem.h"

namespace muster::discovery {

std::vector<std::string> txt_of(const Announcement& announcement) {
  const auto& [cluster, id, node, address, rpc] = announcement;
  return {"cluster=" + cluster, "id=" + id, "node=" + node, "address=" + address.text(),
          "rpc=" + rpc.text()};
}

std::optional<Announcement> announcement_in(const std::vector<std::string>& txt) {
  std::map<std::string, std::string> values;  // keys ignore case; the first value of a key wins
  for (const std::string& one : txt) {
    const std::size_t at = one.find('=');
    if (at != std::string::npos) values.emplace(lower_case(one.substr(0, at)), one.substr(at + 1));
  }
  const auto address = parse_address(values["address"]);
  const auto rpc = parse_address(values["rpc"]);
  const auto numeric = [](const Result<Address>& one) {
    return one && parse_ip(one->host) && !is_wildcard_host(one->host);
  };
  const bool named = valid_name(values["cluster"]) && valid_name(values["node"]) &&
                     (values["id"].empty() || valid_name(values["id"]));
  if (!named || !numeric(address) || !numeric(rpc)) return std::nullopt;
  return Announcement{values["cluster"], values["id"], values["node"], *address, *rpc};
}

std::vector<Announcement> Announcements::due(const std::vector<Announcement>& found,
                                             const std::string& cluster, const std::string& id,
                                             Instant now) {
  std::erase_if(tried_,
                [&](const auto& one) { return now - one.second >= kAnnouncementRetryInterval; });
  std::vector<Announcement> due;
  for (const Announcement& one : found) {
    const bool ours = one.cluster == cluster && (id.empty() || one.id.empty() || one.id == id);
    if (!ours || tried_.size() >= kAnnouncementsMax) continue;
    if (tried_.emplace(one.rpc, now).second) due.push_back(one);
  }
  return due;
}

}  // namespace muster::discovery
