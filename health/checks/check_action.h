// Decides when a node runs the onFailure action of one check, and describes what became of it.
//
// A core; owned by CheckRunner. The action runs when the check starts to fail, and again after each
// failureThreshold further failures. A program that may still be starting gets its time first.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/model/check.h"

namespace muster::health {

struct ActionEnded {
  std::string check;
  std::uint64_t run = 0;
  std::string failure;      // empty if the action succeeded
  bool is_put_off = false;  // nothing was done, and `failure` says why
};

class ActionState {
 public:
  void on_passed(Instant now);
  void on_state_changed() {
    text_.clear();
    is_wanted_ = false;
  }
  // Call for each failed run of a failing check. Afterwards is_wanted() says whether the action is
  // due and allowed. `has_passed` is true if the check has ever passed on this node.
  void on_failed(const CheckSpec& spec, ProgramRights rights, bool has_passed,
                 std::vector<ActionAttempt>& attempts, WallAnchor now);
  // The action runs as number `run`, and is added to `attempts`. Pre: is_wanted().
  void start(const CheckSpec& spec, std::uint64_t run, std::vector<ActionAttempt>& attempts,
             WallTime wall);
  // Pre: is_running(event.run). An action that was put off is removed from `attempts`.
  void on_ended(const CheckSpec& spec, const ActionEnded& event,
                std::vector<ActionAttempt>& attempts, Instant now);

  [[nodiscard]] bool is_wanted() const { return is_wanted_; }
  [[nodiscard]] bool is_repairing() const { return run_ != 0 || has_acted_; }
  [[nodiscard]] bool is_running(std::uint64_t run) const { return run_ == run; }
  // For UnitRestart::start_time.
  [[nodiscard]] Duration start_time(const CheckSpec& spec, Instant now) const;
  [[nodiscard]] const std::string& text() const { return text_; }  // for people; may be empty

 private:
  [[nodiscard]] bool is_due(const CheckSpec& spec, Instant now);

  std::uint64_t run_ = 0;       // 0 if no action is running
  int failures_ = 0;            // of runs, since the last action
  Instant passed_at_ = kNever;  // the last good run
  Instant not_before_{};        // what the last action has started may take until then
  bool is_wanted_ = false;
  bool has_acted_ = false;  // since the last good run
  std::string text_;
};

}  // namespace muster::health
