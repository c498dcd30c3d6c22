// Tracks the running hook of an instance: postStart, preStop, promote or demote.
//
// A core; owned by Instance, which decides what the hook's result means. One hook runs at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "agent/core/instance_effects.h"

namespace muster::agent {

inline constexpr Duration kHookRetryAfter = std::chrono::seconds(5);

[[nodiscard]] std::string failure_of(const HookEnded& event);  // empty if the hook has succeeded
[[nodiscard]] std::string failure_text(Hook hook, const std::string& failure);  // for people
// Whether a demote or onRelease that has failed is run again, because a successor waits for it.
[[nodiscard]] bool repeats_release(const rpc::Assignment& assignment);

class InstanceHooks {
 public:
  // Pre: both references outlive this object. The IDs of its RunHook effects start after `last_id`.
  InstanceHooks(InstanceContext& context, const rpc::Assignment& assignment,
                std::uint64_t last_id = 0)
      : context_(context), assignment_(assignment), last_(last_id) {}

  void begin(Hook hook, std::map<std::string, std::string> env, Instant by, Instant now);
  // Reserves a promote hook that must not start before StoredInstance::may_be_active is stored.
  void hold_promote(Instant until) { running_ = Running{Hook::Promote, ++last_, until, false}; }
  void drop();  // kills the running hook
  void take_over(InstanceHooks& other) { running_ = std::exchange(other.running_, std::nullopt); }

  [[nodiscard]] bool any() const { return running_.has_value(); }
  [[nodiscard]] bool is(Hook hook) const { return running_ && running_->hook == hook; }
  [[nodiscard]] bool is_held() const { return running_ && !running_->started; }
  [[nodiscard]] Instant deadline() const { return running_ ? running_->overdue_at : kNever; }

  // Returns the hook that has ended; nothing if its result is no longer awaited.
  [[nodiscard]] std::optional<Hook> on(const HookEnded& event);
  [[nodiscard]] Hook kill_overdue();  // Pre: a hook runs

 private:
  struct Running {
    Hook hook;
    std::uint64_t id;
    Instant overdue_at;  // the driver should have answered by this time
    bool started = true;
  };

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  std::optional<Running> running_;
  std::uint64_t last_;
};

}  // namespace muster::agent
