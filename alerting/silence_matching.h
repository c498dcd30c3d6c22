// Which firing alerts does a silence mute?
//
// A core; owned by Dispatcher. It keeps its answers: a new silence is tried once on each alert, and
// the end of one concerns only the alerts that it muted. The work is done in slices, and alerts
// that were posted from outside come last.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "alerting/alert.h"
#include "alerting/silence_index.h"
#include "base/model/cluster_state.h"
#include "base/pacer.h"

namespace muster::alerting {

class SilenceMatching {
 public:
  explicit SilenceMatching(WholeMatch whole_match) : whole_match_(std::move(whole_match)) {}

  // Those in force at `now` count from here on. Then recheck() has to get every firing alert.
  void set_silences(const ClusterState& state, WallTime now);
  void recheck(const std::string& id, const Alert& alert);
  void add(const std::string& id, const Alert& alert);
  void erase(const std::string& id);

  // Begins the next slice if that is due. True: it has found answers that were open.
  bool step(Instant now);
  void end_step(Instant now);  // after all calls at that moment
  [[nodiscard]] Instant deadline() const { return is_done() ? kNever : pacer_.deadline(); }

  [[nodiscard]] bool is_done() const { return own_.empty() && posted_.empty(); }
  // True also while that is not known.
  [[nodiscard]] bool mutes(const std::string& id) const {
    return silenced_.contains(id) || own_.contains(id) || posted_.contains(id);
  }

 private:
  struct Question {
    Labels labels;
    bool of_all = true;  // false: only the added silences can match
  };
  using Questions = std::map<std::string, Question>;  // by alert

  void ask(const std::string& id, const Alert& alert, bool of_all);
  void answer(const std::string& id, const Labels& labels, bool of_all);

  WholeMatch whole_match_;
  std::map<std::string, Matchers> in_force_;  // by id
  SilenceIndex all_;
  SilenceIndex added_;                           // since no question was open
  bool has_added_ = false;                       // by the last set_silences()
  std::map<std::string, std::string> silenced_;  // alert -> one of its silences
  Questions own_;
  Questions posted_;
  std::uint64_t work_ = 0;  // of this slice
  Pacer pacer_;
  bool pausing_ = false;
};

}  // namespace muster::alerting
