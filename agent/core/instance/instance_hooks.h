// The hook of an instance that runs now: postStart, preStop, promote or demote.
//
// A core; owned by Instance, which decides what its outcome means. One runs at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "agent/core/instance_effects.h"

namespace muster::agent {

class InstanceHooks {
 public:
  // Pre: both outlive it. The ids of its RunHooks begin after `last_id`.
  InstanceHooks(InstanceContext& context, const rpc::Assignment& assignment,
                std::uint64_t last_id = 0)
      : context_(context), assignment_(assignment), last_(last_id) {}

  void begin(Hook hook, std::map<std::string, std::string> env, Instant by, Instant now);
  // A promote that must not start before StoredInstance::may_be_active is stored.
  void hold_promote(Instant until) { running_ = Running{Hook::Promote, ++last_, until, false}; }
  void drop();  // kills it

  [[nodiscard]] bool any() const { return running_.has_value(); }
  [[nodiscard]] bool is(Hook hook) const { return running_ && running_->hook == hook; }
  [[nodiscard]] bool is_held() const { return running_ && !running_->started; }
  [[nodiscard]] Instant deadline() const { return running_ ? running_->overdue_at : kNever; }

  // Which one has ended; nothing: nobody waits for that answer any more.
  [[nodiscard]] std::optional<Hook> on(const HookEnded& event);
  [[nodiscard]] Hook kill_overdue();  // Pre: one runs

 private:
  struct Running {
    Hook hook;
    std::uint64_t id;
    Instant overdue_at;  // its driver should have answered by now
    bool started = true;
  };

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  std::optional<Running> running_;
  std::uint64_t last_;
};

}  // namespace muster::agent
