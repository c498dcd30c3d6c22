// Answers DNS queries from the published View, decides which clients may ask, and counts queries.
//
// A driver (ldns, metrics). Used only on the thread of discovery/names/posix_dns_server.h.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/view.h"
#include "base/published.h"
#include "base/rng.h"
#include "collector/exposition/prometheus_exposition.h"
#include "discovery/names/zone.h"

namespace muster::agent {

class PosixDnsAnswers {
 public:
  // `views` and `instruments` outlive this object.
  PosixDnsAnswers(discovery::Zone::Options options, const Published<View>& views,
                  collector::Instruments& instruments, std::uint64_t seed,
                  std::vector<IpPrefix> allowed = {});

  // Admits only this machine, members and dns.allow, so that answers cannot be reflected to others.
  [[nodiscard]] bool admits(const IpAddress& from);
  [[nodiscard]] std::string answer(std::string_view message, bool tcp);  // empty: send no reply
  // Whether the query is for a name outside muster's domain, which a resolver could answer.
  [[nodiscard]] bool is_foreign(std::string_view message);

 private:
  void refresh();
  void count(std::string_view type, std::string_view rcode);  // both must have static storage

  discovery::Zone::Options options_;
  const Published<View>& views_;
  collector::Instruments& instruments_;
  Rng rng_;
  std::vector<IpPrefix> allowed_;
  std::shared_ptr<const MemberViews> members_;  // from which hosts_ was built
  std::shared_ptr<const discovery::Hosts> hosts_;
  std::uint64_t index_ = 0;  // of the service list in zone_
  std::optional<discovery::Zone> zone_;
  std::map<std::pair<std::string_view, std::string_view>, collector::Instruments::Counter>
      counters_;
};

}  // namespace muster::agent
