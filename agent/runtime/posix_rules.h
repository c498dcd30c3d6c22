// Who runs this node's rules?
//
// A driver (DATA_DIR/rules.state, certificates' files, YAML and templates around
// alerting/node/evaluator.h). set() is the control thread's; all else runs on the thread of the
// history, with each measurement.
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

// For this node, or for a preview of its rules: everything but `recorded`.
[[nodiscard]] alerting::EvaluatorOptions evaluator_options(
    const std::string& cluster, const NodeName& node, const std::string& zone,
    const std::map<std::string, std::string>& labels);

class PosixRules {
 public:
  using Recorded = decltype(alerting::EvaluatorOptions::recorded);

  // Does not touch the disk. `files` outlives this object.
  PosixRules(const Config& config, const collector::HostFs& files, Recorded recorded);

  bool set(const std::string& text);  // RunRules; false: they are the ones that it has
  void set_interval(Duration interval) { interval_ = interval; }  // the control thread's, too

  // Takes what set() was given, or at first what the file has. Before the other calls of a
  // measurement.
  void prepare();
  [[nodiscard]] bool reads_builtin() const { return evaluator_ && nodes_.builtin; }
  [[nodiscard]] bool reads_metrics() const;  // a rule of the document names one
  void add_certificates(WallTime at, Families& families);

  struct Evaluated {
    std::vector<AlertRecord> firing;
    std::optional<Duration> due;  // alerting::Evaluator::due()
    rpc::IdleRules idle{};
  };
  // Nothing: no coordinator has said yet which rules there are.
  [[nodiscard]] std::optional<Evaluated> evaluate(WallTime at, const collector::Measured& series,
                                                  const Families& families);
  // When something has changed, from time to time, or `now`.
  void save(bool now);

 private:
  void load();
  bool take(const std::string& text);  // false: it cannot be read
  void configure();

  std::string path_;
  const collector::HostFs& files_;
  alerting::EvaluatorOptions options_;
  std::atomic<Duration> interval_;
  std::mutex mutex_;
  std::string wanted_;  // under the mutex; empty: nobody has said
  bool loaded_ = false;
  std::string text_;  // that is run
  alerting::NodeRules nodes_;
  std::optional<alerting::Evaluator> evaluator_;
  std::map<std::string, WallTime> certificates_;  // their ends, by path
  Instant certificates_due_{};
  Instant save_due_{};
  bool unsaved_ = false;   // and that was said
  bool too_many_ = false;  // alerts; likewise
  bool too_many_files_ = false;
};

}  // namespace muster::agent
