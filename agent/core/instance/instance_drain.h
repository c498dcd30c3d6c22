// Decides for how long clients may still send traffic to an instance that has left its service.
//
// A core; owned by Instance, which delays a planned stop until then.
#pragma once

#include "agent/core/instance_effects.h"

namespace muster::agent {

// The minimum time from the moment when an instance is no longer ready, or must stop, to its
// preStop hook or stop signal: ServiceSpec::drain after the coordinator has notified all agents.
[[nodiscard]] Duration drain_of(const WorkloadSpec& spec);

class InstanceDrain {
 public:
  // Pre: the references outlive this object.
  InstanceDrain(InstanceContext& context, const rpc::Assignment& assignment,
                const InstanceStatus& status)
      : context_(context), assignment_(assignment), status_(status) {}

  void follow_status(Instant now);  // call when the status may have changed
  void assume_listed() { listed_ = true; }

  // Returns the request to confirm that no node sends traffic to the instance; nothing if no
  // confirmation is needed. With `even_if_unlisted`, an instance that is not ready is drained too,
  // because it may still have open requests.
  [[nodiscard]] BoxedOptional<Drain> make_request(bool even_if_unlisted);
  [[nodiscard]] Instant earliest_end() const { return drained_at_; }
  // When the drain ends if the confirmation, which is awaited until `timeout`, does not come.
  [[nodiscard]] Instant unconfirmed_end(Instant timeout) const;

 private:
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }

  InstanceContext& context_;
  const rpc::Assignment& assignment_;
  const InstanceStatus& status_;
  bool listed_ = false;                  // agents may send traffic to the instance
  Instant drained_at_ = Instant::min();  // drain_of() after it was last listed
};

}  // namespace muster::agent
