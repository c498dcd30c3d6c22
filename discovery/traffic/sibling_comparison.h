// Compares the endpoints of one service by the requests of one load balancer, and takes out those
// that are much worse than their siblings.
//
// A core. An endpoint is first suspected, and taken out only if new requests confirm that. After a
// growing delay it is put on trial with a small weight. docs/reference/traffic.md has the figures.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/request_tally.h"
#include "discovery/service_list.h"
#include "discovery/traffic/request_backlog.h"

namespace muster::discovery {

using CountsByEndpoint = std::map<EndpointId, ServerCounts>;

class SiblingComparison {
 public:
  SiblingComparison();

  // With what has happened since the last call. Sets RequestCounts::overdue, and may add entries.
  void on_counts(const ServiceList& list, const Service& service, CountsByEndpoint& counts,
                 Instant now);
  // Forgets endpoints that have ended or restarted. Puts others back if more than half are out.
  void follow(const ServiceList& list, const Service& service);

  // Of the endpoints that do not get their usual share of requests; 0: none.
  [[nodiscard]] std::map<EndpointId, std::uint32_t> weights(const Service& service) const;
  void add_outliers(const Service& service, std::vector<Outlier>& all) const;
  [[nodiscard]] bool is_undisturbed() const { return is_undisturbed_; }  // there are no weights()
  [[nodiscard]] bool can_be_forgotten(Instant now) const;

 private:
  enum class Stage { Serving, Suspect, Out, OnTrial };
  struct Evidence {
    RequestTally recent;  // of the last seconds
    RequestTally usual;   // of the last half minute
    RequestTally own;     // these two: since its stage began
    RequestTally of_siblings;
    RequestTally last_answered;  // the last interval with answers
    int slow_intervals = 0;      // in a row
  };
  struct Member {
    Instant first_seen{};
    bool is_ready = false;  // by the list
    Stage stage = Stage::Serving;
    Instant since{};  // of its stage
    Instant trial_at{};
    std::uint32_t times = 0;
    bool cannot_connect = false;
    bool is_convicted = false;  // it was taken out, and has not passed a trial since
    bool stays_bad = false;     // it was taken out again in that state
    std::string why{};
    Evidence evidence{};
    RequestBacklog backlog{};
    Instant answered_at{};
    [[nodiscard]] bool gets_requests() const { return is_ready && stage != Stage::Out; }
  };
  struct Totals {  // of the members that get requests
    RequestTally interval;
    RequestTally recent;
    RequestTally usual;
    double typical_seconds = 0;  // the response time of the median member; 0: not known
    Instant first_seen = kNever;
    std::size_t with_stuck_requests = 0;
  };
  // Whether the trouble went away with the endpoint that was taken out last.
  struct Aftermath {
    EndpointId endpoint = 0;
    Instant until{};
    std::uint64_t interval = 0;  // intervals_ at that time
    RequestTally siblings_before;
    double margin = 0;        // of their failures
    double slow_seconds = 0;  // its response time, if that was the reason
    RequestTally siblings_after{};
  };

  void count(CountsByEndpoint& counts, Duration interval, Instant now);
  [[nodiscard]] Totals totals(const CountsByEndpoint& counts) const;
  static void weigh(Member& member, const RequestTally& own, const Totals& all, Instant now);
  void judge(EndpointId id, Member& member, const Totals& all, double margin, Instant now);
  void judge_suspect(EndpointId id, Member& member, const Totals& all, double margin, Instant now);
  void judge_trial(Member& member, const Totals& all, double margin, Instant now);
  [[nodiscard]] bool has_trouble_moved(const Totals& all) const;
  void judge_aftermath(const Totals& all, Instant now);
  void take_out(Member& member, bool is_slow, const Totals& all, Instant now);
  static void enter(Member& member, Stage stage, Instant now);
  [[nodiscard]] std::ptrdiff_t room() const;  // so many more may be taken out

  std::map<EndpointId, Member> members_;
  std::optional<Duration> timeout_;  // of a request; nothing: none has been answered yet
  FadingTally answered_;             // of all members
  Instant first_counted_at_ = kNever;
  std::optional<Aftermath> aftermath_;
  std::uint32_t vain_attempts_ = 0;
  Instant calm_until_{};  // nothing is taken out before
  Instant counted_at_ = kNever;
  Instant last_request_{};
  std::uint64_t intervals_ = 0;
  bool is_undisturbed_ = true;
};

}  // namespace muster::discovery
