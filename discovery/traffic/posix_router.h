// How does a node's HAProxy come to route what the list says, and keep doing so?
//
// A driver (files, and those of HAProxy and certificates). One thread, which it blocks. Whatever
// HAProxy does not take at runtime is written out whole, and reloaded.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "discovery/options.h"
#include "discovery/traffic/haproxy_counters.h"
#include "discovery/traffic/openssl_certificates.h"
#include "discovery/traffic/outliers.h"
#include "discovery/traffic/posix_haproxy.h"
#include "discovery/traffic/routing.h"

namespace muster::discovery {

class PosixRouter {
 public:
  // `directory` is there, and is for this agent alone to see: it holds keys.
  PosixRouter(RouterOptions options, const std::string& directory, const std::string& agent_id,
              std::shared_ptr<workloads::Launcher> launcher);

  // To be called with every change, and several times a second: starts HAProxy when it does not
  // run.
  [[nodiscard]] Status follow(const ServiceList& listed);

  // Reads HAProxy's counters if that is due; the next follow() acts on them. Nothing: it is not
  // due, or HAProxy does not answer.
  [[nodiscard]] std::optional<TrafficReport> count_requests(const ServiceList& list, Instant now);

  // The ids of those that HAProxy may still send requests to, or that have one open. Pre: follow()
  // was called with `list`.
  [[nodiscard]] std::set<std::uint64_t> open_drains(const std::vector<Drain>& drains,
                                                    const ServiceList& list);
  // Those that routes take from secrets. A later follow() serves them.
  void set_certificates(const std::shared_ptr<const RouteCertificates>& certificates);

  [[nodiscard]] bool up() { return haproxy_.runs(); }
  [[nodiscard]] std::uint64_t take_reloads();             // since the last call
  [[nodiscard]] std::string certificate_trouble() const;  // empty: none
  [[nodiscard]] std::string expiring_certificates() const {
    return certificates_ ? certificates_->expiring() : "";
  }

 private:
  using Clock = std::chrono::steady_clock;
  [[nodiscard]] Status load(const ServiceList& list);
  struct Bindable {
    RouterOptions options;
    std::string listeners;  // their sections
  };
  // Without the addresses that HAProxy cannot have. Sets unbound_.
  [[nodiscard]] Bindable bindable();
  [[nodiscard]] bool has_default_certificate() const;
  void do_chores();
  [[nodiscard]] bool follow_services(const ServiceList& list);  // false: it takes a reload
  [[nodiscard]] bool follow_certificates();                     // likewise
  void delete_retired();

  RouterOptions options_;
  std::string directory_;
  std::string agent_id_;
  PosixHaproxy haproxy_;
  std::optional<OpensslCertificates> certificates_;
  Routing routing_;
  HaproxyCounters counters_;  // of the present worker
  Outliers outliers_;
  Instant count_at_{};
  std::map<std::uint16_t, std::string> listeners_;       // Routing::Files::listeners
  std::map<std::string, Clock::time_point> retired_at_;  // of its retired(), or a little later
  bool loaded_ = false;    // its worker has what routing_ takes it to have, and can be told more
  bool outdated_ = false;  // it lacks something that takes a reload
  Status last_load_;
  Status rotated_;
  std::string service_trouble_;  // Routing::Files::trouble
  bool serves_default_ = false;  // certificate
  std::string unbound_;          // why it does not listen everywhere; empty: it does
  Clock::time_point load_at_{};  // not before, after one that failed
  Clock::duration load_pause_{};
  Clock::time_point chores_at_{};
  std::uint64_t reloads_ = 0;
};

}  // namespace muster::discovery
