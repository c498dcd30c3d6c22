// Who is answered over DNS, from which view, and what is counted?
//
// A driver (ldns, metrics), for the thread of discovery/names/posix_dns_server.h alone.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/api/view.h"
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

  // This machine itself, members and dns.allow: to nobody else can answers be reflected.
  [[nodiscard]] bool admits(const IpAddress& from);
  [[nodiscard]] std::string answer(std::string_view message, bool tcp);  // empty: silence
  // It asks for a name outside muster's domain, which a resolver could answer.
  [[nodiscard]] bool is_foreign(std::string_view message);

 private:
  void refresh();
  void count(std::string_view type, std::string_view rcode);  // both of static storage

  discovery::Zone::Options options_;
  const Published<View>& views_;
  collector::Instruments& instruments_;
  Rng rng_;
  std::vector<IpPrefix> allowed_;
  std::shared_ptr<const MemberViews> members_;  // of which hosts_ is
  std::shared_ptr<const discovery::Hosts> hosts_;
  std::uint64_t index_ = 0;  // of zone_'s list
  std::optional<discovery::Zone> zone_;
  std::map<std::pair<std::string_view, std::string_view>, collector::Instruments::Counter>
      counters_;
};

}  // namespace muster::agent
