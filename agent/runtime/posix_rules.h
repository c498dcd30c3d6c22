// Evaluates the alert rules on this node's metrics, and stores their state.
//
// A driver (DATA_DIR/rules.state, certificate files, YAML and templates around
// alerting/node/evaluator.h). The control thread calls set() and set_interval(). Everything else
// runs on the history thread, with each measurement.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "alerting/node/evaluator.h"
#include "base/model/rpc.h"
#include "collector/history/history.h"
#include "collector/host_fs.h"

namespace muster::agent {

// The options for this node, or for a preview of its rules. Sets everything except `recorded`.
[[nodiscard]] alerting::EvaluatorOptions evaluator_options(
    const std::string& cluster, const NodeName& node, const std::string& zone,
    const std::map<std::string, std::string>& labels);

class PosixRules {
 public:
  using Recorded = decltype(alerting::EvaluatorOptions::recorded);

  // Does not touch the disk. `files` outlives this object.
  PosixRules(const Config& config, const collector::HostFs& files, bool is_boot_unclean,
             Recorded recorded);

  bool set(const std::string& text);  // handles RunRules; false if the rules are unchanged
  void set_interval(Duration interval) { interval_ = interval; }  // on the control thread

  // Applies the rules from set(), or initially those from the state file. Call this first in each
  // measurement.
  void prepare();
  [[nodiscard]] bool reads_builtin() const { return evaluator_ && nodes_.builtin; }
  [[nodiscard]] bool reads_metrics() const;  // whether a user-defined rule names a metric
  void add_certificates(WallTime at, Families& families);

  struct Evaluated {
    std::vector<AlertRecord> firing;
    std::optional<Duration> due;  // alerting::Evaluator::due()
    rpc::IdleRules idle{};
  };
  // Returns nothing until a coordinator has sent the rules.
  [[nodiscard]] std::optional<Evaluated> evaluate(WallTime at, const collector::Measured& series,
                                                  const Families& families);
  // Saves the state if it has changed, if the periodic save is due, or if `now` is set.
  void save(bool now);

 private:
  void load();
  bool use_rules(const std::string& text);  // false if the text cannot be parsed
  void configure();

  std::string path_;
  const collector::HostFs& files_;
  bool is_boot_unclean_;  // PosixRunRecord::is_boot_unclean()
  alerting::EvaluatorOptions options_;
  std::atomic<Duration> interval_;
  std::mutex mutex_;
  std::string wanted_;  // guarded by mutex_; empty until set() is called
  bool loaded_ = false;
  std::string text_;  // the rules in use
  alerting::NodeRules nodes_;
  std::optional<alerting::Evaluator> evaluator_;
  std::map<std::string, WallTime> certificates_;  // expiry times, by path
  Instant certificates_due_{};
  Instant save_due_{};
  bool save_failed_ = false;      // the last save failed and was logged
  bool too_many_alerts_ = false;  // there are too many alerts, and that was logged
  bool too_many_files_ = false;
};

}  // namespace muster::agent
