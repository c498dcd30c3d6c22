// Repeats the readiness probes of instances on other nodes, and reports whether they connect.
//
// A core; owned by Node. Its probes are executed like the runs of checks. It stops without a
// coordinator, because only the coordinator acts on the results.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "health/checks/check_runner.h"

namespace muster::health {

class ReachProber {
 public:
  explicit ReachProber(std::uint64_t seed) : rng_(seed) {}

  void on_orders(const ReachOrders& orders, Instant now);
  void on_series(const ReachSeries& series, Instant now);
  void drop_all();
  // Returns false if the event belongs to a check and not to this prober.
  [[nodiscard]] bool on(const CheckEnded& event, Instant now);

  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<RunCheck> take_due(Instant now);
  [[nodiscard]] std::optional<ReachResults> take_results(Instant now);

 private:
  struct Target {
    SharedOrder order;
    Instant due = kNever;
    std::optional<bool> was_missed{};   // as last reported
    ReachResult series{};               // the newest series of probes
    std::uint32_t probes_to_start = 0;  // probes of the series that have not started
    std::uint32_t probes_to_finish = 0;
  };
  struct Run {
    ReachId id;
    std::uint64_t series = 0;
  };
  void schedule(ReachId id, Target& target, Instant due);
  void report(ReachResult result, Instant by);

  Rng rng_;
  std::map<NodeName, std::set<ReachId>> by_node_;
  std::map<ReachId, Target> targets_;
  std::set<std::pair<Instant, ReachId>> due_times_;
  std::map<std::uint64_t, Run> runs_;
  std::uint64_t last_run_ = 0;
  ReachResults results_;
  Instant report_at_ = kNever;
};

}  // namespace muster::health
