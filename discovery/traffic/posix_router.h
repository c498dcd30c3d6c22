// Keeps a node's HAProxy, the HTTP load balancer, running and in sync with the service list.
//
// A driver (files, PosixHaproxy and OpensslCertificates). It blocks its one thread. For a change
// that HAProxy does not accept at runtime, the whole configuration is written and reloaded.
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
  // `directory` must exist, and only this agent may read it, because it holds private keys.
  PosixRouter(RouterOptions options, const std::string& directory, const std::string& agent_id,
              std::shared_ptr<workloads::Launcher> launcher);

  // Call this on every change, and several times a second. It starts HAProxy if that is not
  // running.
  [[nodiscard]] Status follow(const ServiceList& listed);

  // Reads HAProxy's counters; the next follow() acts on them. Returns nothing if no reading is due,
  // or if HAProxy does not answer.
  [[nodiscard]] std::optional<TrafficReport> count_requests(const ServiceList& list, Instant now);

  // Returns the IDs of the drains whose instances have an open request, or may still get one from
  // HAProxy. Pre: follow() was called with `list`.
  [[nodiscard]] std::set<std::uint64_t> open_drains(const std::vector<Drain>& drains,
                                                    const ServiceList& list);
  // Sets the certificates that routes take from secrets. A later follow() serves them.
  void set_certificates(const std::shared_ptr<const RouteCertificates>& certificates);

  [[nodiscard]] bool up() { return haproxy_.runs(); }
  [[nodiscard]] std::uint64_t take_reloads();             // since the last call
  [[nodiscard]] std::string certificate_trouble() const;  // empty if there is none
  [[nodiscard]] std::string expiring_certificates() const {
    return certificates_ ? certificates_->expiring() : "";
  }

 private:
  using Clock = std::chrono::steady_clock;
  [[nodiscard]] Status load(const ServiceList& list);
  struct Bindable {
    RouterOptions options;
    std::string listeners;  // the frontend sections of the TCP ports
  };
  // Returns the listeners without the addresses that HAProxy cannot bind. Sets unbound_.
  [[nodiscard]] Bindable bindable();
  [[nodiscard]] bool has_default_certificate() const;
  void run_upkeep();
  [[nodiscard]] bool follow_services(const ServiceList& list);  // false if a reload is needed
  [[nodiscard]] bool follow_certificates();                     // false if a reload is needed
  void delete_retired();

  RouterOptions options_;
  std::string directory_;
  std::string agent_id_;
  PosixHaproxy haproxy_;
  std::optional<OpensslCertificates> certificates_;
  Routing routing_;
  HaproxyCounters counters_;  // of the current worker
  Outliers outliers_;
  Instant count_at_{};
  std::map<std::uint16_t, std::string> listeners_;  // Routing::Files::listeners
  // When each server of Routing::retired() was retired, or slightly later.
  std::map<std::string, Clock::time_point> retired_at_;
  bool loaded_ = false;    // the worker matches routing_, and accepts runtime commands
  bool outdated_ = false;  // a change is pending that needs a reload
  Status last_load_;
  Status rotated_;
  std::string service_trouble_;  // Routing::Files::trouble
  bool serves_default_ = false;  // the default certificate is loaded
  std::string unbound_;          // why some addresses are not bound; empty if all are
  Clock::time_point load_at_{};  // the earliest retry after a failed load
  Clock::duration load_pause_{};
  Clock::time_point upkeep_at_{};
  std::uint64_t reloads_ = 0;
};

}  // namespace muster::discovery
