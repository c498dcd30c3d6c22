// Repeats the readiness probes of instances on other nodes, and reports whether they connect.
//
// A core; owned by Node. Its probes run as those of checks do. It stops without a coordinator,
// because nobody else acts on the results.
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
  // False: the probe was a check's.
  [[nodiscard]] bool on(const CheckEnded& event, Instant now);

  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<RunCheck> take_due(Instant now);
  [[nodiscard]] std::optional<ReachResults> take_results(Instant now);

 private:
  struct Target {
    SharedOrder order;
    Instant due = kNever;
    std::optional<bool> was_missed{};  // as last reported
    ReachResult series{};              // the newest
    std::uint32_t unstarted = 0;       // of its probes
    std::uint32_t unended = 0;
    SharedOrder elsewhere{};  // runs beside the first probes of the series; null: none
  };
  struct Run {
    ReachId id;
    std::uint64_t series = 0;
    bool is_elsewhere = false;
  };
  void schedule(ReachId id, Target& target, Instant due);
  void report(ReachResult result, Instant by);

  Rng rng_;
  std::map<NodeName, std::set<ReachId>> by_node_;
  std::map<ReachId, Target> targets_;
  std::set<std::pair<Instant, ReachId>> agenda_;
  std::map<std::uint64_t, Run> runs_;
  std::uint64_t last_run_ = 0;
  ReachResults results_;
  Instant report_at_ = kNever;
};

}  // namespace muster::health
