// Shuts the agent down gracefully, either to leave the cluster or to restart.
//
// A core; owned by Node.
//
// An agent that leaves first has its work moved: the coordinator places the instances elsewhere,
// and stops each local instance when it is no longer needed. An agent that restarts notifies the
// masters, so that they wait for it before they replace its running instances, and extend its
// leases for that time. An agent without a coordinator does not wait, unless it has just started,
// holds leases, or restarts just after it lost its coordinator.
#pragma once

#include <optional>

#include "agent/core/instance/supervisor.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/session.h"
#include "health/membership/swim.h"

namespace muster::agent {

class Master;

// In all methods, `master` is this node's Master, or null on a worker.
class Shutdown {
 public:
  enum class Step {
    None,
    Advanced,  // other cores may have new effects
    Restart,   // the caller halts the agent, and the instances keep running
  };

  // `now` is the start of the agent. Pre: all references outlive this object.
  Shutdown(health::Swim& swim, Session& session, Supervisor& supervisor, EffectQueue& effects,
           Instant now)
      : swim_(swim),
        session_(session),
        supervisor_(supervisor),
        effects_(effects),
        started_at_(now) {}

  void request_leave(const Master* master, Instant now);
  // `return_within` is how long the masters are asked to wait for this agent.
  void request_restart(Duration return_within, const Master* master, Instant now);
  void on_confirmed(const ShutdownNotice& notice, Instant now);
  // Call with the send time of the heartbeat that the coordinator has answered. Returns true if the
  // answer extends the agent's leases for a restart. The agent then exits at once, and sends
  // nothing that could undo the extensions.
  [[nodiscard]] bool on_leases_answered(Instant sent_at, Instant now);
  void on_registered();
  void repeat_notice();  // call after registering again with the same coordinator
  void on_coordinator_lost(Instant now) { coordinator_lost_at_ = now; }

  [[nodiscard]] Step step(const Master* master, Instant now);
  // Halts an agent that has left. Call when all cores have settled.
  void finish_leaving(Instant now);
  [[nodiscard]] Instant deadline() const;

  [[nodiscard]] bool leaving() const { return leaving_; }  // the instances are being stopped
  // Returns true during the agent's first seconds, until it has registered.
  [[nodiscard]] bool just_started(Instant now) const;

 private:
  struct Pending {
    ShutdownNotice notice;
    bool known = false;                // the masters have confirmed the notice
    Instant by{};                      // the end of all waiting
    Instant alone_by{};                // the end of waiting for a coordinator
    Instant lead_by = kNever;          // the end of waiting for another master to take over
    Instant extension_asked = kNever;  // heartbeats from then on extend the leases for a restart
  };
  bool send_notice();  // returns false if no coordinator can receive it
  void leave(Instant now);

  health::Swim& swim_;
  Session& session_;
  Supervisor& supervisor_;
  EffectQueue& effects_;
  std::optional<Instant> started_at_;  // empty once the agent has registered
  Instant coordinator_lost_at_ = Instant::min();
  std::optional<Pending> pending_;
  bool leaving_ = false;
  Instant leave_by_ = kNever;
};

}  // namespace muster::agent
