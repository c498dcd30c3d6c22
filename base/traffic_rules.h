// The figures of the traffic rules: outliers, canaries, reachability, and their alerts.
//
// Plain values. docs/reference/traffic.md describes the rules. An `evidence` is the minimum G
// statistic for fails_more() in base/request_tally.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace muster {

struct TrafficRules {
  using Millis = std::chrono::milliseconds;
  using Seconds = std::chrono::seconds;
  using Minutes = std::chrono::minutes;
  struct Backoff {  // a delay that doubles each time
    Duration first;
    Duration most;
  };

  struct Requests {
    Duration recent_memory = Seconds(3);
    Duration shown_memory = Seconds(10);  // for the API, gates and alerts
    Duration usual_memory = Seconds(30);
    Duration kept_for = Minutes(2);          // the coordinator's figures of an idle instance
    Duration report_lifetime = Seconds(15);  // of a load balancer's list of outliers
    double slow_factor = 4;                  // times the usual response time: slow, or overdue
    Duration overdue_min = Seconds(1);
    Duration overdue_max = Minutes(5);
    double evidence = 16;  // to take an endpoint out, or to fail a rollout
  } requests;

  // Each load balancer compares the endpoints of a service.
  struct Outliers {
    std::uint32_t default_percent = 20;  // service.outlierThreshold
    double weak_evidence = 8;            // to suspect, to fail a probation, or to undo a removal
    std::uint32_t failures_min = 3;      // fewer failed or overdue requests prove nothing
    double requests_to_pass = 20;        // as a suspect, or on probation
    Duration suspect_min = Millis(1500);
    Duration probation_max = Minutes(1);  // on probation
    Duration silence = Seconds(4);        // without an answer
    Backoff out_for{Seconds(30), Minutes(5)};
    // A failed connection is retried at a sibling, so an early probation costs clients little.
    Backoff unconnected_for{Seconds(2), Seconds(30)};
    Duration review_for = Seconds(15);           // whether a removal has helped
    double rise_min = 0.02;                      // of the siblings' failed share in that time
    Backoff pause_for{Minutes(1), Minutes(30)};  // after a removal that has not helped
    Duration forgotten_after = Minutes(10);
    double typical_seconds_min = 0.005;  // HAProxy's timing is too coarse below this
    int slow_intervals = 13;             // in a row; a few slow requests raise a mean a lot
    std::uint32_t suspect_weight_percent = 70;
    std::uint32_t slow_weight_percent = 20;
    std::uint32_t probation_weight_percent = 10;
  } outliers;

  // The coordinator compares a new revision with the old one.
  struct Canaries {
    std::uint32_t default_percent = 5;  // update.errorThreshold
    Duration interval = Seconds(1);
    int intervals_min = 3;  // a canary's first requests may fail
    double failures_min = 5;
    double failures_without_past = 20;
  } canaries;

  // Other nodes repeat the readiness probe.
  struct Reach {
    std::uint32_t default_percent = 10;  // service.lossThreshold
    std::size_t observers = 3;
    std::size_t observers_min = 2;  // a single observer cannot show whose link is broken
    Duration period_min = Seconds(5);
    Duration period_max = Seconds(30);
    Duration floating_period = Seconds(2);  // all clients depend on the floating IP
    // Expires before TCP resends its SYN, so a lost packet counts as a miss.
    Duration timeout = Millis(900);
    std::uint32_t series_probes = 30;
    Duration series_period = Millis(150);
    std::size_t siblings_measured = 2;
    Backoff measure_again{Seconds(5), Seconds(30)};
    Duration doubted_for = Minutes(5);  // an observer that was alone in missing a target
    // A load balancer's answer outweighs the probes for this long.
    Duration answered_within = Seconds(2);
  } reach;

  struct Alerts {
    double error_share = 0.1;
    double errors_per_second_min = 0.2;
    Duration failing_for = Seconds(15);
    // The text changes only when the failed share grows by this much, because each new text is a
    // replicated write.
    double reworded_at = 0.2;
    Duration kept_after_election = Seconds(40);  // longer than it takes to detect a problem again
    // A replacement is not a recovery, and the node may still have the fault.
    Duration kept_after_replacement = Minutes(1);
  } alerts;
};

inline constexpr TrafficRules kTrafficRules{};

}  // namespace muster
