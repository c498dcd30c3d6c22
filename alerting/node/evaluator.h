// Which of a node's rules fire?
//
// Core; on each agent, and in `muster alerts preview`. One measurement after another goes in. Time
// counts as it was watched: neither a restart nor a clock that jumps makes `for` shorter.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "alerting/node/window.h"
#include "alerting/node_rule.h"
#include "base/sample.h"

namespace muster::alerting {

class Points;
struct Point;

struct EvaluatorOptions {
  Labels own;                                    // of every alert: cluster, node, zone
  Labels node_labels;                            // beside those, for NodeRule::nodes
  Duration interval = std::chrono::seconds(10);  // between measurements
  WholeMatch whole_match{};
  // An annotation with its names filled in. From outside, as this module knows no library.
  std::function<std::string(const std::string& text, const Labels& names)> render{};
  // What the history has of a series before `now`, for a window that begins: (time, value) in
  // steps of `step`, oldest first. None: windows begin empty.
  std::function<std::vector<std::pair<WallTime, double>>(
      const std::string& series, const Measure& measure, WallTime now, Duration step)>
      recorded{};
};

struct Progress {  // of one rule for one device
  Labels labels;   // of its alert
  bool holds = false;
  bool firing = false;
  Duration held{0};    // for so long it has held, until it fires
  Duration calm{0};    // it fires, and has not held for so long
  Duration unseen{0};  // it has had no value for so long
  WallTime starts_at{};
  Labels annotations{};
  WallTime worded_at{};  // when they were made
  bool operator==(const Progress&) const = default;
};

// What survives a restart. Keys are digests of what a rule or a measure says, and of the device.
struct Remembered {
  WallTime at{};                                                        // of the last measurement
  std::map<std::uint64_t, std::map<std::uint64_t, Progress>> progress;  // by rule, then device
  std::map<std::uint64_t, Window> windows;
  bool operator==(const Remembered&) const = default;
};

class Evaluator {
 public:
  // Prometheus' rules.alert.for-outage-tolerance: after a longer time away what was pending begins
  // anew. What fired goes on until a value says otherwise.
  static constexpr Duration kOutageMax = std::chrono::hours(1);
  // Annotations name the value, and each change of them is a write of the masters.
  static constexpr Duration kWordsKeptFor = std::chrono::minutes(5);

  explicit Evaluator(EvaluatorOptions options, Remembered remembered = {});

  // A rule is known by its name, its labels and what it measures: with other thresholds or times it
  // goes on where it was.
  // The last `own` of them are the user's, which idle() is about.
  void configure(const std::vector<NodeRule>& rules, std::size_t own = 0);
  // After that: an alert that another evaluator has fired, without labels of a device, goes on.
  void resume(const AlertRecord& alert);
  void set_node_labels(Labels labels) {
    options_.node_labels = std::move(labels);
  }  // before configure()
  // `series`: as the history has them, but of every device. True: something has begun to hold, to
  // fire, or has ceased to.
  bool evaluate(WallTime at, const std::map<std::string, float>& series, const Families& families);

  // Each once; at most kAlertsOfNodeMax, and half as many of one rule. `beyond` counts the others.
  [[nodiscard]] std::vector<AlertRecord> firing(std::size_t* beyond = nullptr) const;
  // For each of the user's rules, why the last measurement had nothing for it; empty: it had.
  [[nodiscard]] const std::vector<IdleReason>& idle() const { return idle_; }
  // So long after the last measurement something that is pending would fire.
  [[nodiscard]] std::optional<Duration> due() const;
  [[nodiscard]] const Remembered& remembered() const { return remembered_; }

 private:
  struct Keyed {
    std::uint64_t key = 0;
    NodeRule rule;
    std::optional<std::size_t> own{};  // its place in idle_, if a measurement decides about that
  };
  struct Seen {                 // of one rule for one device, now
    std::optional<bool> holds;  // nothing: a value is missing
    double value = 0;
    bool awaited = false;  // there cannot be one yet: NodeRule::missing is not about that
  };
  bool evaluate(const Keyed& keyed, Points& points, Duration step);
  // False: nothing of it is left to remember.
  bool advance(const NodeRule& rule, Progress& progress, Seen seen, Duration step) const;
  [[nodiscard]] Labels labels_of(const NodeRule& rule, const Point& point) const;

  EvaluatorOptions options_;
  std::vector<Keyed> rules_;
  std::vector<IdleReason> idle_;
  Remembered remembered_;
  // The last measurement was this object's. An agent's first one lacks what is a difference of two.
  bool watched_ = false;
};

}  // namespace muster::alerting
